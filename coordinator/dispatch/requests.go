package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// The trials of a sweep may differ in their requests: the sweep file computes them from the parameters, or a retry needs a whole GPU.
// Such a sweep offers only its next trial: the first pending one that is due, or else the one at the cursor. That trial's request is the
// sweep's request, so placement, reservations, fair share and quotas treat the sweep like any other. Nothing overtakes the trial, so a
// large one cannot starve. Only a trial that fits no worker is skipped (deferredtrials.go), or a retry that waits for a straggler (stragglers.go).
//
// Requests are not stored. They are computed again from the parameters after a restart or an edit.

// requests has what the trials of a sweep ask of a worker.
type requests struct {
	request *request // of the next trial
	base    *request // of [Policy.Resources]
	// recentRequests are the sweep's other requests in the index, the latest first. Adding one to the index visits every worker.
	recentRequests []*request
	// byTrial has the requests of the running trials that differ from base, by index. They are not in the index, because a continuous
	// search space has as many requests as trials.
	byTrial       map[int64]*request
	occupiedSlots int // slots that the running trials count for
	// If requests vary, the next trial is nextTrial, which is pending, or the sweep's head, or not known.
	nextTrial  *sweeps.Trial
	headIsNext bool
	smallest   sweeps.Resources // of the requests that fit a worker so far
}

// maxRecentRequests bounds a sweep's requests in the index, because each is updated whenever a worker changes.
const maxRecentRequests = 6

// hasVaryingRequests reports whether the sweep's trials may differ in their requests.
func (sw *sweep) hasVaryingRequests() bool {
	return sw.policy.ResourcesOf != nil || len(sw.waiting.wholeGPU) > 0
}

// nextIndex returns the index of the next trial, if requests vary and that trial is known.
func (sw *sweep) nextIndex() (index int64, known bool) {
	if sw.nextTrial != nil {
		return sw.nextTrial.Index, true
	}
	return sw.Next, sw.headIsNext
}

// declaredResources returns what the sweep file requests for some parameters. With an error, it returns [Policy.Resources].
func (p *Policy) declaredResources(params sweeps.Params) (sweeps.Resources, error) {
	if p.ResourcesOf == nil {
		return p.Resources, nil
	}
	needs, err := p.ResourcesOf(params)
	if err != nil {
		return p.Resources, err
	}
	return needs, nil
}

// requestedResources returns what a trial takes of its worker.
func (sw *sweep) requestedResources(t *sweeps.Trial) sweeps.Resources {
	needs, _ := sw.policy.declaredResources(t.Params) // updateNextRequest fails the trial
	if sw.waiting.wholeGPU[t.Index] && needs.WantsGPU() {
		needs.GPUs = max(needs.GPUs, 1)
	}
	return needs
}

// requestOf returns the request of a running trial.
func (rs *requests) requestOf(t *sweeps.Trial) *request {
	if r := rs.byTrial[t.Index]; r != nil {
		return r
	}
	return rs.base
}

// addRequest records the request of a trial that goes to a worker, and removeRequest forgets it.
func (sw *sweep) addRequest(t *sweeps.Trial) {
	needs := sw.requestedResources(t)
	sw.occupiedSlots += slotCost(needs)
	if needs != sw.base.needs {
		sw.byTrial[t.Index] = &request{needs: needs, priority: sw.policy.Priority}
	}
}

func (sw *sweep) removeRequest(t *sweeps.Trial) {
	sw.occupiedSlots -= slotCost(sw.requestOf(t).needs)
	delete(sw.byTrial, t.Index)
}

// newRequests returns the requests of a sweep without running trials. The caller then calls [State.updateAvoidedGPUs].
func (s *State) newRequests(p Policy) requests {
	base := s.index.acquire(p, nil, s.sortedWorkers)
	return requests{request: base, base: base, byTrial: map[int64]*request{}}
}

// releaseRequests takes a sweep's requests out of the index.
func (s *State) releaseRequests(r requests) {
	s.index.release(r.base)
	for _, other := range r.recentRequests {
		s.index.release(other)
	}
}

// indexedRequest returns the index's request for a trial of the sweep.
func (s *State) indexedRequest(sw *sweep, needs sweeps.Resources) *request {
	if needs == sw.base.needs && len(sw.avoidedGPUs) == 0 {
		return sw.base
	}
	i := slices.IndexFunc(sw.recentRequests, func(r *request) bool { return r.needs == needs && slices.Equal(r.avoidedGPUs, sw.avoidedGPUs) })
	if i < 0 {
		p := sw.policy
		p.Resources = needs
		i = len(sw.recentRequests)
		sw.recentRequests = append(sw.recentRequests, s.index.acquire(p, sw.avoidedGPUs, s.sortedWorkers))
	}

	// Move the request to the front, and evict the oldest one that is not in use.
	r := sw.recentRequests[i]
	sw.recentRequests = slices.Insert(slices.Delete(sw.recentRequests, i, i+1), 0, r)
	if len(sw.recentRequests) > maxRecentRequests {
		oldest := maxRecentRequests
		if sw.recentRequests[oldest] == sw.request {
			oldest--
		}
		s.index.release(sw.recentRequests[oldest])
		sw.recentRequests = slices.Delete(sw.recentRequests, oldest, oldest+1)
	}
	return r
}

