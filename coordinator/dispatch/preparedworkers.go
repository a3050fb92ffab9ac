package dispatch

import (
	"slices"

	"swath/sweeps"
)

// A worker may prepare forever: its setup hangs, or the data does not fit on its disk. So a trial that waits for this is recalled when a prepared
// worker is free. The worker's setup continues, and a partial copy resumes with its next trial.

// maxStoredWorkers bounds [sweeps.Sweep.PreparedWorkers], because the sweep's record is written with every commit.
const maxStoredWorkers = 8

// storePreparedWorker remembers across restarts and reruns that a worker has finished a trial.
func (s *State) storePreparedWorker(sw *sweep, w *worker) {
	if !sw.successfulWorkers[w.ID] && !slices.Contains(sw.PreparedWorkers, w.ID) {
		kept := sw.PreparedWorkers[max(0, len(sw.PreparedWorkers)+1-maxStoredWorkers):]
		sw.PreparedWorkers = append(slices.Clip(kept), w.ID)
		s.markDirty(sw)
	}
}

// isPrepared reports whether the worker has finished a trial of the sweep, and does not have to prepare again, as after an edit.
func (sw *sweep) isPrepared(w *worker) bool {
	hasFinishedTrial := sw.successfulWorkers[w.ID] || slices.Contains(sw.PreparedWorkers, w.ID)
	return hasFinishedTrial && !sw.unpreparedWorkers[w.ID] && !w.isPreparing(sw.ID)
}

// hasFreePreparedWorker reports whether a prepared worker could start the trial now.
func (s *State) hasFreePreparedWorker(sw *sweep, t *sweeps.Trial) bool {
	return len(sw.PreparedWorkers) > 0 && s.hasFreeWorkerFor(sw, t, sw.isPrepared)
}

// hasFreeWorkerFor reports whether one of some workers could start the trial now.
func (s *State) hasFreeWorkerFor(sw *sweep, t *sweeps.Trial, which func(*worker) bool) bool {
	r, candidates := sw.request, &sw.request.freeWorkers
	if sw.hasVaryingRequests() { // the trial's own request is not in the index
		r = &request{needs: sw.requestedResources(t), requires: r.requires, avoidedGPUs: r.avoidedGPUs, fits: map[*worker]workerFit{}}
		candidates = &sw.base.suitableWorkers
	}
	return candidates.firstMatch(func(w *worker) bool {
		if !which(w) || w.exclusiveTrial != nil || !w.fitsNow(r) {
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
			mustLeave := w.cordonReason != "" || w.unschedulableReason != "" || (sw.suspendsOrExcludes(w) && !sw.isTry(w, t))
			hasBetterWorker := s.hasFreePreparedWorker(sw, t) || (sw.isTry(w, t) && s.hasFreeWorkerFor(sw, t, (*worker).acceptsTrials))
			canMove := !hasRecall[sw.ID] && s.isDispatching(sw) && hasBetterWorker
			if (mustLeave || canMove) && (first == nil || compareKeys(t.TrialKey, first.TrialKey) < 0) {
				first = t
			}
		}
		if first != nil {
			w.recalledPreparingTrial, hasRecall[first.Sweep] = first, true
			sw := s.sweeps[first.Sweep]
			if sw.unpreparedWorkers == nil {
				sw.unpreparedWorkers = map[sweeps.WorkerID]bool{}
			}
			sw.unpreparedWorkers[w.ID] = true
			s.send(Recall{w.ID, latestAttemptRef(first)})
		}
	}
}
