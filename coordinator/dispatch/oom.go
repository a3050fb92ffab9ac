package dispatch

import (
	"fmt"
	"maps"
	"time"

	"swath/internal/bytesize"
	"swath/sweeps"
)

// A trial that runs out of memory beside others may have enough alone. So it gets a whole GPU if it had a share of one whose memory ran out,
// and otherwise a whole worker. That failure is not charged.
//
// A trial may also run out of memory that it had to itself: of its GPU, or of a whole machine. If another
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
	exceedsAllWorkers bool  // no worker had more when the trial failed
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

// needsWithMemoryFloor returns what the trial needs from a worker.
func (sw *sweep) needsWithMemoryFloor(t *sweeps.Trial) sweeps.Resources {
	return sw.waiting.memoryFloors[t.Index].apply(sw.requestedResources(t))
}

// maxCrowdedRetries is how often a trial may run out of memory beside another program without using a retry.
const maxCrowdedRetries = 2

// excuseOOMOnCrowdedGPU decides whether another program is the cause of the failure.
func excuseOOMOnCrowdedGPU(t *sweeps.Trial, out sweeps.Outcome) sweeps.Outcome {
	wasExcused := func(a sweeps.PastAttempt) bool { return a.Outcome.Has(sweeps.CauseCrowdedGPU) }
	if out.Crowded && out.Class == sweeps.ClassOOM && countFunc(t.Past, wasExcused) < maxCrowdedRetries {
		out.Cause = sweeps.CauseCrowdedGPU
		out.Hint = sweeps.Hint{Kind: sweeps.WarnGPUCrowded, Text: out.Cause.Message()}
	}
	out.Crowded = false
	return out
}

// giveMoreMemory reports whether an attempt may have run out of memory, and the next one will have more.
func (s *State) giveMoreMemory(sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome, hasMetrics bool) bool {
	sharedGPU := sw.mayHaveSharedGPU(w, t)
	if out.Class != sweeps.ClassOOM {
		// Many libraries do not name the cause if a neighbor has taken the memory. One attempt on a whole GPU finds out.
		failedAtStart := out.Class == sweeps.ClassExit && !hasMetrics
		return sharedGPU && failedAtStart && s.giveWholeGPU(sw, t)
	}
	filledOwnGPU := out.Device && len(w.gpuShares[t.TrialKey]) > 0 && !sharedGPU
	switch {
	case out.Device && sharedGPU && s.giveWholeGPU(sw, t):
		return true
	case !filledOwnGPU && !t.Alone && w.Slots > 1:
		t.Alone = true
		return true
	}
	return s.raiseMemoryFloor(sw, w, t, out, filledOwnGPU)
}

// giveWholeGPU lets the trial's next attempts have a GPU to themselves, and reports whether the quota allows that.
func (s *State) giveWholeGPU(sw *sweep, t *sweeps.Trial) bool {
	if s.exceedsQuota(sw, sweeps.Resources{GPUs: 1}) {
		return false
	}
	if sw.waiting.wholeGPU == nil {
		sw.waiting.wholeGPU = map[int64]bool{}
	}
	sw.waiting.wholeGPU[t.Index] = true
	return true
}

// forgetMemoryNeeds forgets what the failures of a trial that has ended have shown.
func (w *pendingTrials) forgetMemoryNeeds(t *sweeps.Trial) {
	delete(w.memoryFloors, t.Index)
	delete(w.wholeGPU, t.Index)
}

// raiseMemoryFloor raises the trial's memory floor if its attempt ran out of memory that it did not share. It reports whether the
// floor rose and another worker or GPU has enough memory.
func (s *State) raiseMemoryFloor(sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome, filledOwnGPU bool) bool {
	floor := sw.waiting.memoryFloors[t.Index]
	switch {
	case filledOwnGPU:
		for _, share := range w.gpuShares[t.TrialKey] {
			floor.gpuMemory = max(floor.gpuMemory, share.Memory)
		}
	case !out.Device && (t.Alone || w.Slots == 1):
		floor.memory = w.Total.Memory
	}
	if floor == sw.waiting.memoryFloors[t.Index] {
		return false
	}
	floor.exceedsAllWorkers = !s.anyWorkerSatisfies(sw, floor.apply(sw.requestedResources(t)))
	if floor.exceedsAllWorkers && s.cfg.Patience == 0 {
		return false
	}
	if sw.waiting.memoryFloors == nil {
		sw.waiting.memoryFloors = map[int64]memoryFloor{}
	}
	sw.waiting.memoryFloors[t.Index] = floor
	return !floor.exceedsAllWorkers
}

// anyWorkerSatisfies reports whether any worker that takes trials, once idle, has the memory that a trial needs.
func (s *State) anyWorkerSatisfies(sw *sweep, needs sweeps.Resources) bool {
	r := &request{needs: needs, requires: sw.policy.Requires}
	for _, w := range s.sortedWorkers {
		if w.acceptsTrials() && r.computeFit(w).suits && needs.CountSuitableGPUs(w.usableGPUs(sw.avoidedGPUs)) >= needs.GPUCount() {
			return true
		}
	}
	return false
}

// ignoresMemoryFloor reports whether a trial has no memory floor on a worker. A new worker may have a higher limit than it reports.
func (sw *sweep) ignoresMemoryFloor(t *sweeps.Trial, w *worker) bool {
	floor, has := sw.waiting.memoryFloors[t.Index]
	mayHaveMore := floor.exceedsAllWorkers && floor.gpuMemory == 0 && w.firstConnected.After(t.Ended)
	return !has || mayHaveMore
}

// hasEnoughMemoryOn reports whether the trial may start on the worker, which has room for other trials of the
// sweep.
func (sw *sweep) hasEnoughMemoryOn(t *sweeps.Trial, w *worker) bool {
	if sw.ignoresMemoryFloor(t, w) {
		return true
	}
	needs := sw.needsWithMemoryFloor(t)
	_, ok := w.chooseGPUs(needs, sw.avoidedGPUs...)
	return ok && w.Total.Fits(needs)
}

// expireMemoryFloors drops the floors that no worker satisfies once their trials have waited for Config.Patience. These trials
// may then start anywhere.
func (s *State) expireMemoryFloors(now time.Time, sw *sweep) {
	suits := map[sweeps.Resources]bool{}
	maps.DeleteFunc(sw.waiting.memoryFloors, func(i int64, _ memoryFloor) bool {
		t := sw.waiting.find(i)
		if t == nil || now.Sub(t.Ended) < s.cfg.Patience {
			return false
		}
		needs := sw.needsWithMemoryFloor(t)
		if _, known := suits[needs]; !known {
			suits[needs] = s.anyWorkerSatisfies(sw, needs)
		}
		return !suits[needs]
	})
}

// explain says what the trial waits for.
func (f memoryFloor) explain() string {
	if f.gpuMemory > 0 {
		return fmt.Sprintf("it ran out of memory on a GPU with %s, so it waits for a GPU with more", bytesize.Format(f.gpuMemory))
	}
	return fmt.Sprintf("it ran out of memory on a worker with %s, so it waits for a worker with more", bytesize.Format(f.memory))
}
