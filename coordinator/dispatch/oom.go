package dispatch

import (
	"fmt"
	"maps"
	"time"

	"swath/internal/bytesize"
	"swath/sweeps"
)

// A trial may run out of memory that it had to itself: of its GPU, or of a whole machine. If another
// worker, or another GPU, has more, the next attempt runs there, and the failure is not charged. Each
// such attempt has more memory than the one before, so this comes to an end.
//
// If no other has more, another attempt would most likely fail, too. So it waits for a worker that comes later,
// for example in a larger job of a cluster, whose worker need not know of its limit. After Patience it begins
// anywhere: other programs may have left some memory.
//
// How much a trial needs is kept in memory only. After a restart of the coordinator the trial may fail
// once more where it failed before.

// memoryFloor is the least memory that a trial needs, as its failures have shown.
type memoryFloor struct {
	memory, gpuMemory int64 // more than that many bytes; 0 if it is not known
	nowhere           bool  // no worker had more when the trial failed
}

// on returns the sweep's request with the memory that the trial needs.
func (l memoryFloor) on(needs sweeps.Resources) sweeps.Resources {
	if l.memory > 0 {
		needs.Memory = max(needs.Memory, l.memory+1)
	}
	if l.gpuMemory > 0 {
		needs.GPUs = max(needs.GPUs, 1)
		needs.GPUMemory = max(needs.GPUMemory, l.gpuMemory+1)
	}
	return needs
}

// needsOf returns what the trial needs from a worker.
func (sw *sweep) needsOf(t *sweeps.Trial) sweeps.Resources {
	return sw.waiting.larger[t.Index].on(sw.policy.Needs)
}

// outgrew reports whether the attempt that just ended ran out of memory that it had to itself, and
// another worker or GPU has more. It records how much the trial needs.
func (s *State) outgrew(sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome) bool {
	l := sw.waiting.larger[t.Index]
	switch {
	case out.Class != sweeps.ClassOOM:
		return false
	case out.Device && w.ownsDevices(t):
		for _, share := range w.places[t.TrialKey] {
			l.gpuMemory = max(l.gpuMemory, share.Memory)
		}
	case !out.Device && (t.Alone || w.Slots == 1):
		l.memory = w.Total.Memory
	}
	if l == sw.waiting.larger[t.Index] {
		return false
	}
	if l.nowhere = !s.suitsAny(sw, l); l.nowhere && s.cfg.Patience == 0 {
		return false
	}
	if sw.waiting.larger == nil {
		sw.waiting.larger = map[int64]memoryFloor{}
	}
	sw.waiting.larger[t.Index] = l
	return !l.nowhere
}

// suitsAny reports whether any worker that takes trials, once idle, has the memory that a trial needs.
func (s *State) suitsAny(sw *sweep, l memoryFloor) bool {
	r := &request{needs: l.on(sw.policy.Needs), requires: sw.policy.Requires}
	for _, w := range s.byID {
		if w.open() && r.try(w).suits {
			return true
		}
	}
	return false
}

// largeEnough reports whether the trial may start on the worker, which has room for other trials of the
// sweep.
func (sw *sweep) largeEnough(t *sweeps.Trial, w *worker) bool {
	if l, is := sw.waiting.larger[t.Index]; !is || l.nowhere && l.gpuMemory == 0 && w.since.After(t.Ended) {
		return true
	}
	needs := sw.needsOf(t)
	_, ok := w.place(needs)
	return ok && w.Total.Fits(needs)
}

// forgetLarger lets trials start anywhere that have waited long enough while no worker has the memory that they need.
func (s *State) forgetLarger(now time.Time, sw *sweep) {
	suits := map[memoryFloor]bool{}
	maps.DeleteFunc(sw.waiting.larger, func(i int64, l memoryFloor) bool {
		if t := sw.waiting.find(i); t == nil || now.Sub(t.Ended) < s.cfg.Patience {
			return false
		}
		if _, known := suits[l]; !known {
			suits[l] = s.suitsAny(sw, l)
		}
		return !suits[l]
	})
}

// explain says what the trial waits for.
func (l memoryFloor) explain() string {
	if l.gpuMemory > 0 {
		return fmt.Sprintf("it ran out of memory on a GPU with %s, so it waits for a GPU with more", bytesize.Format(l.gpuMemory))
	}
	return fmt.Sprintf("it ran out of memory on a worker with %s, so it waits for a worker with more", bytesize.Format(l.memory))
}
