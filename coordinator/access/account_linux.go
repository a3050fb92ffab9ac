package access

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// PeerAccount returns the account whose program is at the other end of a connection.
func PeerAccount(c net.Conn) Account {
	local, _ := c.LocalAddr().(*net.TCPAddr)
	remote, _ := c.RemoteAddr().(*net.TCPAddr)
	if local == nil || remote == nil {
		return Account{}
	}
	return socketOwner(remote.AddrPort(), local.AddrPort())
}

// ListenerAccount returns the account whose program listens at an address of this machine.
func ListenerAccount(addr string) Account {
	at, err := net.ResolveTCPAddr("tcp", addr)
	if err != nil {
		return Account{}
	}
	nowhere := netip.IPv6Unspecified()
	if at.IP.To4() != nil {
		nowhere = netip.IPv4Unspecified()
	}
	return socketOwner(at.AddrPort(), netip.AddrPortFrom(nowhere, 0))
}

// socketOwner returns the account that has the socket between two addresses open.
func socketOwner(local, remote netip.AddrPort) Account {
	a, found := socketOwnerFromNetlink(local, remote)
	if !found { // some kernels do not answer
		a = socketOwnerFromProc(local, remote)
		if a.ID == 0 { // in the tables, a socket looks like root's for a moment while it is closed
			a = socketOwnerFromProc(local, remote)
		}
	}
	a.Known = a.Known && (a.ID != overflowUID || hasIdentityUIDMap())
	return a
}

// socketOwnerFromNetlink asks the kernel for one socket, with the messages of sock_diag(7). Reading /proc takes a thousand times as long.
func socketOwnerFromNetlink(local, remote netip.AddrPort) (a Account, found bool) {
	s, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return a, false
	}
	defer func() { _ = unix.Close(s) }() // nothing is lost

	// The request is a struct nlmsghdr, followed by a struct inet_diag_req_v2.
	const requestSize = 72
	const headerSize = unix.NLMSG_HDRLEN
	request := make([]byte, requestSize)
	binary.NativeEndian.PutUint32(request, requestSize)
	binary.NativeEndian.PutUint16(request[4:], unix.SOCK_DIAG_BY_FAMILY)
	binary.NativeEndian.PutUint16(request[6:], unix.NLM_F_REQUEST)
	request[headerSize], request[headerSize+1] = unix.AF_INET6, unix.IPPROTO_TCP // an address of IPv4 is written as one of IPv6
	binary.BigEndian.PutUint16(request[headerSize+8:], local.Port())
	binary.BigEndian.PutUint16(request[headerSize+10:], remote.Port())
	from, to := local.Addr().As16(), remote.Addr().As16()
	copy(request[headerSize+12:], from[:])
	copy(request[headerSize+28:], to[:])
	binary.NativeEndian.PutUint64(request[requestSize-8:], ^uint64(0)) // any socket with these addresses
	if err := unix.Sendto(s, request, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return a, false
	}

	// The reply is a struct nlmsghdr, followed by a struct inet_diag_msg of 72 bytes.
	answer := make([]byte, 4096)
	n, _, err := unix.Recvfrom(s, answer, 0)
	if err != nil || n < headerSize+72 || binary.NativeEndian.Uint16(answer[4:]) != unix.SOCK_DIAG_BY_FAMILY {
		return a, false
	}
	answer = answer[headerSize:]
	uid := binary.NativeEndian.Uint32(answer[64:])                      // idiag_uid
	inode := binary.NativeEndian.Uint32(answer[68:])                    // idiag_inode
	isSamePeer := binary.BigEndian.Uint16(answer[6:]) == remote.Port()  // without a connection, the kernel finds who listens at the port
	return Account{ID: int(uid), Known: isSamePeer && inode != 0}, true // a closed socket has no inode, and is nobody's
}

// socketOwnerFromProc finds a socket in the kernel's tables.
func socketOwnerFromProc(local, remote netip.AddrPort) Account {
	for file, isIPv6 := range map[string]bool{"/proc/self/net/tcp": false, "/proc/self/net/tcp6": true} {
		table, _ := os.ReadFile(file) // a machine without IPv6 has one table
		_, rest, _ := bytes.Cut(table, []byte(formatProcAddress(local, isIPv6)+formatProcAddress(remote, isIPv6)))
		line, _, _ := bytes.Cut(rest, []byte("\n"))
		fields := strings.Fields(string(line)) // state, queues, timer, retransmissions, account, timeout, inode, …
		if len(fields) >= 7 && fields[6] != "0" {
			id, err := strconv.Atoi(fields[4])
			return Account{ID: id, Known: err == nil}
		}
	}
	return Account{}
}

// formatProcAddress formats an address as the tables do: as words in native byte order.
func formatProcAddress(a netip.AddrPort, isIPv6 bool) string {
	b := a.Addr().Unmap().AsSlice()
	if isIPv6 {
		mapped := a.Addr().As16()
		b = mapped[:]
	}
	text := ""
	for word := range slices.Chunk(b, 4) {
		text += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(word))
	}
	return fmt.Sprintf("%s:%04X ", text, a.Port())
}

// overflowUID is the ID that the kernel reports for accounts that are not mapped into a container.
const overflowUID = 65534

// hasIdentityUIDMap reports whether this process sees the machine's accounts with their own numbers.
func hasIdentityUIDMap() bool {
	accounts, err := os.ReadFile("/proc/self/uid_map")
	return err != nil || slices.Equal(strings.Fields(string(accounts)), []string{"0", "0", "4294967295"})
}
