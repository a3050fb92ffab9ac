package access

import (
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

func TestStrandedMembers(t *testing.T) {
	const remote, loopback = "192.0.2.7:7420", "127.0.0.1:7420"
	dir, c := t.TempDir(), &clock{time.Now()}
	a := open(t, dir, c)
	_, secret := create(t, a, sweeps.JoinToken{Role: sweeps.RoleWorker})
	dial := func(id string, addresses ...string) {
		t.Helper()
		for _, address := range addresses {
			if err := a.RecordDialedAddress(id, net.TCPAddrFromAddrPort(netip.MustParseAddrPort(address))); err != nil {
				t.Fatal(err)
			}
		}
	}
	for name, addresses := range map[string][]string{
		"remote": {loopback, remote}, "tunnel": {loopback}, "ipv6": {"[::1]:7420"}, "moved": {remote, loopback}, "revoked": {remote},
	} {
		dial(join(t, a, secret, name).Subject.SerialNumber, addresses...)
	}
	if _, _, err := a.IssueOwnerCertificate(request(t)); err != nil {
		t.Fatal(err)
	}
	dial("owner", remote)
	if _, _, err := a.Revoke("revoked"); err != nil {
		t.Fatal(err)
	}

	a = open(t, dir, c)
	if names, dialed := a.StrandedMembers(loopback); !slices.Equal(names, []string{"remote"}) || dialed != remote {
		t.Errorf("got %q at %s, want only remote at %s", names, dialed, remote)
	}
	c.Time = c.Add(certificateLifetime + time.Hour)
	if names, _ := a.StrandedMembers(loopback); len(names) > 0 {
		t.Errorf("expired members are stranded: %q", names)
	}
}
