package dispatch

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"swath/sweeps"
)

// Check verifies the invariants of the package's doc and returns every one that is
// broken.
func (s *State) Check() error {
	errs := slices.Clone(s.violations)
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }

	held := map[sweeps.TrialKey][]sweeps.WorkerID{}
	if len(s.sortedWorkers) != len(s.workers) || !slices.IsSortedFunc(s.sortedWorkers, func(a, b *worker) int { return cmp.Compare(a.ID, b.ID) }) {
		bad("I10: the list of %d workers is not that of the %d there are, by id", len(s.sortedWorkers), len(s.workers))
	}
	s.checkIndex(bad)
	for id, w := range s.workers {
		if away := w.leaseEnd.IsZero() && !w.connected && w.needsNoLease(s); !away && (w.leaseEnd.Before(s.nextExpiry) || s.nextExpiry.IsZero()) {
			bad("I10: the lease of worker %s ends at %s, before the next look at the leases at %s", id, w.leaseEnd, s.nextExpiry)
		}
		var used sweeps.Resources
		waits := map[*sweeps.Trial]bool{}
		for _, q := range w.queue {
			waits[q.trial] = true
			sw := s.sweeps[q.trial.Sweep]
			blockedBySweep := sw != nil && (sw.State == sweeps.SweepPaused || sw.suspendsOrExcludes(w))
			isBlocked := w.cordonReason != "" || w.unschedulableReason != "" || blockedBySweep
			if w.connected && q.isRecallable() && isBlocked {
				bad("I14: %s waits in the queue of worker %s, is to begin no more, and is not recalled", q.trial.TrialKey, id)
			}
			if w.running[q.trial.TrialKey] != q.trial {
				bad("I2: %s waits in the queue of worker %s, which does not hold it", q.trial.TrialKey, id)
			}
		}
		for key, t := range w.running {
			held[key] = append(held[key], id)
			sw := s.sweeps[key.Sweep]
			if sw == nil || sw.running[key.Index] != t {
				bad("I1: worker %s holds %s, which its sweep does not know", id, key)
				continue
			}
			if !waits[t] {
				used = used.Add(sw.requestedResources(t))
			}
		}
		if w.connected && w.busySlots() > w.Slots {
			bad("I2: worker %s runs %d trials in %d slots", id, w.busySlots(), w.Slots)
		}
		if n := countFunc(w.queue, (*queuedTrial).isRecallable); w.connected && n > w.maxQueued()+w.excessQueued {
			bad("I2: worker %s queues %d trials, it said %d", id, n, w.maxQueued())
		}
		if !slices.IsSortedFunc(w.queue, func(a, b *queuedTrial) int { return cmp.Compare(b.request.priority, a.request.priority) }) {
			bad("I2: the queue of worker %s is not in the order of priorities", id)
		}
		if w.exclusiveTrial != nil && (len(w.running) != 1 || w.running[w.exclusiveTrial.TrialKey] != w.exclusiveTrial) {
			bad("I9: %s is alone on worker %s beside %d others", w.exclusiveTrial.TrialKey, id, len(w.running)-1)
		}
		w.checkGPUs(s, bad)
		if d := used.Sub(w.used); !(sweeps.Resources{CPUs: 1e-6}).Fits(d) {
			bad("I2: worker %s accounts for %v but uses %v", id, w.used, used)
		}
	}
	for id, sw := range s.sweeps {
		s.checkSweep(id, sw, held, bad)
		checkCheckpoints(id, sw, bad)
		checkCounts(id, sw, bad)
	}
	return errors.Join(errs...)
}

