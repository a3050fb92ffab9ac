package dispatch

import (
	"cmp"
	"slices"
	"time"

	"swath/sweeps"
)

// With `gpus: auto`, a trial competes for a whole GPU like any other, and further trials of its sweep then join it there. So placement,
// quotas and fair share see one GPU. [sweeps.GPUSharing] decides how many trials join, and this file measures for it.

// AttemptAdvanced says that an attempt of such a sweep has reported more values of the objective.
type AttemptAdvanced struct {
	Ref    sweeps.AttemptRef
	Values int
}

func (AttemptAdvanced) event() {}

// minRateTime is the shortest measurement of a rate, because values arrive with some delay.
const minRateTime = 2 * time.Second

// sharedGPU is a GPU that a sweep has.
type sharedGPU struct {
	worker *worker
	sweeps.GPU
	share  sweeps.GPUShare
	trials []*sweeps.Trial
}

// sharer has what was measured of a running trial on such a GPU. A restart forgets it.
type sharer struct {
	hasValues bool
	// The rate is measured from since on, which is zero until all trials on the GPU train.
	since  time.Time
	values int
	rates  map[int]sweeps.Rate // by the number of trials on the GPU
	// fewest and most bound that number after each Assign.
	fewest, most int
	hasSeenEnd   bool // of a neighbor
	beganAlone   bool // as this dispatcher has seen
}

func (sw *sweep) sharerOf(t *sweeps.Trial) *sharer {
	if sw.sharers[t.Index] == nil {
		sw.sharers[t.Index] = &sharer{rates: map[int]sweeps.Rate{}}
	}
	return sw.sharers[t.Index]
}

// sharedGPUOf returns the GPU of a running trial; nil unless others may join the trial there.
func (w *worker) sharedGPUOf(t *sweeps.Trial) *sharedGPU {
	shares := w.gpuShares[t.TrialKey]
	if len(shares) != 1 || shares[0].SharedBy == "" {
		return nil
	}
	g := &sharedGPU{worker: w, GPU: w.gpuByID(shares[0].GPU), share: shares[0]}
	for key, other := range w.gpuShares {
		if key.Sweep == t.Sweep && len(other) == 1 && other[0].GPU == g.ID {
			g.trials = append(g.trials, w.running[key])
		}
	}
	slices.SortFunc(g.trials, func(a, b *sweeps.Trial) int { return cmp.Compare(a.Index, b.Index) })
	return g
}

// neighborsOf returns the other trials; none for a nil GPU.
func (g *sharedGPU) neighborsOf(t *sweeps.Trial) []*sweeps.Trial {
	if g == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.trials), func(other *sweeps.Trial) bool { return other == t })
}

func (w *worker) gpuByID(id string) sweeps.GPU {
	if i := slices.IndexFunc(w.GPUs, func(g sweeps.GPU) bool { return g.ID == id }); i >= 0 {
		return w.GPUs[i]
	}
	return sweeps.GPU{ID: id, Busy: "its worker no longer offers it"}
}

// sharedGPUs returns the GPUs of a sweep.
func (s *State) sharedGPUs(sw *sweep) (list []*sharedGPU) {
	if !sw.policy.Resources.AutoGPU && sw.GPUSharing == nil {
		return nil
	}
	isListed := map[*sweeps.Trial]bool{}
	for _, i := range sortedIndices(sw.running) {
		t := sw.running[i]
		if isListed[t] {
			continue
		}
		if g := s.workers[t.Worker].sharedGPUOf(t); g != nil {
			list = append(list, g)
			for _, other := range g.trials {
				isListed[other] = true
			}
		}
	}
	return list
}

// countJoinedTrials counts the trials that take no GPU from anybody.
func (s *State) countJoinedTrials(sw *sweep) {
	sw.joinedTrials = 0
	for _, g := range s.sharedGPUs(sw) {
		sw.joinedTrials += len(g.trials) - 1
	}
}

func (sw *sweep) sharingOn(g sweeps.GPU) sweeps.GPUSharing {
	kind := sweeps.KindOfGPU(g)
	if i := slices.IndexFunc(sw.GPUSharing, func(x sweeps.GPUSharing) bool { return x.Kind == kind }); i >= 0 {
		return sw.GPUSharing[i]
	}
	return sweeps.GPUSharing{Kind: kind}
}

