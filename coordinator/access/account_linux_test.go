package access

import (
	"errors"
	"net"
	"os"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"swath/internal/testutil"
	"swath/sweeps"
)

// as makes sockets as another user: a socket belongs to the user of the thread that makes it.
func as(t *testing.T, id int, make func()) {
	t.Helper()
	testutil.System(t)
	if os.Getuid() != 0 {
		t.Skip("only root can make a socket as another user")
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if _, err := unix.SetfsuidRetUid(id); err != nil {
		t.Skip(err)
	}
	make()
	if _, err := unix.SetfsuidRetUid(0); err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, network, addr string) net.Listener {
	t.Helper()
	l, err := net.Listen(network, addr)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { _ = l.Close() }) // nothing is in flight
	return l
}

// connect returns both ends of a connection to a listener.
func connect(t *testing.T, network string, l net.Listener) (client *net.TCPConn, server net.Conn) {
	t.Helper()
	conn, err := net.Dial(network, l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(); _ = server.Close() }) // nothing is in flight
	return conn.(*net.TCPConn), server
}

// behind returns the account behind a connection. The kernel's tables say the same as its answer.
func behind(t *testing.T, server net.Conn) Account {
	t.Helper()
	a, b := PeerAccount(server), socketOwnerFromProc(server.RemoteAddr().(*net.TCPAddr).AddrPort(), server.LocalAddr().(*net.TCPAddr).AddrPort())
	if a.IsOwnOrRoot() != b.IsOwnOrRoot() || a.Known && a != b {
		t.Errorf("the kernel answers %+v, and its tables say %+v", a, b)
	}
	return a
}

func TestTheAccountBehindAConnection(t *testing.T) {
	for _, at := range []string{"127.0.0.1:0", "127.0.0.7:0", "[::1]:0"} {
		l := listen(t, "tcp", at)
		if !CanIdentifyAccounts(l) {
			t.Skip("this system does not tell the accounts of connections")
		}
		client, server := connect(t, "tcp", l)
		if a := behind(t, server); a != processAccount() || a.CheckOwnOrRoot() != nil {
			t.Errorf("%s: my own connection has %+v, %v", at, a, a.CheckOwnOrRoot())
		}
		if err := client.CloseWrite(); err != nil { // as some programs do once they have asked
			t.Fatal(err)
		}
		if a := behind(t, server); a != processAccount() {
			t.Errorf("%s: my half-closed connection has %+v", at, a)
		}
	}
}

// TestAnAddressOfBothKinds: programs such as those in Java reach a listener of IPv4 from a socket of IPv6.
func TestAnAddressOfBothKinds(t *testing.T) {
	l := listen(t, "tcp4", "127.0.0.1:0")
	s, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM, 0)
	if err != nil {
		t.Skip(err)
	}
	defer func() { _ = unix.Close(s) }()
	to := &unix.SockaddrInet6{Port: l.Addr().(*net.TCPAddr).Port, Addr: [16]byte{10: 0xff, 0xff, 127, 0, 0, 1}}
	if err := unix.Connect(s, to); err != nil {
		t.Skip(err)
	}
	server, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	if a := behind(t, server); CanIdentifyAccounts(l) && a != processAccount() {
		t.Errorf("the connection has %+v", a)
	}
}

func TestAnotherAccountIsRefused(t *testing.T) {
	l := listen(t, "tcp", "127.0.0.1:0")
	var client *net.TCPConn
	var server net.Conn
	as(t, 54321, func() { client, server = connect(t, "tcp", l) })
	a := behind(t, server)
	if a != (Account{54321, true}) || a.String() != "the user with ID 54321" {
		t.Errorf("the connection belongs to %+v, %s", a, a)
	}
	if err := a.CheckOwnOrRoot(); !errors.Is(err, sweeps.ErrForbidden) || !strings.Contains(err.Error(), "belongs to "+processAccount().String()) {
		t.Errorf("the other account is told %v", err)
	}

	// The same port is in use elsewhere, by this account.
	port := client.LocalAddr().(*net.TCPAddr).Port
	other := listen(t, "tcp", "127.0.0.9:0")
	twin := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 8), Port: port}}
	conn, err := twin.Dial("tcp", other.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if a := behind(t, server); a.IsOwnOrRoot() {
		t.Errorf("the connection belongs to %+v, as another one from the same port does", a)
	}

	// A socket that was closed belongs to nobody, and the kernel shows it as root's.
	if err := client.Close(); err != nil {
		t.Fatal(err)
	}
	if a := behind(t, server); a.IsOwnOrRoot() {
		t.Errorf("the closed connection belongs to %+v", a)
	}
}

func TestWhoListens(t *testing.T) {
	mine := listen(t, "tcp", "127.0.0.1:0")
	if a := ListenerAccount(mine.Addr().String()); CanIdentifyAccounts(mine) && a != processAccount() {
		t.Errorf("my own port belongs to %+v", a)
	}
	var theirs net.Listener
	as(t, 54321, func() { theirs = listen(t, "tcp", "127.0.0.1:0") })
	if a := ListenerAccount(theirs.Addr().String()); a != (Account{54321, true}) {
		t.Errorf("another account's port belongs to %+v", a)
	}
}

// addressed is a connection that has only its addresses.
type addressed struct {
	net.Conn
	local, remote net.Addr
}

func (c addressed) LocalAddr() net.Addr  { return c.local }
func (c addressed) RemoteAddr() net.Addr { return c.remote }

// Only both addresses identify a connection. In IPv6, one alone would match a socket that listens there.
func TestConnectionWithoutTwoTCPAddressesHasNoAccount(t *testing.T) {
	tcp, other := listen(t, "tcp", "[::1]:0").Addr(), &net.UnixAddr{Net: "unix"}
	for _, c := range []addressed{{local: other, remote: other}, {local: tcp, remote: other}, {local: other, remote: tcp}} {
		if a := PeerAccount(c); a != (Account{}) {
			t.Errorf("a connection from %q to %q belongs to %+v", c.remote, c.local, a)
		}
	}
}