// checkIndex compares the index of the workers with what it should be, computed from scratch.
func (s *State) checkIndex(bad func(string, ...any)) {
	checkHeap := func(what string, in *workerHeap, belongs func(*worker) bool, load func(*worker) int) {
		n := 0
		for id, w := range s.workers {
			i, listed := in.positions[w]
			if listed != belongs(w) {
				bad("I10: worker %s is listed among those that %s: %t", id, what, listed)
			}
			if !listed {
				continue
			}
			n++
			if m := in.list[i]; m.w != w || m.load != load(w) || (i > 0 && in.Less(i, (i-1)/2)) {
				bad("I10: worker %s is out of order among those that %s", id, what)
			}
		}
		if n != len(in.list) || n != len(in.positions) {
			bad("I10: %d workers are listed that %s and that are gone", len(in.list)-n, what)
		}
	}
	running := func(w *worker) int { return len(w.running) }
	asking, waiting := map[*request]int{}, map[*request]int{}
	for id, sw := range s.sweeps {
		asking[sw.base]++
		for _, r := range sw.recentRequests {
			asking[r]++
		}
		r, p := sw.request, &sw.policy
		followsPolicy := r.priority == p.Priority && r.noPrefetch == (p.NoPrefetch || p.ResourcesOf != nil) && len(r.requires) == len(p.Requires)
		isListed := r == sw.base || slices.Contains(sw.recentRequests, r)
		if sw.base.needs != p.Resources || !followsPolicy || !isListed || !slices.Equal(r.avoidedGPUs, sw.avoidedGPUs) {
			bad("I10: sweep %s asks for %v, and is listed among those that ask for %v", id, p.Resources, r.needs)
		}
	}
	for _, w := range s.workers {
		for _, q := range w.queue {
			waiting[q.request]++
		}
	}
	for _, r := range s.index.requests {
		could := func(w *worker) bool { return w.acceptsTrials() && w.Slots > 0 && r.computeFit(w).couldRun }
		checkHeap("could run "+r.needs.String(), &r.suitableWorkers, could, running)
		checkHeap("have room for "+r.needs.String(), &r.freeWorkers, func(w *worker) bool { return could(w) && w.fitsNow(r) }, func(w *worker) int { return w.placementCost(r.needs) })
		checkHeap("are split up for "+r.needs.String(), &r.fragmentedWorkers, func(w *worker) bool { return could(w) && !w.fitsNow(r) && w.isFragmentedFor(r.needs) }, running)
		checkHeap("may be given when one ends "+r.needs.String(), &r.nearlyFreeWorkers, func(w *worker) bool {
			return could(w) && w.fitsAfterOneTrialEnds(r) && w.isFullFor(r) && !w.canQueue(r)
		}, running)
		checkHeap("may queue "+r.needs.String(), &r.queueableWorkers, func(w *worker) bool { return could(w) && w.hasQueueRoom(r.priority) && w.canQueue(r) }, func(w *worker) int {
			return countFunc(w.queue, func(q *queuedTrial) bool { return q.request.priority >= r.priority })
		})
		if r.sweepCount != asking[r] || r.queuedCount != waiting[r] {
			bad("I10: %d sweeps ask for %v, and %d of its trials are queued; counted were %d and %d", asking[r], r.needs, waiting[r], r.sweepCount, r.queuedCount)
		}
		delete(asking, r)
	}
	if len(asking) > 0 {
		bad("I10: %d requests of sweeps are not listed", len(asking))
	}
	checkHeap("have a queue", &s.index.queues, func(w *worker) bool { return len(w.queue) > 0 }, func(*worker) int { return 0 })
}

// needsNoLease reports whether all trials on the worker are of dormant sweeps, or have ended there and are still running on other machines.
func (w *worker) needsNoLease(s *State) bool {
	for key, t := range w.running {
		if !s.sweeps[key.Sweep].policy.Dormant && t.RunsOn(w.ID) {
			return false
		}
	}
	return true
}

// wasAssignedBeforeEdit reports whether a running trial was assigned before its sweep's file was edited. The file may have asked for
// other devices then.
func (s *State) wasAssignedBeforeEdit(key sweeps.TrialKey) bool {
	sw := s.sweeps[key.Sweep]
	n := len(sw.Versions)
	return n > 0 && !sw.running[key.Index].Assigned.After(sw.Versions[n-1].EditedAt)
}

// checkGPUs verifies which GPUs the trials on a worker have.
func (w *worker) checkGPUs(s *State, bad func(string, ...any)) {
	for key, shares := range w.gpuShares {
		if w.running[key] == nil {
			bad("I11: worker %s keeps devices for %s, which it does not run", w.ID, key)
			continue
		}
		if n := s.sweeps[key.Sweep].requestedResources(w.running[key]).GPUCount(); !s.wasAssignedBeforeEdit(key) && n != len(shares) && !(n == 0 && len(shares) == 1) {
			bad("I11: %s has %d devices of worker %s and asked for %d", key, len(shares), w.ID, n)
		}
	}
	for key, t := range w.running {
		if w.connected && t.RunsOn(w.ID) && !s.wasAssignedBeforeEdit(key) && w.gpuShares[key] == nil && s.sweeps[key.Sweep].policy.Resources.WantsGPU() {
			bad("I11: %s has no device of worker %s", key, w.ID)
		}
	}
	// A worker that returns after a restart may have GPUs that another worker of its machine was given.
	load := map[string]sweeps.GPUShare{}
	w.addOwnGPULoad(load)
	for _, g := range w.GPUs {
		if u := load[g.ID]; u.Part > sweeps.WholeGPU || u.Memory > g.Memory {
			bad("I11: device %s of worker %s is given %d millionths and %d of %d bytes", g.ID, w.ID, u.Part, u.Memory, g.Memory)
		}
	}
}

