//go:build unix

package launch

import "syscall"

// detached lets a process outlive the session, and with it the connection, that it was started in.
func detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
