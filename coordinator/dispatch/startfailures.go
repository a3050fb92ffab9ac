package dispatch

import (
	"fmt"
	"slices"
	"time"

	"swath/sweeps"
)

// A worker may be unable to start a sweep's trials, for example because the setup fails there. After one trial has failed to start twice,
// the sweep prefers its other workers. As soon as one of them has started a trial, the failing worker is excluded, on probation. If they all fail,
// so do the trials.

// startFailures are the trials that a worker could not start since it last finished one.
type startFailures struct {
	trials    []*sweeps.Trial
	repeated  *sweeps.Trial // one that it could not start twice; nil if there is none
	lastError string
}

// maxStartFailures is how many different trials a worker may fail to start, if they move to other workers instead of returning to it.
const maxStartFailures = 5

// hasRepeatedStartFailure reports whether one trial has failed to start twice on the worker.
func (sw *sweep) hasRepeatedStartFailure(w *worker) bool {
	return sw.startFailures[w] != nil && sw.startFailures[w].repeated != nil
}

func (sw *sweep) forgetRepeatedStartFailures() {
	for _, f := range sw.startFailures {
		f.repeated = nil
	}
}

// recordStartFailure handles an attempt that a connected worker could not start.
func (s *State) recordStartFailure(now time.Time, sw *sweep, w *worker, t *sweeps.Trial) {
	if w.blamed || sw.suspendsOrExcludes(w) {
		s.refundRetry(sw, w, t) // the trial was already on the worker
		return
	}
	f := sw.startFailures[w]
	if f == nil {
		f = &startFailures{}
		sw.startFailures[w] = f
	}
	failedElsewhere := slices.ContainsFunc(t.Past, func(p sweeps.PastAttempt) bool { return isStartFailure(p) && p.WorkerName != w.Name })
	switch {
	case sw.startDependsOnTrial:
	case failedElsewhere && sw.hasStartedOn(w) && !sw.couldStartElsewhere(t, w):
		sw.startDependsOnTrial = true
		s.liftExclusions(sw, func(x sweeps.Exclusion) bool { return x.StartFailed })
		sw.forgetRepeatedStartFailures()
	case slices.Contains(f.trials, t) && failedToStartOn(t, w):
		f.repeated = t
	}
	f.trials = appendTrials(f.trials, t)
	f.lastError = t.Outcome.Describe()
	s.excludeForStartFailures(now, sw)
}

// countsSetupAsCrash reports whether a setup has failed with a transient error, and no worker can start the trial. That is an outage, so the
// sweep treats it like a crash before any metric, and holds it against no worker.
func (s *State) countsSetupAsCrash(sw *sweep, t *sweeps.Trial, out sweeps.Outcome) bool {
	if !sw.retriesCrashes() || sweeps.FindTransientError(out.Message) == "" {
		return false
	}
	mayStart := func(w *worker) bool {
		if w.ID == t.Worker {
			return !sw.isSetupDown && t.Losses == 0 // its second attempt shows whether the worker is broken
		}
		triesSoon := !sw.isSetupDown && (w.fitsNow(sw.request) || w.runsTrialOf(sw)) // other sweeps may occupy a worker for days
		return s.mayStillStartTrials(sw, w) && (triesSoon || sw.hasStartedOn(w))
	}
	if sw.request.suitableWorkers.firstMatch(mayStart) != nil {
		return t.Losses+1 >= s.cfg.MaxLosses && !s.deservesAnotherWorker(s.now, sw, s.workers[t.Worker], t)
	}
	sw.isSetupDown = true
	clear(sw.startFailures)
	return true
}

// excludeForStartFailures excludes the workers that repeatedly fail to start trials, while others start theirs.
func (s *State) excludeForStartFailures(now time.Time, sw *sweep) {
	if len(sw.startFailures) == 0 {
		return
	}
	for _, w := range s.sortedWorkers {
		f := sw.startFailures[w]
		if f == nil {
			continue
		}
		hasProof := len(f.trials) >= maxStartFailures && slices.ContainsFunc(f.trials, func(t *sweeps.Trial) bool { return t.State == sweeps.TrialFinished })
		if !hasProof && (f.repeated == nil || !sw.couldStartElsewhere(f.repeated, w)) {
			continue
		}
		s.excludeWorker(now, sw, w, sweeps.Exclusion{Failures: int64(len(f.trials)), Error: f.lastError, StartFailed: true})
		for _, t := range f.trials {
			s.refundRetry(sw, w, t)
		}
		if hasProof {
			s.drainIfSeveralUsersBlame(sw, w, f.lastError)
		}
		s.nothingToAssign = false
	}
}

