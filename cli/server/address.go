package server

import (
	"cmp"
	"fmt"
	"net"
	"os"

	"swath/cli/home"
)

// IsExposed reports whether other machines can reach a listen address.
func IsExposed(listen string) (bool, error) {
	host, _, err := net.SplitHostPort(listen)
	if err != nil {
		return false, fmt.Errorf("--listen %s: want HOST:PORT", listen)
	}
	return !isLoopback(host), nil
}

// isLoopback reports whether only this machine reaches the host.
func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}

// IsLoopbackAddress reports whether addr refers to the loopback interface.
func IsLoopbackAddress(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err != nil || isLoopback(host)
}

// DialableAddress returns an address at which this machine can reach a listener.
func DialableAddress(listener string) string {
	host, port, err := net.SplitHostPort(listener)
	if ip := net.ParseIP(host); err == nil && ip != nil && ip.IsUnspecified() {
		return net.JoinHostPort("localhost", port)
	}
	return listener
}

// TrialAddress returns the address at which trials on other machines most likely reach this one: the local address of
// the connection to the coordinator, unless the coordinator is on this machine.
func TrialAddress(coordinator string) string {
	if conn, err := net.Dial("udp", coordinator); err == nil { // it sends nothing
		defer func() { _ = conn.Close() }()
		if local, ok := conn.LocalAddr().(*net.UDPAddr); ok && !local.IP.IsLoopback() {
			return local.IP.String()
		}
	}
	host, _, _ := net.SplitHostPort(ReachableAddress("0.0.0.0:0"))
	return host
}

// PublicAddress returns the address of a client's coordinator for tokens, jobs and other machines.
func PublicAddress(cl *home.Client) string {
	return cmp.Or(cl.AdvertisedAddr, ReachableAddress(cl.Addr))
}

// ReachableAddress returns the address at which other machines most likely reach a listener.
func ReachableAddress(listener string) string { return reachableAddresses(listener)[0] }

// reachableAddresses returns all addresses at which other machines may reach a listener, the most likely first.
func reachableAddresses(listener string) (list []string) {
	host, port, err := net.SplitHostPort(listener)
	if err != nil || !net.ParseIP(host).IsUnspecified() {
		return []string{listener}
	}
	addrs, _ := net.InterfaceAddrs() // without an address, the machine's name is used
	for _, want4 := range []bool{true, false} {
		for _, a := range addrs {
			if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && (n.IP.To4() != nil) == want4 {
				list = append(list, net.JoinHostPort(n.IP.String(), port))
			}
		}
	}
	if name, err := os.Hostname(); err == nil {
		return append(list, net.JoinHostPort(name, port))
	}
	return append(list, listener)
}
