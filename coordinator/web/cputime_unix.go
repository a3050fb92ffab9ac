//go:build unix

package web

import (
	"syscall"
	"time"
)

// cpuTime returns the CPU time this process has used. It is a variable for tests, whose clock is not the CPU clock.
var cpuTime = func() time.Duration {
	var r syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &r) != nil {
		return time.Since(processStart)
	}
	return time.Duration(r.Utime.Nano() + r.Stime.Nano())
}