func (s *State) checkSweep(id sweeps.SweepID, sw *sweep, held map[sweeps.TrialKey][]sweeps.WorkerID, bad func(string, ...any)) {
	occupied := 0
	for i, t := range sw.running {
		occupied += slotCost(sw.requestedResources(t))
		if t.State != sweeps.TrialRunning || t.Attempt < 1 || t.Worker == "" {
			bad("I4: %s is in the running set in state %s, attempt %d, worker %q", t.TrialKey, t.State, t.Attempt, t.Worker)
		}
		var on []sweeps.WorkerID
		for _, m := range machinesOf(t) {
			on = append(on, m.Worker)
		}
		slices.Sort(on)
		slices.Sort(held[t.TrialKey])
		if !slices.Equal(held[t.TrialKey], on) || t.Index != i || on[0] == "" || len(slices.Compact(on)) < len(held[t.TrialKey]) {
			bad("I1: %s says it runs on %q, but %q hold it", t.TrialKey, on, held[t.TrialKey])
		}
		s.checkMachines(sw, t, bad)
	}
	if occupied != sw.occupiedSlots || len(sw.byTrial) > len(sw.running) {
		bad("I10: the trials of sweep %s occupy %d slots, counted were %d, with %d requests of their own", id, occupied, sw.occupiedSlots, len(sw.byTrial))
	}
	for _, i := range slices.Concat(sw.RetriedCrashes, sw.Recovery.Probes) {
		if !sw.hasActiveTrial(i) {
			bad("I18: trial %d of sweep %s has ended, but still counts as retried", i, id)
		}
	}
	if sw.TargetReached && sw.waiting.len() > 0 {
		bad("I16: sweep %s has found enough, and %d trials wait", id, sw.waiting.len())
	}
	if sw.isPastSoftLimit && (sw.hasUnvisitedIndices() || slices.ContainsFunc(sw.waiting.all(), sw.isNewTrial)) {
		bad("I19: sweep %s is past its soft time limit, and has new trials to start", id)
	}
	for i, t := range sw.running {
		if w := s.workers[t.Worker]; sw.trialsWithSlot[i] != (w.session != 0 && !w.isQueued(t)) {
			bad("I10: %s counts as a trial with a slot: %t", t.TrialKey, sw.trialsWithSlot[i])
		}
	}
	if len(sw.trialsWithSlot) > len(sw.running) {
		bad("I10: of sweep %s, %d trials count as trials with a slot, and %d run", id, len(sw.trialsWithSlot), len(sw.running))
	}
	for _, i := range sw.StoppingTrials {
		if sw.running[i] == nil {
			bad("I10: trial %d of sweep %s is to be stopped, and does not run", i, id)
		}
	}
	for _, st := range sw.workers.streaks {
		w := st.worker
		isStale := s.workers[w.ID] != nil && s.workers[w.ID] != w
		if isStale || len(st.trials) > min(maxStreakTrials, st.failures) || st.suspended != sw.isSuspended(w) {
			bad("I10: worker %s has the streak %+v", w.ID, st)
		}
	}
	for _, t := range sw.waiting.all() {
		if t.State != sweeps.TrialPending {
			bad("I4: %s waits in state %s", t.TrialKey, t.State)
		}
		if on := held[t.TrialKey]; len(on) > 0 {
			bad("I4: %s waits, but %s hold it", t.TrialKey, on)
		}
		if t.Charged > sw.policy.Retries {
			bad("I6: %s waits after %d charged failures of %d retries", t.TrialKey, t.Charged, sw.policy.Retries)
		}
	}
}

