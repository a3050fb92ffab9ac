package dispatch

import (
	"fmt"
	"strings"
	"time"

	"swath/sweeps"
)

// failFast tracks whether all ended trials of a sweep failed with the same message. The cause is then probably a wrong path or a
// missing package, which would make the remaining trials fail as well.
type failFast struct {
	trials   map[int64]bool // that have failed; one that was moved to another GPU may fail again
	message  string
	ruledOut bool // a trial did not fail, or failed with a different message
	workers  map[sweeps.WorkerID]bool
}

// pauseIfFailing updates the failure counters after a trial ends. It pauses the sweep at max_failures, during an outage (see
// pauseIfOutage), or if the first trials all failed with the same error on every worker that runs the sweep.
func (s *State) pauseIfFailing(now time.Time, sw *sweep, t *sweeps.Trial) {
	sw.allowExtraPromotions(t)
	ff := &sw.failFast
	if limit := sw.policy.MaxFailures; limit > 0 && t.State == sweeps.TrialFailed && sw.MayStartTrials() && sw.Counts.Failed-sw.failedAtResume >= limit {
		s.pause(now, sw, fmt.Sprintf("%d trials have failed, and max_failures is %d. The last error: %s", sw.Counts.Failed, limit, t.Outcome.Message))
		return
	}
	if s.cfg.FailFast == 0 {
		return
	}
	s.pauseIfOutage(now, sw, t)
	if ff.ruledOut {
		return
	}
	if t.State != sweeps.TrialPending {
		message := string(t.Outcome.Class) + ": " + t.Outcome.Message
		if t.State != sweeps.TrialFailed || sw.countFinishedWithoutReuse() > 0 || (len(ff.trials) > 0 && ff.message != message) {
			*ff = failFast{ruledOut: true}
			return
		}
		if ff.workers == nil {
			ff.workers, ff.trials = map[sweeps.WorkerID]bool{}, map[int64]bool{}
		}
		ff.trials[t.Index] = true
		ff.message = message
		for _, m := range machinesOf(t) {
			ff.workers[m.Worker] = true
		}
	}
	if len(ff.trials) < s.cfg.FailFast || sw.State != sweeps.SweepRunning {
		return
	}
	for _, other := range sw.running {
		if !ff.workers[other.Worker] || sw.failsOnSomeGPUs(s.workers[other.Worker]) {
			return // it may be the fault of these workers or GPUs: a trial on another one may do better
		}
	}
	_, what, _ := strings.Cut(ff.message, ": ")
	s.pause(now, sw, fmt.Sprintf("its first %d trials all failed with the same error: %s", len(ff.trials), what))
}

// suspectsWorker reports whether the sweep's first trials all failed with the same error, including on this worker. A trial on another
// worker will show whether the sweep or the worker is at fault. Until then, a broken worker must not fail the whole sweep.
func (s *State) suspectsWorker(sw *sweep, w *worker) bool {
	return s.cfg.FailFast > 0 && len(sw.failFast.trials) >= s.cfg.FailFast && sw.failFast.workers[w.ID]
}
