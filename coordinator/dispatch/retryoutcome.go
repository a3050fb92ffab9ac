package dispatch

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// Nobody has asked for the retry of a crash, so it must not hide the error, or cost what the crashed attempt has produced.

// earlierCrashOf returns the attempt for which a trial is retried, once another one has begun.
func earlierCrashOf(t *sweeps.Trial) sweeps.PastAttempt {
	for _, p := range slices.Backward(t.Past) {
		if p.Outcome.MayPass() {
			return p
		}
	}
	return sweeps.PastAttempt{Attempt: t.Attempt, Outcome: t.Outcome} // the record has only the latest attempts
}

// describeRetriedCrash names the crashed attempt, because its log is no longer the trial's latest.
func describeRetriedCrash(crash sweeps.PastAttempt, endOfRetry string) string {
	return fmt.Sprintf("%s (in attempt %d; its retry %s)", crash.Outcome.Message, crash.Attempt, endOfRetry)
}

// judgeRetry returns the outcome and the metrics that count for the attempt which a trial has just ended.
func (sw *sweep) judgeRetry(t *sweeps.Trial, out sweeps.Outcome, metrics map[string]sweeps.Summary) (sweeps.Outcome, map[string]sweeps.Summary) {
	if !sw.isRetriedCrash(t) {
		return out, metrics
	}
	earlier := earlierCrashOf(t)
	hasOtherError := out.Class.UsesRetry() && !out.OK() && sw.errorKindOf(out) != sw.errorKindOf(earlier.Outcome)
	switch {
	case earlier.Outcome.IsTransient(): // it says nothing about the trial
	case out.OK() && resumedWithoutProgress(t, out, metrics): // the script may have skipped the step that fails
		out.Class, out.ExitCode = earlier.Outcome.Class, earlier.Outcome.ExitCode
		out.Message = describeRetriedCrash(earlier, "resumed from a checkpoint, and reported nothing new")
	case hasOtherError && !sw.Outage.IsActive():
		out.Message = describeRetriedCrash(earlier, "failed with: "+out.Describe())
	}
	if len(metrics) == 0 && !out.Class.FinishesTrial() {
		metrics = t.Metrics
	}
	return out, metrics
}

// resumedWithoutProgress reports whether the latest attempt began with an earlier one's checkpoint, and added neither a value nor a checkpoint.
func resumedWithoutProgress(t *sweeps.Trial, out sweeps.Outcome, metrics map[string]sweeps.Summary) bool {
	hasSaved := len(t.Checkpoints) > 0 && t.Checkpoints[0].Attempt == t.Attempt
	startedOver := out.Resumption != nil && out.Resumption.Warnings.Has(sweeps.WarnRestarted)
	if hasSaved || startedOver {
		return false
	}
	for name, m := range metrics {
		mayBeMeasured := sweeps.IsMeasurable(name) && m.Count == 1 // every successful attempt gets that value
		if m.Count > t.Metrics[name].Count && !mayBeMeasured {
			return false
		}
	}
	isResumePoint := func(c sweeps.Checkpoint) bool { return !c.Failed && c.Attempt > 0 && c.Attempt < t.Attempt }
	return len(t.Metrics) > 0 && slices.ContainsFunc(t.Checkpoints, isResumePoint)
}

// preserveCrashedFiles has the files of a crashed attempt copied before its retry begins on a worker. If the retry starts over, it returns
// that attempt, whose files the worker must set aside too; otherwise 0.
func (s *State) preserveCrashedFiles(sw *sweep, w *worker, t *sweeps.Trial) (replacedAttempt int) {
	if !sw.isRetriedCrash(t) || !t.Outcome.MayPass() {
		return 0
	}
	isFromOutage := sw.Outage.IsActive() || sw.errorKindOf(t.Outcome) == transientKind
	if isFromOutage && len(t.Metrics) == 0 { // it has trained nothing, and many tries may follow
		return 0
	}
	resumes := !sw.policy.ResumeDisabled && t.ResumePoint() >= 0
	s.send(PreserveFiles{Worker: w.ID, Trial: new(*t), Resumes: resumes})
	if resumes {
		return 0
	}
	return t.Attempt
}

// stateAfterCancel returns the state of a trial that gets no further attempt. If that was the retry of a crash, it restores the error.
func (sw *sweep) stateAfterCancel(t *sweeps.Trial) sweeps.TrialState {
	if !sw.isRetriedCrash(t) {
		return sweeps.TrialCancelled
	}
	if !t.Outcome.MayPass() {
		earlier := earlierCrashOf(t)
		t.Outcome = earlier.Outcome
		t.Outcome.Message = describeRetriedCrash(earlier, "was cancelled")
	}
	t.Silent = false
	sw.forgetCrash(t.Index)
	return sweeps.TrialFailed
}
