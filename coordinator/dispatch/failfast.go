package dispatch

import (
	"fmt"
	"slices"
	"time"

	"swath/sweeps"
)

// maxRepeatedFailures is how many failures in a row a sweep remembers.
const maxRepeatedFailures = 100

// repeatedFailures are the latest trials of a sweep that failed in a row with the same error.
type repeatedFailures struct {
	message string
	trials  []*sweeps.Trial
}

func (r *repeatedFailures) add(t *sweeps.Trial, message string) {
	if message != r.message {
		*r = repeatedFailures{message: message}
	}
	r.remove(t) // a rerun may fail again
	r.trials = append(r.trials[max(0, len(r.trials)+1-maxRepeatedFailures):], t)
}

func (r *repeatedFailures) remove(t *sweeps.Trial) {
	r.trials = slices.DeleteFunc(r.trials, func(other *sweeps.Trial) bool { return other.Index == t.Index })
}

// failFast tracks whether all ended trials of a sweep failed with the same message. The cause is then probably a wrong path or a
// missing package, which would make the remaining trials fail as well.
type failFast struct {
	repeatedFailures
	ruledOut bool // a trial did not fail, or failed with a different message
}

// forgetFailure stops counting a trial's failure toward an automatic pause. It is for a trial that gets a free retry, because the
// failure may say nothing about the script.
func (sw *sweep) forgetFailure(t *sweeps.Trial) {
	sw.failFast.remove(t)
	sw.outage.remove(t)
}

// pauseIfFailing updates the failure counters after a trial ends. It pauses the sweep at max_failures, during an outage (see
// pauseIfOutage), or if the first trials all failed with the same error.
func (s *State) pauseIfFailing(now time.Time, sw *sweep, t *sweeps.Trial) {
	sw.allowExtraPromotions(t)
	if limit := sw.policy.MaxFailures; limit > 0 && t.State == sweeps.TrialFailed && sw.MayStartTrials() && sw.Counts.Failed-sw.failedAtResume >= limit {
		s.pause(now, sw, fmt.Sprintf("%d trials have failed, and max_failures is %d. The last error: %s", sw.Counts.Failed, limit, t.Outcome.Message))
		return
	}
	if s.cfg.FailFast > 0 && t.State != sweeps.TrialPending {
		s.pauseIfOutage(now, sw, t)
		s.pauseIfFirstTrialsFail(now, sw, t)
	}
}

// pauseIfFirstTrialsFail counts a trial that has ended, and pauses the sweep if enough have failed, all with the same error.
// Invalid configurations and broken workers fail soonest, so a trial that was still running can end the pause.
func (s *State) pauseIfFirstTrialsFail(now time.Time, sw *sweep, t *sweeps.Trial) {
	if sw.PausedForFailures && t.State == sweeps.TrialFinished {
		s.endProvisionalPause(sw)
	}
	ff := &sw.failFast
	if ff.ruledOut {
		return
	}
	message := string(t.Outcome.Class) + ": " + t.Outcome.Message
	isOtherError := len(ff.trials) > 0 && ff.message != message
	if t.State != sweeps.TrialFailed || sw.countFinishedWithoutReuse() > 0 || isOtherError {
		*ff = failFast{ruledOut: true}
		return
	}
	ff.add(t, message)
	if len(ff.trials) < s.cfg.FailFast || sw.State != sweeps.SweepRunning || sw.mayHaveInvalidValues(ff.trials) {
		return
	}
	s.pause(now, sw, fmt.Sprintf("its first %d trials all failed with the same error: %s", len(ff.trials), t.Outcome.Message))
	sw.PausedForFailures = sw.State == sweeps.SweepPaused // it may have ended instead
}
