//go:build !linux

package usage

import "time"

// counters is what processes have used since they began.
type counters struct {
	cpu  time.Duration
	disk int64
}

// readCounters is not known here: the meter sees no processes.
func readCounters([]int) counters { return counters{} }

// threadCPUTime is not known here; samples cost nothing.
func threadCPUTime() time.Duration { return 0 }

// memoryOf is not known here.
func memoryOf([]int) int64 { return 0 }

// peakMemoryOf is not known here.
func peakMemoryOf(int) int64 { return 0 }

// networkBytes is not known here.
func networkBytes() int64 { return -1 }
