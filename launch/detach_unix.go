//go:build unix

package launch

import (
	"os"
	"syscall"
)

// detachedProcAttr lets a process outlive the session, and with it the connection, that it was started in.
func detachedProcAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// sendStop sends a detached process the signal that ends it.
func sendStop(p *os.Process, signal syscall.Signal) error { return p.Signal(signal) }
