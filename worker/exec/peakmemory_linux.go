package exec

import (
	"os"
	"syscall"

	"swath/sweeps"
)

// measurePeakMemory returns the peak memory of the largest process of a script that has ended, which no sampling can guarantee to see.
// The kernel begins a child's peak with that of its parent, so the result is nil unless it is higher.
func measurePeakMemory(state *os.ProcessState) *sweeps.Measurement {
	var own syscall.Rusage
	if state == nil || syscall.Getrusage(syscall.RUSAGE_SELF, &own) != nil {
		return nil
	}
	script, isKnown := state.SysUsage().(*syscall.Rusage)
	if !isKnown || script.Maxrss <= own.Maxrss {
		return nil
	}
	const kibibyte = 1 << 10
	return &sweeps.Measurement{Memory: float64(script.Maxrss) * kibibyte / sweeps.GiB}
}
