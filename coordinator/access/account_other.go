//go:build !linux

package access

import "net"

// PeerAccount finds no account where the system does not tell whose connections there are.
func PeerAccount(net.Conn) Account { return Account{} }

// ListenerAccount finds none there either.
func ListenerAccount(string) Account { return Account{} }
