//go:build unix

package exec

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// isPortFree reports whether a program could listen on a port, on all of the machine's addresses. It
// uses system calls, as a listener of package net may take as long as a short trial.
func isPortFree(port int) bool {
	syscall.ForkLock.RLock() // a trainer that starts meanwhile must not inherit the port
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err == nil {
		unix.CloseOnExec(fd)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }() // nothing was written
	return unix.Bind(fd, &unix.SockaddrInet4{Port: port}) == nil
}
