package keeper

import (
	"os"
	"strconv"
	"syscall"
)

// applyNiceness gives the keeper's session the niceness of the worker that started it. Linux divides the CPU between
// sessions first (autogroup). So without this, the trials of `nice -n 19 swath worker` slow down all other work.
func applyNiceness() {
	if priority, err := syscall.Getpriority(syscall.PRIO_PROCESS, 0); err == nil && priority < 20 { // the call returns 20 - niceness
		_ = os.WriteFile("/proc/self/autogroup", []byte(strconv.Itoa(20-priority)), 0) // fails where the kernel has no autogroup
	}
}
