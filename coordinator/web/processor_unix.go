//go:build unix

package web

import (
	"syscall"
	"time"
)

// processorTime returns the CPU time this process has used. It is a variable for tests, whose clock is not the CPU clock.
var processorTime = func() time.Duration {
	var r syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &r) != nil {
		return time.Since(started)
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
