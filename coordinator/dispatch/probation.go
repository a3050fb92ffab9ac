package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// A worker may fail only for a while, as during an outage of a package index, and a suspended one may be healthy. So a worker that is suspended
// or excluded is on probation: now and then it gets one trial, as a try. It returns if the try finishes or, after failed starts, if it starts.
// A try that fails counts toward no limit of the trial.

// The delay doubles after each try. A long one leaves a repaired worker idle, and a short one delays a trial for each failed setup.
const minTryDelay, maxTryDelay = time.Minute, time.Hour

// probation is kept only in memory, so after a restart of the coordinator, a try is due at once.
type probation struct {
	delay        time.Duration
	since        time.Time     // when the delay began; zero if the try is due regardless
	trial        *sweeps.Trial // the current try, if there is one
	isSuspension bool          // the worker is suspended, not excluded
	hasProof     bool          // the exclusion is not one from a stored sweep, which may be for invalid configurations
	// failedAfterMetric says that the worker is excluded for trials that had reported a metric; see isConclusive.
	failedAfterMetric bool
}

// isOnProbation reports whether the worker gets tries.
func (sw *sweep) isOnProbation(w *worker) bool {
	i := sw.exclusionIndex(w)
	return sw.isSuspended(w) || (i >= 0 && !sw.Exclusions[i].NoFiles)
}

// isExcludedForStarts reports whether the worker is excluded only until it starts a trial.
func (sw *sweep) isExcludedForStarts(w *worker) bool {
	i := sw.exclusionIndex(w)
	return i >= 0 && sw.Exclusions[i].StartFailed
}

// hasWaitedForTry reports whether the delay of a worker on probation is over. A worker that has reconnected may have been repaired.
func (sw *sweep) hasWaitedForTry(now time.Time, w *worker) bool {
	p := sw.probations[w.ID]
	return sw.isOnProbation(w) && (w.sessionStart.After(p.since) || !now.Before(p.since.Add(p.delay)))
}

// isTryDue reports whether a worker on probation may get one trial.
func (s *State) isTryDue(now time.Time, sw *sweep, w *worker) bool {
	if !sw.hasWaitedForTry(now, w) || sw.request.needs.Machines > 1 || s.reservations.wholeWorker[w] || s.isRoomReserved(w, sw) {
		return false
	}
	for key := range w.running {
		if key.Sweep == sw.ID {
			return false
		}
	}
	return !s.hasFreeWorker(now, sw)
}

// hasFreeWorker reports whether a worker that is not on probation could start a waiting or queued trial. None then waits for a try, which may hang.
func (s *State) hasFreeWorker(now time.Time, sw *sweep) bool {
	return sw.request.freeWorkers.firstMatch(func(w *worker) bool {
		return s.mayAssignTo(w, sw) && (sw.base.queuedCount > 0 || s.hasNonExclusiveTrialFor(now, sw, w))
	}) != nil
}

// takeBackTries ends the tries of a worker that has exited before it could start them. Its idle timeout may end together with the first delay.
func (s *State) takeBackTries(now time.Time, w *worker) {
	for _, key := range sortedKeys(w.running) {
		if sw, t := s.sweeps[key.Sweep], w.running[key]; t != nil && sw.isTry(w, t) && t.Started.IsZero() {
			s.onReturned(now, AttemptReturned{w.ID, latestAttemptRef(t)})
		}
	}
}

func (sw *sweep) setProbation(w *worker, p probation) {
	if sw.probations == nil {
		sw.probations = map[sweeps.WorkerID]probation{}
	}
	sw.probations[w.ID] = p
}

// beginTry notes that a trial is a try, if the worker that gets it is on probation.
func (sw *sweep) beginTry(w *worker, t *sweeps.Trial) {
	if sw.isOnProbation(w) {
		p := sw.probations[w.ID]
		p.trial = t
		sw.setProbation(w, p)
	}
}

func (sw *sweep) isTry(w *worker, t *sweeps.Trial) bool { return sw.probations[w.ID].trial == t }

// endTry handles the end of an attempt on a worker on probation, and returns the outcome that counts for the trial.
func (s *State) endTry(now time.Time, sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome) sweeps.Outcome {
	hasStarted := out.OK() || (!t.Started.IsZero() && !w.isStartPresumed(t))
	if hasStarted && sw.isExcludedForStarts(w) { // the start of a short trial is not reported
		s.endProbation(sw, w)
	}
	if !sw.isTry(w, t) {
		return out
	}
	p := sw.probations[w.ID]
	p.delay, p.since, p.trial = min(max(minTryDelay, 2*p.delay), maxTryDelay), now, nil
	if p.isSuspension { // nothing is proven, and a block of invalid configurations may be long
		p.delay = min(p.delay, maxStall)
	}
	sw.setProbation(w, p)
	// A silent worker may have started the script, and may still return with it.
	couldNotStart := (out.Class == sweeps.ClassLost || out.Class == sweeps.ClassSpec) && t.Started.IsZero() && w.leaseEnd.After(now)
	if i := sw.exclusionIndex(w); couldNotStart && i >= 0 {
		sw.Exclusions = slices.Clone(sw.Exclusions)
		sw.Exclusions[i].Name, sw.Exclusions[i].Error = w.Name, out.Describe() // a later job on its node has its ID
		out.Class = sweeps.ClassPreempted
	}
	return out
}

// retryAfterTry handles a try that has not finished. If only workers on probation are left and the trial may be invalid, its free
// retries are limited, or the sweep would never end.
func (s *State) retryAfterTry(sw *sweep, w *worker, t *sweeps.Trial) {
	failedElsewhere := slices.ContainsFunc(t.Past, func(p sweeps.PastAttempt) bool { return p.Outcome.Class.UsesRetry() && p.WorkerName != w.Name })
	mayBeInvalid := failedElsewhere || !sw.probations[w.ID].hasProof
	switch {
	case !t.Outcome.Class.UsesRetry():
	case !mayBeInvalid, s.hasOtherWorker(sw, w):
		s.refundRetry(sw, w, t)
	default:
		s.refundRetryWithinLimit(sw, w, t)
	}
}

// prefersNewTrial reports whether the worker's next trial is a try that must finish. The pending trials may be the invalid ones.
func (sw *sweep) prefersNewTrial(w *worker) bool {
	isTry := sw.isGPUTryDue || (sw.isOnProbation(w) && !sw.isExcludedForStarts(w))
	awaitsResults := sw.policy.Searches && len(sw.running) > 0 // a search should not spend its budget on tries
	return isTry && !awaitsResults && !sw.hasVaryingRequests()
}

// endProbation lifts the exclusion of a worker whose try has succeeded.
func (s *State) endProbation(sw *sweep, w *worker) {
	if sw.isOnProbation(w) {
		s.liftExclusions(sw, func(x sweeps.Exclusion) bool { return x.Worker == w.ID })
		delete(sw.probations, w.ID)
		s.nothingToAssign, s.workersChanged = false, true
	}
}

// makeTriesDue follows an edit, which may have corrected the setup, or a file that it reads. The delays stay.
func (sw *sweep) makeTriesDue() {
	sw.forgetRepeatedStartFailures()
	for id, p := range sw.probations {
		p.since = time.Time{}
		sw.probations[id] = p
	}
}
