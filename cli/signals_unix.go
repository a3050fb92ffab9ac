//go:build unix

package cli

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// jobEndSignals are the signals with which schedulers announce the end of a job.
var jobEndSignals = []os.Signal{syscall.SIGUSR1, syscall.SIGUSR2}

// isInTerminalForeground reports whether Ctrl-C can reach this process, which requires it to be in the foreground of its controlling
// terminal. The standard streams do not tell, because they may be redirected.
func isInTerminalForeground() bool {
	tty, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(tty) }() // nothing was written
	foreground, err := unix.IoctlGetInt(tty, unix.TIOCGPGRP)
	if err != nil {
		return false
	}
	own, err := unix.Getpgid(0)
	return err == nil && own == foreground
}

// watchInterruptPipe does nothing, because the Python module can send SIGINT.
func watchInterruptPipe(func()) {}