// smallestRequest returns the request that stands for a trial that is not known yet.
func (s *State) smallestRequest(sw *sweep) *request {
	if !sw.smallest.IsZero() {
		if r := s.indexedRequest(sw, sw.smallest); r.suitableWorkers.Len() > 0 {
			return r
		}
	}
	return s.indexedRequest(sw, sw.policy.Resources)
}

// updateNextRequest makes the request of the sweep's next trial the sweep's request.
func (s *State) updateNextRequest(now time.Time, sw *sweep) {
	sw.nextTrial, sw.headIsNext = nil, false
	if !sw.hasVaryingRequests() || !s.findNextTrial(now, sw) {
		sw.request = s.smallestRequest(sw)
	}
	s.updateSetAsideSummary(sw)
}

// findNextTrial reports whether a sweep whose requests vary has a next trial. It skips the trials that cannot run.
func (s *State) findNextTrial(now time.Time, sw *sweep) bool {
	for s.isDispatching(sw) && !sw.isAtMaxConcurrent() {
		t := sw.waiting.firstDue(now)
		if t == nil && len(sw.waiting.setAsideQueue) < maxSetAside {
			s.advanceCursor(now, sw)
			t = sw.waiting.firstDue(now) // as in hasReadyTrial
		}
		if t != nil && s.waitsForStragglers(now, sw, t) {
			s.postponeRetry(now, sw, t)
			continue
		}
		isHead := t == nil
		if isHead {
			if sw.head == nil || len(sw.waiting.setAsideQueue) >= maxSetAside {
				return false
			}
			t = sw.trialAtCursor()
		}
		needs, err := sw.policy.declaredResources(t.Params)
		if err == nil {
			s.updateLargestRequest(sw, needs)
		}
		if err == nil && s.mayBlockLaterTrials(sw, t) {
			sw.headIsNext = isHead
			if !isHead {
				sw.nextTrial = t
			}
			sw.request = s.indexedRequest(sw, sw.requestedResources(t))
			sw.unfitInARow = 0
			sw.updateSmallestRequest(needs)
			return true
		}
		if isHead {
			t = s.makeHeadPending(sw)
		}
		s.setAsideOrFail(now, sw, t, err)
	}
	return false
}

func (s *State) updateLargestRequest(sw *sweep, needs sweeps.Resources) {
	if largest := needs.Max(sw.LargestRequest); sw.policy.ResourcesOf != nil && largest != sw.LargestRequest {
		sw.LargestRequest = largest
		s.markDirty(sw)
	}
}

func (sw *sweep) updateSmallestRequest(needs sweeps.Resources) {
	if !sw.smallest.IsZero() {
		needs = needs.Min(sw.smallest)
	}
	sw.smallest = needs
}

// makeHeadPending makes the trial at the cursor a pending trial with a record.
func (s *State) makeHeadPending(sw *sweep) *sweeps.Trial {
	t := sw.takeTrialAtCursor()
	s.setTrialState(sw, t, sweeps.TrialPending)
	sw.waiting.push(t)
	return t
}

// recomputeRequests computes a sweep's requests again after its policy has changed.
func (s *State) recomputeRequests(sw *sweep) {
	old := sw.requests
	sw.requests = s.newRequests(sw.policy)
	s.updateAvoidedGPUs(sw)
	for _, t := range sw.running {
		sw.addRequest(t)
	}
	for _, w := range s.sortedWorkers {
		for _, q := range slices.Clone(w.queue) {
			if q.trial.Sweep == sw.ID && q.request != sw.requestOf(q.trial) {
				w.dequeue(q.trial)
				w.enqueue(q.trial, sw.requestOf(q.trial))
			}
		}
		for _, key := range sortedKeys(w.running) {
			if key.Sweep != sw.ID {
				continue
			}
			t := w.running[key]
			before, after := old.requestOf(t), sw.requestOf(t)
			w.addRequestCount(before, -1)
			w.addRequestCount(after, 1)
			if !w.isQueued(t) {
				w.used = w.used.Sub(before.needs).Add(after.needs)
			}
		}
		s.index.update(w)
	}
	s.releaseRequests(old)
}
