package access

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/user"
	"strconv"

	"swath/sweeps"
)

// Account is an account of this machine. Every account reaches loopback, so there a coordinator answers only the account that
// started it, and root.
type Account struct {
	ID    int
	Known bool
}

func processAccount() Account { return Account{os.Geteuid(), true} }

// IsOwnOrRoot reports whether the account is that of this process, or root.
func (a Account) IsOwnOrRoot() bool { return a.Known && (a == processAccount() || a.ID == 0) }

// Name is the system's name of the account; empty if there is none.
func (a Account) Name() string {
	if u, err := user.LookupId(strconv.Itoa(a.ID)); err == nil && a.Known {
		return u.Username
	}
	return ""
}

func (a Account) String() string { return cmp.Or(a.Name(), "the user with ID "+strconv.Itoa(a.ID)) }

// CheckOwnOrRoot returns an error that names the coordinator's owner, unless the account is that owner or root.
func (a Account) CheckOwnOrRoot() error {
	if a.IsOwnOrRoot() {
		return nil
	}
	return fmt.Errorf("%w: this coordinator belongs to %s, and rejects other local users\nhint: its owner can enable authentication with `swath coordinator --listen 0.0.0.0:7420`, "+
		"or accept all users with --insecure", sweeps.ErrForbidden, processAccount())
}

// CanIdentifyAccounts reports whether the system tells whose connections a listener gets.
func CanIdentifyAccounts(l net.Listener) bool {
	return ListenerAccount(l.Addr().String()) == processAccount()
}
