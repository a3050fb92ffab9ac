package dispatch

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"swath/sweeps"
)

// A script may be broken from the start, or a disk may go away after hours. All further trials would fail too. So a sweep is paused if
// trial after trial fails with the same error, and no parameter explains it. If the error may pass, the sweep waits first (outage.go).

const (
	// maxRepeatedFailures is how many failures in a row a sweep remembers.
	maxRepeatedFailures = 100
	// programErrorFactor is how many times as often a script's own error must come, unless the sweep began with it.
	programErrorFactor = 3
)

// repeatedFailures are the latest trials of a sweep that failed in a row with the same error.
type repeatedFailures struct {
	key            string // equal for the same error
	isSystemError  bool
	trials         []*sweeps.Trial
	lastGoodParams sweeps.Params // of the last trial that finished; nil if none is known
	// onlyWorker has failed all trials before the pause, without a metric. hasTriedOtherWorker says that another one has ended such a pause.
	onlyWorker          sweeps.WorkerID
	hasTriedOtherWorker bool
}

func (r *repeatedFailures) remove(t *sweeps.Trial) {
	r.trials = slices.DeleteFunc(r.trials, func(other *sweeps.Trial) bool { return other.Index == t.Index })
}

// countEnd adds a trial that has ended to the failures in a row, or ends that series.
func (sw *sweep) countEnd(t *sweeps.Trial) {
	r := &sw.failures
	if t.State == sweeps.TrialFinished {
		*r = repeatedFailures{lastGoodParams: t.Params}
		sw.recordValidValues(t)
	}
	if t.State != sweeps.TrialFailed {
		r.trials = nil
		return
	}
	systemError, message := sweeps.SystemError(t.Outcome.Message), t.Outcome.Describe()
	if sw.retriesCrashes() {
		// In a grid, other numbers are often other invalid values, with valid ones still to come. And many configurations may diverge.
		ignoresNumbers := len(sw.policy.GridSizes) == 0 && t.Outcome.Class != sweeps.ClassDiverged
		if kind := sw.errorKindOf(t.Outcome); kind == transientKind {
			systemError = kind
		} else if t.Outcome.Has(sweeps.CauseRecurring) {
			systemError, message = "", kind
		} else if ignoresNumbers {
			message = kind
		}
	}
	if key := cmp.Or(systemError, message); key != r.key {
		r.key, r.isSystemError, r.trials = key, systemError != "", nil
	}
	r.remove(t) // a rerun may fail again
	r.trials = append(r.trials[max(0, len(r.trials)+1-maxRepeatedFailures):], t)
}

// pauseIfFailing counts a trial that has ended. It pauses the sweep at max_failures, or if one error repeats.
func (s *State) pauseIfFailing(now time.Time, sw *sweep, t *sweeps.Trial) {
	sw.allowExtraPromotions(t)
	if t.State == sweeps.TrialPending {
		return
	}
	s.recordEndForRetries(sw, t)
	sw.countEnd(t)
	hasFailed := t.State == sweeps.TrialFailed
	reachedMaxFailures := sw.policy.MaxFailures > 0 && sw.Counts.Failed-sw.failedAtResume >= sw.policy.MaxFailures
	switch {
	case t.State == sweeps.TrialFinished && sw.PausedForFailures: // invalid configurations and broken workers fail soonest
		s.endProvisionalPause(sw)
	case hasFailed && reachedMaxFailures && sw.MayStartTrials():
		s.pause(now, sw, fmt.Sprintf("%d trials have failed, and max_failures is %d. The last error: %s", sw.Counts.Failed, sw.policy.MaxFailures, t.Outcome.Message))
	case hasFailed && s.isErrorRepeating(sw):
		if !s.waitForOutage(now, sw, false) && !sw.needsUnlikeTry() {
			s.pauseForError(now, sw, t.Outcome.Message)
		}
	case hasFailed && sw.Outage.IsActive() && len(t.Metrics) == 0: // an outage may change its error
		s.waitForOutage(now, sw, false)
	}
}

// hasOnlyFailed reports whether all trials since the sweep's start or resumption have failed with the same error, and none has ever finished.
func (sw *sweep) hasOnlyFailed() bool {
	return sw.countFinishedWithoutReuse() == 0 && sw.Counts.Failed-sw.failedAtResume <= int64(len(sw.failures.trials))
}

// isErrorRepeating reports whether enough trials of a running sweep have failed in a row to expect that the others would fail too.
func (s *State) isErrorRepeating(sw *sweep) bool {
	threshold := s.cfg.FailFast
	if !sw.hasOnlyFailed() && !sw.failures.isSystemError {
		threshold *= programErrorFactor
	}
	hasEnoughFailures := threshold > 0 && len(sw.failures.trials) >= threshold
	return hasEnoughFailures && sw.State == sweeps.SweepRunning && !sw.parameterExplains(sw.failures.trials)
}

// pauseForError pauses a sweep whose trials keep failing, or ends it if it has no others.
func (s *State) pauseForError(now time.Time, sw *sweep, message string) {
	for _, t := range sw.waiting.all() {
		if sw.isRetriedCrash(t) {
			s.cancelPendingTrial(now, sw, t)
		}
	}
	r, hasResults := &sw.failures, sw.countFinishedWithoutReuse() > 0
	reason := fmt.Sprintf("its last %d trials all failed with the same error", len(r.trials))
	switch {
	case sw.Outage.IsActive():
		reason = fmt.Sprintf("no trial finished while it waited for %s after repeated crashes", now.Sub(sw.Outage.Since).Round(time.Second))
	case sw.hasOnlyFailed():
		reason = fmt.Sprintf("its first %d trials all failed with the same error", len(r.trials))
	case hasResults:
		reason += ", after others had finished"
	}
	s.pause(now, sw, reason+": "+message)
	sw.PausedForFailures = !hasResults && sw.State == sweeps.SweepPaused // it may have ended instead

	r.onlyWorker = ""
	clearsFirstWorker := func(t *sweeps.Trial) bool { return t.Worker != r.trials[0].Worker || len(t.Metrics) > 0 }
	if len(r.trials) > 0 && !slices.ContainsFunc(r.trials, clearsFirstWorker) {
		r.onlyWorker = r.trials[0].Worker
	}
	r.trials = nil
}

// resumeOnAnotherWorker ends a pause for failures that all happened on one worker, when another one is free. It does so once.
func (s *State) resumeOnAnotherWorker(sw *sweep) {
	r := &sw.failures
	if !sw.PausedForFailures || r.onlyWorker == "" || r.hasTriedOtherWorker {
		return
	}
	if sw.request.freeWorkers.firstMatch(func(w *worker) bool { return w.ID != r.onlyWorker && !s.avoidsWorker(sw, w) }) != nil {
		r.hasTriedOtherWorker = true
		s.endProvisionalPause(sw)
	}
}
