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

// memoryFloor is a lower bound of the memory that a trial needs, learned from its out-of-memory failures.
type memoryFloor struct {
	memory, gpuMemory int64 // more than that many bytes; 0 if it is not known
	nowhere           bool  // no worker had more when the trial failed
}

// apply raises the sweep's resource request to the floor.
func (f memoryFloor) apply(needs sweeps.Resources) sweeps.Resources {
	if f.memory > 0 {
		needs.Memory = max(needs.Memory, f.memory+1)
	}
	if f.gpuMemory > 0 {
		needs.GPUs = max(needs.GPUs, 1)
		needs.GPUMemory = max(needs.GPUMemory, f.gpuMemory+1)
	}
	return needs
}

// needsOf returns what the trial needs from a worker.
func (sw *sweep) needsOf(t *sweeps.Trial) sweeps.Resources {
	return sw.waiting.memoryFloors[t.Index].apply(sw.policy.Needs)
}

// raiseMemoryFloor raises the trial's memory floor if its attempt ran out of memory that it did not share. It reports whether the
// floor rose and another worker or GPU has enough memory.
func (s *State) raiseMemoryFloor(sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome) bool {
	floor := sw.waiting.memoryFloors[t.Index]
	switch {
	case out.Class != sweeps.ClassOOM:
		return false
	case out.Device && w.ownsDevices(t):
		for _, share := range w.places[t.TrialKey] {
			floor.gpuMemory = max(floor.gpuMemory, share.Memory)
		}
	case !out.Device && (t.Alone || w.Slots == 1):
		floor.memory = w.Total.Memory
	}
	if floor == sw.waiting.memoryFloors[t.Index] {
		return false
	}
	if floor.nowhere = !s.suitsAny(sw, floor); floor.nowhere && s.cfg.Patience == 0 {
		return false
	}
	if sw.waiting.memoryFloors == nil {
		sw.waiting.memoryFloors = map[int64]memoryFloor{}
	}
	sw.waiting.memoryFloors[t.Index] = floor
	return !floor.nowhere
}

// suitsAny reports whether any worker that takes trials, once idle, has the memory that a trial needs.
func (s *State) suitsAny(sw *sweep, floor memoryFloor) bool {
	r := &request{needs: floor.apply(sw.policy.Needs), requires: sw.policy.Requires}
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
	if floor, is := sw.waiting.memoryFloors[t.Index]; !is || floor.nowhere && floor.gpuMemory == 0 && w.since.After(t.Ended) {
		return true
	}
	needs := sw.needsOf(t)
	_, ok := w.place(needs)
	return ok && w.Total.Fits(needs)
}

// expireMemoryFloors drops the floors that no worker satisfies once their trials have waited for Config.Patience. These trials
// may then start anywhere.
func (s *State) expireMemoryFloors(now time.Time, sw *sweep) {
	suits := map[memoryFloor]bool{}
	maps.DeleteFunc(sw.waiting.memoryFloors, func(i int64, floor memoryFloor) bool {
		if t := sw.waiting.find(i); t == nil || now.Sub(t.Ended) < s.cfg.Patience {
			return false
		}
		if _, known := suits[floor]; !known {
			suits[floor] = s.suitsAny(sw, floor)
		}
		return !suits[floor]
	})
}

// explain says what the trial waits for.
func (f memoryFloor) explain() string {
	if f.gpuMemory > 0 {
		return fmt.Sprintf("it ran out of memory on a GPU with %s, so it waits for a GPU with more", bytesize.Format(f.gpuMemory))
	}
	return fmt.Sprintf("it ran out of memory on a worker with %s, so it waits for a worker with more", bytesize.Format(f.memory))
}