// couldStartElsewhere reports whether another worker has started trials of the sweep, and has not failed to start this one.
func (sw *sweep) couldStartElsewhere(t *sweeps.Trial, w *worker) bool {
	return sw.request.suitableWorkers.firstMatch(func(other *worker) bool {
		isAvailable := other != w && !sw.suspendsOrExcludes(other)
		return isAvailable && sw.hasStartedOn(other) && !failedToStartOn(t, other)
	}) != nil
}

// hasStartedOn reports whether the worker runs or has finished a trial of the sweep.
func (sw *sweep) hasStartedOn(w *worker) bool {
	for _, t := range w.running {
		if t.Sweep == sw.ID && !t.Started.IsZero() && !w.isStartPresumed(t) {
			return true
		}
	}
	return sw.successfulWorkers[w.ID]
}

// avoidsAfterStartFailures reports whether the worker gets no trials until another one has tried to start some.
func (s *State) avoidsAfterStartFailures(sw *sweep, w *worker) bool {
	return sw.hasRepeatedStartFailure(w) &&
		sw.request.suitableWorkers.firstMatch(func(other *worker) bool { return s.mayStillStartTrials(sw, other) }) != nil
}

func (sw *sweep) describeStartFailure(w *worker) string {
	return fmt.Sprintf("worker %s gets no trials of %s until another worker has tried to start one, or you resume the sweep: %s",
		w.Name, sw.Name, sw.startFailures[w].lastError)
}

func (s *State) mayStillStartTrials(sw *sweep, w *worker) bool {
	return !sw.hasRepeatedStartFailure(w) && (!s.isUnfit(sw, w) || w.holdsGPUWhilePreparing(sw, nil))
}

// deservesAnotherWorker reports whether a trial that w could not start must not fail yet, because another worker holds or has finished
// other trials. Otherwise, a few broken workers would use up its attempts.
func (s *State) deservesAnotherWorker(now time.Time, sw *sweep, w *worker, t *sweeps.Trial) bool {
	tracksStartFailures := s.cfg.SuspendAfter > 0 && len(t.Machines) == 0 && !sw.startDependsOnTrial
	if !tracksStartFailures || !lostBeforeStart(t) || !w.leaseEnd.After(now) {
		return false
	}
	hasTrial := map[sweeps.WorkerID]bool{}
	for _, other := range sw.running {
		hasTrial[other.Worker] = true
	}
	return sw.request.suitableWorkers.firstMatch(func(other *worker) bool {
		isUntried := other != w && !failedToStartOn(t, other)
		return isUntried && s.mayStillStartTrials(sw, other) && (sw.successfulWorkers[other.ID] || hasTrial[other.ID])
	}) != nil
}

// mayRetryStartOn reports whether a trial may return to the worker that has just failed to start it. It does so once, rather than wait for a
// busy worker: the second attempt shows whether the worker is broken.
func (s *State) mayRetryStartOn(sw *sweep, w *worker, t *sweeps.Trial) bool {
	isFirstFailure := sw.startFailures[w] != nil && !failedToStartOn(t, w)
	return isFirstFailure && w.fitsNow(sw.request) &&
		sw.request.freeWorkers.firstMatch(func(other *worker) bool { return other != w && !s.avoidsWorker(sw, other) }) == nil
}

// failedToStartOn reports whether the worker could not start an attempt of the trial, other than the latest.
func failedToStartOn(t *sweeps.Trial, w *worker) bool {
	return slices.ContainsFunc(t.Past, func(p sweeps.PastAttempt) bool { return isStartFailure(p) && p.WorkerName == w.Name })
}

func isStartFailure(p sweeps.PastAttempt) bool {
	return p.Outcome.Class == sweeps.ClassLost && p.Started.IsZero()
}
