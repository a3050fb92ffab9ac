//go:build !linux

package benchcmd

import (
	"os"
	"runtime"
)

// processUsage returns what this process has used. Its memory is an upper bound: all that the
// Go runtime has taken from the system. Its CPU time is missing. Only Linux has a simple
// way to get both.
func processUsage() (usage, error) {
	var s runtime.MemStats
	runtime.ReadMemStats(&s)
	return usage{RSS: int64(s.Sys), PeakRSS: int64(s.Sys)}, nil
}

// peakMemory returns 0, because the figure is not known here.
func peakMemory(*os.ProcessState) int64 { return 0 }