func (s *State) setSharing(sw *sweep, sharing sweeps.GPUSharing, room sweeps.GPURoom) {
	sharing.Summary = sharing.Describe(room)
	others := slices.DeleteFunc(slices.Clone(sw.GPUSharing), func(x sweeps.GPUSharing) bool { return x.Kind == sharing.Kind })
	sw.GPUSharing = append(others, sharing)
	slices.SortFunc(sw.GPUSharing, func(a, b sweeps.GPUSharing) int { return cmp.Compare(a.Kind, b.Kind) })
	s.markDirty(sw)
	s.nothingToAssign = false
}

// roomOn returns what the sweep's trials on a GPU may take. Each GPU has an equal part of its worker.
func (sw *sweep) roomOn(w *worker, g sweeps.GPU) sweeps.GPURoom {
	gpus, sweepGPUs := max(1, len(w.GPUs)), max(1, len(sw.running)-sw.joinedTrials)
	room := sweeps.GPURoom{
		GPUMemory: float64(g.Memory) / sweeps.GiB,
		Memory:    float64(w.Total.Memory) / sweeps.GiB / float64(gpus),
		Cores:     w.Total.CPUs / float64(gpus),
	}
	if g.Exclusive {
		room.LimitTo(1, "the driver allows only one process on it")
	}
	if !w.OwnGPU {
		room.LimitTo(w.Slots/gpus, "the worker has no more slots")
	}
	if limit := sw.policy.MaxConcurrentTrials; limit > 0 {
		room.LimitTo(limit/sweepGPUs, "of max_concurrent_trials")
	}
	if sw.policy.Searches {
		room.LimitTo(sw.maxSharingTrials()/sweepGPUs, "a search runs at most a fifth of its trials at once")
	}
	declared := sw.policy.Resources.Max(sw.LargestRequest)
	fit := func(total, each float64, key string) {
		if each > 0 {
			room.LimitTo(int(total/each), "of resources."+key)
		}
	}
	fit(room.GPUMemory, float64(declared.GPUMemory)/sweeps.GiB, "gpu_memory")
	fit(room.Memory, float64(declared.Memory)/sweeps.GiB, "memory")
	fit(room.Cores, declared.CPUs, "cpus")
	return room
}

// maxSharingTrials keeps a search from proposing many trials without results.
func (sw *sweep) maxSharingTrials() int {
	return int(cmp.Or(sw.policy.RunCap, sw.DispatchedTrials) / 5)
}

// fillSharedGPUs lets trials join their sweep's GPUs, once no free GPU is left for them.
func (s *State) fillSharedGPUs(now time.Time) {
	for _, sw := range s.sweepsInOrder() {
		for g := s.findGPUToJoin(now, sw); g != nil && !s.isBatchFull() && s.hasTrialToJoin(now, sw, g.worker); g = s.findGPUToJoin(now, sw) {
			t := s.takeNextTrial(now, sw, g.worker)
			g.worker.setGPUShares(t.TrialKey, []sweeps.GPUShare{g.share})
			s.beginAttempt(now, sw, g.worker, t)
			sw.joinedTrials++
			for _, other := range g.trials {
				sw.sharerOf(other).since = time.Time{}
			}
			s.updateNextRequest(now, sw)
		}
		for _, g := range s.sharedGPUs(sw) {
			for _, t := range g.trials {
				m, trials := sw.sharerOf(t), len(g.trials)
				m.fewest, m.most = min(cmp.Or(m.fewest, trials), trials), max(m.most, trials)
			}
		}
	}
}

// findGPUToJoin returns the sweep's emptiest GPU that has room; nil for none.
func (s *State) findGPUToJoin(now time.Time, sw *sweep) (emptiest *sharedGPU) {
	if !sw.policy.mayShareGPUs() || (sw.policy.Searches && len(sw.running) >= sw.maxSharingTrials()) {
		return nil
	}
	for _, g := range s.sharedGPUs(sw) {
		w, needs := g.worker, sw.request.needs
		isUsable := g.Busy == "" && !slices.Contains(sw.avoidedGPUs, w.device(g.ID)) && w.suits(sw.request) && s.mayAssignTo(w, sw)
		hasRoom := w.hasSlot(needs) && w.Total.Sub(w.used).Fits(needs) && len(g.trials) < sw.sharingOn(g.GPU).Target(sw.roomOn(w, g.GPU))
		if isUsable && hasRoom && (emptiest == nil || len(g.trials) < len(emptiest.trials)) && !s.isOwedToRival(now, sw, g) {
			emptiest = g
		}
	}
	return emptiest
}