// checkCheckpoints verifies the checkpoints and the chains of a sweep's trials.
func checkCheckpoints(id sweeps.SweepID, sw *sweep, bad func(string, ...any)) {
	for _, list := range [][]*sweeps.Trial{slices.Collect(maps.Values(sw.running)), sw.waiting.all()} {
		for _, t := range list {
			if n := len(t.Checkpoints); n > max(sw.policy.CheckpointRetention.Last, minCheckpoints)+1 {
				bad("I12: %s has %d checkpoints", t.TrialKey, n)
			}
			for _, c := range t.Checkpoints {
				if c.Attempt > t.Attempt {
					bad("I12: %s has a checkpoint of attempt %d, and is at attempt %d", t.TrialKey, c.Attempt, t.Attempt)
				}
			}
			if t.Continued && sw.policy.Chained {
				continue // it is run again
			}
			if sw.policy.Chained {
				if next, is := sw.plan.ChainNext(t.Index); is && sw.hasActiveTrial(next) {
					bad("I13: %s has a record, and %s, which it continues, has not ended", sweeps.TrialKey{Sweep: id, Index: next}, t.TrialKey)
				}
			}
		}
	}
	seen := map[int64]bool{}
	for i, c := range sw.Best {
		isOutOfOrder := i > 0 && c.Value != sw.Best[i-1].Value && (c.Value > sw.Best[i-1].Value) != (sw.policy.Goal != sweeps.Maximize)
		if seen[c.Index] || len(sw.Best) > sw.policy.CheckpointRetention.Best || isOutOfOrder {
			bad("I12: the best checkpoints of sweep %s are %v", id, sw.Best)
		}
		seen[c.Index] = true
	}
}

// checkCounts compares the counts in a sweep's record with its trials and its cursor.
func checkCounts(id sweeps.SweepID, sw *sweep, bad func(string, ...any)) {
	if n := int64(len(sw.running)); n != sw.Counts.Running {
		bad("I5: sweep %s counts %d running trials, there are %d", id, sw.Counts.Running, n)
	}
	var waiting sweeps.Counts
	for _, t := range sw.waiting.all() {
		waiting.Add(t.State, t.Attempts(), 1)
	}
	if c := sw.Counts; waiting.Retrying != c.Retrying || waiting.Unstarted != c.Unstarted {
		bad("I5: sweep %s counts %d retrying trials and %d unstarted ones, there are %d and %d", id, c.Retrying, c.Unstarted, waiting.Retrying, waiting.Unstarted)
	}
	if got := sw.Counts.Ended() + sw.Counts.Running + sw.Counts.Pending(); got != sw.DispatchedTrials {
		bad("I5: sweep %s dispatched %d trials, its counts add up to %d", id, sw.DispatchedTrials, got)
	}
	if sw.ReusedTrials < 0 || sw.ReusedTrials > sw.Counts.Finished {
		bad("I5: sweep %s reused %d results, and %d of its trials have finished", id, sw.ReusedTrials, sw.Counts.Finished)
	}
	if !sw.policy.Chained && sw.DispatchedTrials+sw.ExcludedTrials != sw.Next {
		bad("I5: sweep %s dispatched %d and excluded %d of %d indices", id, sw.DispatchedTrials, sw.ExcludedTrials, sw.Next)
	}
	if sw.reachedRunCap() && sw.head != nil { // a user may have added trials to those of the file
		bad("I5: sweep %s dispatched %d trials, and is about to hand out one over its cap", id, sw.DispatchedTrials)
	}
	if sw.State.Terminal() {
		bad("I7: sweep %s is %s and still in memory", id, sw.State)
	}
}

// checkMachines verifies an attempt on several machines.
func (s *State) checkMachines(sw *sweep, t *sweeps.Trial, bad func(string, ...any)) {
	n := len(t.Machines)
	if n == 0 {
		if asked := sw.policy.Resources.Machines; asked > 1 && !s.wasAssignedBeforeEdit(t.TrialKey) {
			bad("I17: %s runs on one machine and asked for %d", t.TrialKey, asked)
		}
		return
	}
	if asked := sw.policy.Resources.Machines; n != asked && !s.wasAssignedBeforeEdit(t.TrialKey) && sw.policy.UnreadableReason == "" {
		bad("I17: %s runs on %d machines and asked for %d", t.TrialKey, n, asked)
	}
	if t.Machines[0].Worker != t.Worker {
		bad("I17: %s is on worker %s, and its first machine is %s", t.TrialKey, t.Worker, t.Machines[0].Worker)
	}
	if !slices.ContainsFunc(t.Machines, func(m sweeps.Machine) bool { return m.Ended.IsZero() }) {
		bad("I17: %s has ended on all its machines, and runs", t.TrialKey)
	}
	for _, other := range s.sweeps {
		for _, u := range other.running {
			if u != t && len(u.Machines) > 0 && u.Machines[0].Port == t.Machines[0].Port {
				bad("I17: %s and %s meet on port %d", t.TrialKey, u.TrialKey, t.Machines[0].Port)
			}
		}
	}
}
