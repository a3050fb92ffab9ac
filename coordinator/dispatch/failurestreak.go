package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// workerHealth has how a sweep's trials ended on its workers. It serves to tell a broken worker from trials that fail on
// their own.
type workerHealth struct {
	streaks             map[*worker]*failureStreak // of the workers whose latest trial failed
	suspects            []*worker                  // workers whose streak is long enough to blame them
	successCount        int64                      // trials that finished
	sporadicFailures    int64                      // failures on workers that finished another trial afterwards
	lastSuccessAssigned time.Time                  // the latest time at which a trial was assigned that finished

	successfulWorkers map[sweeps.WorkerID]bool // the workers on which a trial finished
	ownErrors         map[string]bool          // errors on those workers, which are therefore the trials' own; at most maxStreakTrials

	unpreparedWorkers     map[sweeps.WorkerID]bool      // they gave back a preparing trial, and have started none since
	repeatedStartFailures map[*worker]*sweeps.Trial     // a trial of the worker's streak that twice failed to start
	probations            map[sweeps.WorkerID]probation // of the workers that are excluded for failed starts
	// startDependsOnTrial says that a trial could not start on any worker that starts others, as when it names a dataset that nobody has.
	startDependsOnTrial bool
}

// failureStreak is a worker's failures in a row, of different trials of one sweep.
type failureStreak struct {
	startedAt        time.Time
	successesAtStart int64 // workerHealth.successCount when the streak began
	length           int64
	// mayBeTrialFault says that the trials' parameters may explain some of the failures as well. In a
	// grid, trials that take too long or too much memory follow each other.
	mayBeTrialFault bool
	trials          []*sweeps.Trial // the last of them, at most maxStreakTrials
	lastError       string          // how the last one failed
	hasStarted      bool            // the script of at least one has started
	// suspect says that the worker is among workerHealth.suspects.
	suspect bool
}

// maxStreakTrials is how many trials of a streak are remembered, to take their failures back if the
// worker is to blame. Without a bound a streak could grow for ever: it does not end if
// nothing finishes anywhere.
const maxStreakTrials = 100

// recordSuccess records a trial that finished.
func (r *workerHealth) recordSuccess(w *worker, t *sweeps.Trial) {
	if r.successfulWorkers == nil {
		r.successfulWorkers, r.ownErrors = map[sweeps.WorkerID]bool{}, map[string]bool{}
	}
	r.successfulWorkers[w.ID] = true
	delete(r.unpreparedWorkers, w.ID) // the start of a short trial is not reported
	if st := r.streaks[w]; st != nil {
		r.sporadicFailures += st.length
		for _, failed := range st.trials {
			r.recordTrialError(failed)
		}
		r.clearStreak(w)
	}
	r.successCount++
	r.lastSuccessAssigned = maxTime(r.lastSuccessAssigned, t.Assigned)
}

// recordTrialError records the error of a trial that failed on a worker on which others finish.
func (r *workerHealth) recordTrialError(t *sweeps.Trial) {
	if len(r.ownErrors) < maxStreakTrials {
		r.ownErrors[t.Outcome.Message] = true
	}
}

// clearStreak forgets a worker's failures.
func (r *workerHealth) clearStreak(w *worker) {
	st := r.streaks[w]
	delete(r.streaks, w)
	delete(r.repeatedStartFailures, w)
	if st != nil && st.suspect {
		r.suspects = slices.DeleteFunc(r.suspects, func(other *worker) bool { return other == w })
	}
}

// isWorkerAtFault reports whether a streak is the worker's fault: it has at least n failures, other
// trials finished since it began, and it is too long for chance. Let p be the rate of
// failures on workers that also finish trials. Then n + 2n·p/(1-p) failures in a row are as
// improbable as n failures are if one trial in six fails, about 1 in 10,000.
//
// If a trial's parameters may explain some of the failures, another condition applies: a trial
// finished that was assigned after the streak began, and so comes later in a grid.
func (r *workerHealth) isWorkerAtFault(st *failureStreak, n int64) bool {
	if r.successCount <= st.successesAtStart {
		return false
	}
	minLength := n + 2*n*r.sporadicFailures/r.successCount
	return st.length >= minLength && (!st.mayBeTrialFault || r.lastSuccessAssigned.After(st.startedAt))
}

// mayBeAtFault reports whether the worker may be to blame for the end of an attempt. unsure says
// that the trial may be to blame just as well.
func (w *worker) mayBeAtFault(now time.Time, t *sweeps.Trial, charged bool) (isFault, unsure bool) {
	switch t.Outcome.Class {
	case sweeps.ClassExit, sweeps.ClassSignal, sweeps.ClassSpec:
		return true, false
	case sweeps.ClassTimeout:
		return true, true
	case sweeps.ClassOOM:
		return charged, true // if not charged, the trial ran beside others: the worker may only have too many slots
	case sweeps.ClassLost:
		// The worker could not even start the trial. If it fell silent, that is not known.
		return t.Started.IsZero() && w.leaseEnd.After(now), false
	}
	return false, false
}

// dropFromStreaks removes trials of the sweep from all streaks. They are rerun, so their earlier
// failures no longer count.
func (sw *sweep) dropFromStreaks(rerun map[int64]bool) {
	for _, st := range sw.gpus.streaks {
		st.trials = slices.DeleteFunc(st.trials, func(t *sweeps.Trial) bool { return rerun[t.Index] })
	}
	for _, st := range sw.streaks {
		before := len(st.trials)
		st.trials = slices.DeleteFunc(st.trials, func(t *sweeps.Trial) bool { return rerun[t.Index] })
		st.length -= int64(before - len(st.trials))
	}
}
