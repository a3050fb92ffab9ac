package home

import (
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
)

// advertiseFile has the address that the home's coordinator advertises, if any.
func advertiseFile(dir string) string { return filepath.Join(dir, "coordinator.advertise") }

// CheckAdvertised returns an error unless other machines could dial addr.
func CheckAdvertised(addr string) error {
	host, port, err := net.SplitHostPort(addr)
	n, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || portErr != nil || n == 0 || host == "" || strings.ContainsAny(host, "/ $") || net.ParseIP(host).IsUnspecified() {
		return fmt.Errorf("--advertise %s: expected the HOST:PORT at which other machines reach the coordinator, such as swath.lab:7420", addr)
	}
	return nil
}

// advertisedAddress returns the address that the home's coordinator advertises, if addr is only a local way to reach that coordinator. A name
// that the user chose takes precedence, so the result is empty for it.
func advertisedAddress(dir, addr string) string {
	host, _, _ := net.SplitHostPort(addr) // without a host, the address is not local
	if IsOwnAddress(dir, addr) || host == "localhost" || net.ParseIP(host).IsLoopback() {
		return readLine(advertiseFile(dir))
	}
	return ""
}

// IsOwnAddress reports whether addr is the recorded address of the home's coordinator, which may run on another machine.
func IsOwnAddress(dir, addr string) bool {
	reached, _ := ReachableAddress(dir) // empty if this machine cannot reach it
	return addr == Address(dir) || addr == reached
}
