package dispatch

import "swath/sweeps"

// A worker may prepare forever: its setup hangs, or the data does not fit on its disk. So a trial that waits for this is recalled when a prepared
// worker is free. The worker's setup continues, and a partial copy resumes with its next trial.

// RestoreSuccessfulWorker records that a worker finished a trial of a restored sweep before the coordinator restarted.
func (s *State) RestoreSuccessfulWorker(id sweeps.SweepID, w sweeps.WorkerID) {
	if sw := s.sweeps[id]; sw != nil {
		sw.addSuccessfulWorker(w)
	}
}

// isPrepared reports whether the worker has finished a trial of the sweep, and has not had to prepare again since its last start.
func (sw *sweep) isPrepared(w *worker) bool {
	return sw.successfulWorkers[w.ID] && !sw.unpreparedWorkers[w.ID] && !w.isPreparing(sw.ID)
}

// hasFreePreparedWorker reports whether a prepared worker could start the trial now.
func (s *State) hasFreePreparedWorker(sw *sweep, t *sweeps.Trial) bool {
	if len(sw.successfulWorkers) == 0 {
		return false
	}
	r, candidates := sw.request, &sw.request.freeWorkers
	if sw.hasVaryingRequests() { // the trial's own request is not in the index
		r = &request{needs: sw.requestedResources(t), requires: r.requires, avoidedGPUs: r.avoidedGPUs, fits: map[*worker]workerFit{}}
		candidates = &sw.base.suitableWorkers
	}
	return candidates.firstMatch(func(w *worker) bool {
		if !sw.isPrepared(w) || w.exclusiveTrial != nil || !w.fitsNow(r) {
			return false
		}
		hasMemory := sw.hasEnoughMemoryOn(t, w) && (!t.Alone || len(w.running) == 0)
		return hasMemory && s.mayAssignTo(w, sw) && s.mayRestoreOn(sw, t, w)
	}) != nil
}

// recallPreparingTrials recalls the preparing trials that could start elsewhere, and those of drained and excluded workers. A sweep moves
// one trial at a time, so that one free slot does not interrupt the copies of all workers.
func (s *State) recallPreparingTrials() {
	if s.preparingCount == 0 {
		return
	}
	hasRecall := map[sweeps.SweepID]bool{}
	var workers []*worker
	for _, w := range s.sortedWorkers {
		switch {
		case !w.connected:
		case w.recalledPreparingTrial != nil:
			hasRecall[w.recalledPreparingTrial.Sweep] = true
		case len(w.preparingTrials) > 0:
			workers = append(workers, w)
		}
	}
	for _, w := range workers {
		var first *sweeps.Trial
		for t := range w.preparingTrials {
			sw := s.sweeps[t.Sweep]
			mustLeave := w.cordonReason != "" || sw.excludes(w)
			canMove := !hasRecall[sw.ID] && s.isDispatching(sw) && s.hasFreePreparedWorker(sw, t)
			if (mustLeave || canMove) && (first == nil || compareKeys(t.TrialKey, first.TrialKey) < 0) {
				first = t
			}
		}
		if first != nil {
			w.recalledPreparingTrial, hasRecall[first.Sweep] = first, true
			s.send(Recall{w.ID, latestAttemptRef(first)})
		}
	}
}

// wasReturned reports whether a worker gave back the trial's latest attempt without starting it.
func wasReturned(t *sweeps.Trial) bool {
	return t.Outcome.Class == sweeps.ClassPreempted && t.Started.IsZero()
}