// isOwedToRival reports whether a GPU must run empty, because it is another sweep's turn. At equal priority, a turn is one full set of trials.
func (s *State) isOwedToRival(now time.Time, sw *sweep, g *sharedGPU) bool {
	w := g.worker
	hasHadTurn := slices.ContainsFunc(g.trials, func(t *sweeps.Trial) bool { return sw.sharerOf(t).hasSeenEnd })
	return slices.ContainsFunc(s.sweepOrder, func(rival *sweep) bool {
		isWaiting := rival.hasUnassignedTrials() && s.sweepBlock(now, rival) == sweepNotBlocked
		wantsGPU := w.effectiveNeeds(rival.request.needs).WantsGPU() && w.couldRun(rival.request) && !s.avoidsWorker(rival, w)
		return isWaiting && wantsGPU && s.outranks(rival, sw) && (hasHadTurn || rival.policy.Priority > sw.policy.Priority)
	})
}

// hasTrialToJoin reports whether the sweep's next trial may share a GPU. It needs no room in a quota of GPUs or slots.
func (s *State) hasTrialToJoin(now time.Time, sw *sweep, w *worker) bool {
	if block := s.sweepBlock(now, sw); block != sweepNotBlocked && (block != blockedByQuota || s.gpuHoursViolation(sw) != "") {
		return false
	}
	needsWholeGPU := sw.nextTrial != nil && sw.waiting.wholeGPU[sw.nextTrial.Index]
	return s.hasNextTrial(now, sw) && !needsWholeGPU && s.hasNonExclusiveTrialFor(now, sw, w)
}

func (p *Policy) mayShareGPUs() bool { return p.Resources.AutoGPU && p.SharingObstacle == "" }

// onAdvanced measures a trial's rate. A neighbor without values may still be starting, and would slow it down too little.
func (s *State) onAdvanced(now time.Time, e AttemptAdvanced) {
	sw := s.sweeps[e.Ref.Sweep]
	if sw == nil || sw.running[e.Ref.Index] == nil || sw.running[e.Ref.Index].Attempt != e.Ref.Attempt {
		return
	}
	t := sw.running[e.Ref.Index]
	g := s.workers[t.Worker].sharedGPUOf(t)
	if g == nil {
		return
	}
	m := sw.sharerOf(t)
	m.hasValues = true
	m.values += e.Values
	switch {
	case slices.ContainsFunc(g.trials, func(other *sweeps.Trial) bool { return !sw.sharerOf(other).hasValues }):
	case m.since.IsZero():
		m.since, m.values = now, 0
	case now.Sub(m.since) >= minRateTime:
		m.rates[len(g.trials)] = sweeps.Rate{Values: m.values, Time: now.Sub(m.since)}
		before, room := sw.sharingOn(g.GPU), sw.roomOn(g.worker, g.GPU)
		after := before.WithRates(room, len(g.trials), m.rates)
		if after.IsTrying != before.IsTrying || after.Trials != before.Trials {
			s.setSharing(sw, after, room)
		}
	}
}

// learnFromAttempt tells the policy of an attempt that has ended, and is still on its worker.
func (s *State) learnFromAttempt(sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome, ran time.Duration, values int64) {
	g := w.sharedGPUOf(t)
	for _, other := range g.neighborsOf(t) {
		m := sw.sharerOf(other)
		m.since, m.hasSeenEnd = time.Time{}, true
	}
	if !sw.policy.mayShareGPUs() || len(w.gpuShares[t.TrialKey]) != 1 || t.Started.IsZero() {
		return
	}
	device := w.gpuByID(w.gpuShares[t.TrialKey][0].GPU)
	sharing, room := sw.sharingOn(device), sw.roomOn(w, device)
	switch {
	case g != nil && out.Class == sweeps.ClassOOM:
		sharing = sharing.WithMemoryError(len(g.trials))
	case g == nil && out.OK(): // a retry alone
		sharing = sharing.WithRetryAlone(sw.Interference.HasCleanTrial)
	}
	if out.Footprint != nil && out.Class != sweeps.ClassOOM { // no number would make room for that one
		sharing = sharing.WithFootprint(*out.Footprint)
	}
	if g != nil && out.Footprint != nil && out.OK() {
		m := sw.sharerOf(t)
		run := sweeps.FullRun{Footprint: *out.Footprint, TimePerValue: ran / time.Duration(max(1, values)), HadRate: m.rates[m.most].Values > 0}
		if m.fewest == m.most {
			run.Trials = m.most
		}
		sharing = sharing.WithFullRun(room, run)
	}
	s.setSharing(sw, sharing, room)
}
