package dispatch

import (
	"fmt"
	"time"

	"swath/sweeps"
)

// health has how a sweep's trials ended on its workers and GPUs. It serves to tell a broken place from trials that fail on their own.
type health struct {
	workers, gpus     placeHealth
	successfulWorkers map[sweeps.WorkerID]bool // the workers on which a trial has finished
	workingGPUs       map[sweeps.Device]bool   // the same for GPUs
	freeRetries       map[int64]int            // by the index of the trial
	lastGPUAttemptEnd time.Time
	isGPUTryDue       bool // see [State.endGPUStall]
	hasRetested       bool // see [State.retestLongStreaks]

	unpreparedWorkers map[sweeps.WorkerID]bool // they gave back a preparing trial, and have started none since
	startFailures     map[*worker]*startFailures
	probations        map[sweeps.WorkerID]probation // of the workers that are suspended or excluded
	// startDependsOnTrial says that a trial could not start on any worker that starts others, as when it names a dataset that nobody has.
	startDependsOnTrial bool
	isSetupDown         bool // the setup has failed transiently on all workers, and no trial has finished since
}

func newHealth() health {
	return health{
		workers:           placeHealth{ownErrors: map[string]int{}},
		gpus:              placeHealth{ownErrors: map[string]int{}},
		successfulWorkers: map[sweeps.WorkerID]bool{},
		workingGPUs:       map[sweeps.Device]bool{},
		freeRetries:       map[int64]int{},
		startFailures:     map[*worker]*startFailures{},
	}
}

// streakOfWorker matches the streak of the whole worker, and none of its GPUs.
func streakOfWorker(w *worker) func(*streak) bool {
	return func(st *streak) bool { return st.worker == w && st.gpu == nil }
}

// dropUntestedStreaks drops the streaks of a worker that leaves, except those with a current experiment or a proof. A cluster job that is
// suspended soon exits for lack of trials, and the next job on its node has its ID.
func (s *State) dropUntestedStreaks(w *worker) {
	for _, sw := range s.sweepOrder {
		delete(sw.startFailures, w)
		s.dropStreaks(sw, func(st *streak) bool {
			hasEvidence := st.gpu == nil && (st.suspended || st.proofs > 0)
			return st.worker == w && !hasEvidence
		})
	}
}

// adoptStreaks gives a worker the streaks that were kept under its ID.
func (s *State) adoptStreaks(w *worker) {
	for _, sw := range s.sweepOrder {
		if st := sw.workers.findStreak(func(st *streak) bool { return st.worker.ID == w.ID }); st != nil {
			st.worker = w
		}
	}
}

func (sw *sweep) ensureWorkerStreak(w *worker) *streak {
	st := sw.workers.findStreak(streakOfWorker(w))
	if st == nil {
		st = &streak{worker: w, hasWorked: sw.successfulWorkers[w.ID]}
		sw.workers.streaks = append(sw.workers.streaks, st)
	}
	return st
}

// recordWorkerSuccess handles a trial that has finished on the worker, which thereby returns from an exclusion, and usually from a suspension.
func (s *State) recordWorkerSuccess(now time.Time, sw *sweep, w *worker, t *sweeps.Trial) {
	s.storePreparedWorker(sw, w)
	sw.successfulWorkers[w.ID] = true
	delete(sw.unpreparedWorkers, w.ID) // the start of a short trial is not reported
	delete(sw.startFailures, w)
	sw.isSetupDown = false
	w.blamingUser = ""
	s.recordSuccess(now, sw, &sw.workers, t, streakOfWorker(w))
	if !sw.isSuspended(w) && isConclusive(t, sw.probations[w.ID].failedAfterMetric) {
		s.endProbation(sw, w)
	}
	s.excludeForStartFailures(now, sw)
}

func (sw *sweep) isSuspended(w *worker) bool { return sw.probations[w.ID].isSuspension }

// hasOtherWorker reports whether a worker other than w may run the sweep's trials, now or after others have ended.
func (s *State) hasOtherWorker(sw *sweep, w *worker) bool {
	return sw.request.suitableWorkers.firstMatch(func(other *worker) bool { return other != w && !s.isUnfit(sw, other) }) != nil
}

func (sw *sweep) describeSuspension(w *worker) string {
	return fmt.Sprintf("worker %s is suspended for sweep %s until the trials that failed there have run on another worker; the last error: %s",
		w.Name, sw.Name, sw.workers.findStreak(streakOfWorker(w)).lastError)
}
