package access

import (
	"net"
	"slices"

	"swath/sweeps"
)

// RecordDialedAddress stores the address at which a member's connection arrived. The owner's is not stored, because the owner finds
// the current address in the home.
func (a *Authority) RecordDialedAddress(memberID string, local net.Addr) error {
	address := local.String()
	if host, _, _ := net.SplitHostPort(address); host == "127.0.0.1" || host == "::1" {
		address = ""
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	m := a.members.byID[memberID]
	if m == nil || m.Role == sweeps.RoleOwner {
		return nil
	}
	return a.setDialedAddress(*m, address)
}

func (a *Authority) setDialedAddress(m member, address string) error {
	if m.DialedAddress == address {
		return nil
	}
	m.DialedAddress = address
	return a.members.put(m.ID, &m)
}

// StrandedMembers returns the names of the members that cannot reach a loopback listener, and the address that one of them last dialed.
func (a *Authority) StrandedMembers(listener string) (names []string, dialed string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range a.members.byID {
		if m.DialedAddress != "" && m.DialedAddress != listener && a.checkNotRevokedOrExpired(m) == nil {
			names = append(names, m.Name)
			dialed = max(dialed, m.DialedAddress) // the same one on every call
		}
	}
	slices.Sort(names)
	return slices.Compact(names), dialed
}

// ForgetDialedAddresses makes all members count as local until they connect again.
func (a *Authority) ForgetDialedAddresses() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, m := range a.members.byID {
		if err := a.setDialedAddress(*m, ""); err != nil {
			return err
		}
	}
	return nil
}
