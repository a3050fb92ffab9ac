package benchcmd

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// processUsage returns what this process has used. Memory is read from /proc, because the
// figure of getrusage begins with that of the program which started this one.
func processUsage() (usage, error) {
	var r syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &r); err != nil {
		return usage{}, fmt.Errorf("read the CPU time: %w", err)
	}
	u := usage{CPU: time.Duration(r.Utime.Nano() + r.Stime.Nano())}
	b, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return u, fmt.Errorf("read the resident memory: %w", err)
	}
	for line := range strings.Lines(string(b)) {
		for key, into := range map[string]*int64{"VmRSS:": &u.RSS, "VmHWM:": &u.PeakRSS} {
			rest, ok := strings.CutPrefix(line, key)
			if !ok {
				continue
			}
			kib, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 10, 64)
			if err != nil {
				return u, fmt.Errorf("read the resident memory: %w", err)
			}
			*into = kib << 10
		}
	}
	return u, nil
}

// peakMemory returns the highest memory of a process that has ended, in bytes.
func peakMemory(p *os.ProcessState) int64 {
	if r, ok := p.SysUsage().(*syscall.Rusage); ok {
		return r.Maxrss << 10
	}
	return 0
}
