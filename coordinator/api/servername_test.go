package api

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"swath/proto/wire"
	"swath/sweeps"
)

// Routers that pass TLS through choose the backend by the server name, so every kind of connection must send the dialed host.
func TestClientsSendTheDialedName(t *testing.T) {
	a := authority(t, t.TempDir(), time.Now)
	_, direct := served(t, Options{Access: a})
	member := joined(t, direct, a, sweeps.RoleResearcher)

	names := make(chan string, 100)
	config := a.ServerTLS()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		names <- hello.ServerName
		return nil, nil
	}
	router := grpc.NewServer(grpc.Creds(credentials.NewTLS(config)))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = router.Serve(listener) }() // it ends with Stop
	defer router.Stop()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	named := "localhost:" + port

	call := func(addr string, opts ...grpc.DialOption) {
		c, err := wire.DialAs(member, addr, opts...)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = c.Workers(t.Context()) // only the handshake matters
		_ = c.Close()
	}
	want := func(what, name string) {
		t.Helper()
		if len(names) == 0 {
			t.Errorf("%s did not connect", what)
		}
		for len(names) > 0 {
			if got := <-names; got != name {
				t.Errorf("%s sent the server name %q, want %q", what, got, name)
			}
		}
	}
	call(named)
	want("a call", "localhost")
	call(direct, wire.WithFailover(func() []string { return []string{named} }))
	want("a worker that follows its coordinator", "localhost")
	_, _ = wire.Join(t.Context(), named, "secret."+member.Fingerprint(), "anna") // only the handshake matters
	want("a login", "localhost")
	if got := wire.FindIdentityFor(named, []*wire.Identity{member}); got != 0 {
		t.Errorf("the coordinator was not recognized under its host name: %d", got)
	}
	want("a search for the coordinator's identity", "localhost")
	call(listener.Addr().String())
	want("a call to an IP address", sweeps.CoordinatorName)
}
