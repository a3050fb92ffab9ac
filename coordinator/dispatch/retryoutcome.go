package dispatch

import (
	"fmt"
	"slices"

	"swath/sweeps"
)

// A retry must not hide an error, or cost what the crashed attempt has produced. Many scripts skip the work for which they find a directory.

// earlierCrashOf returns the attempt for which a trial is retried, once another one has begun.
func earlierCrashOf(t *sweeps.Trial) sweeps.PastAttempt {
	if crashes := t.EarlierCrashes(); len(crashes) > 0 {
		return crashes[0]
	}
	return sweeps.PastAttempt{Attempt: t.Attempt, Outcome: t.Outcome} // the record has only the latest attempts
}

// nameRetriedCrash gives an outcome the error of the crash that was retried, with that attempt's number, because its log is no longer the
// trial's latest.
func nameRetriedCrash(out *sweeps.Outcome, crash sweeps.PastAttempt, endOfRetry string) {
	out.Message, out.NamesRetry = crash.Outcome.Message, true
	if !crash.Outcome.NamesRetry {
		out.Message += fmt.Sprintf(" (in attempt %d; its retry %s)", crash.Attempt, endOfRetry)
	}
	if crash.Outcome.Has(sweeps.CauseRecurring) && out.Class == sweeps.ClassExit {
		out.Cause = sweeps.CauseRecurring
	}
}

// judgeRetry returns the outcome and the metrics that count for the attempt which a trial has just ended.
func (sw *sweep) judgeRetry(t *sweeps.Trial, out sweeps.Outcome, metrics map[string]sweeps.Summary) (sweeps.Outcome, map[string]sweeps.Summary) {
	earlier := earlierCrashOf(t)
	keepCrash := func(endOfRetry string) {
		out.Class, out.ExitCode, out.Hint = earlier.Outcome.Class, earlier.Outcome.ExitCode, earlier.Outcome.Hint
		out.Cause, out.OutputUnsent = earlier.Outcome.Cause, earlier.Outcome.OutputUnsent
		nameRetriedCrash(&out, earlier, endOfRetry)
	}
	hasOtherError := out.Class.UsesRetry() && !out.OK() && sw.errorKindOf(out) != sw.errorKindOf(earlier.Outcome)
	isAutomatic := (t.Charged > 0 || sw.isRetriedCrash(t)) && earlier.Attempt == t.Attempt-1
	failedAtOnce := len(metrics) == 0 && len(t.Metrics) > 0
	switch {
	case out.OK() && earlier.Attempt < t.Attempt && sw.lacksResult(t, metrics):
		keepCrash("reported no result")
		metrics = t.Metrics
	case isAutomatic && hasOtherError && failedAtOnce: // the script may refuse to overwrite its directory
		nameRetriedCrash(&out, earlier, "failed with: "+out.Describe())
	case !sw.isRetriedCrash(t): // the user has asked for this attempt, so its outcome counts
		return out, metrics
	case out.Class == sweeps.ClassStopped && sw.lacksResult(t, metrics):
		out.Class = sweeps.ClassCancelled // which restores the error
	case earlier.Outcome.LooksTransient(): // it says nothing about the trial
	case out.OK() && resumedWithoutProgress(t, out, metrics): // the script may have skipped the step that fails
		keepCrash("resumed from a checkpoint, and reported nothing new")
	case hasOtherError && !sw.Outage.IsActive():
		nameRetriedCrash(&out, earlier, "failed with: "+out.Describe())
	}
	if len(metrics) == 0 && !out.Class.FinishesTrial() {
		metrics = t.Metrics
	}
	return out, metrics
}

// lacksResult reports whether a retry has reported no value of the objective, although the script is known to report it. If the script
// does not report the objective, the other metrics of the crashed attempt stand for it.
func (sw *sweep) lacksResult(t *sweeps.Trial, metrics map[string]sweeps.Summary) bool {
	objective := sw.policy.Objective
	if objective == "" || sweeps.IsMeasurable(objective) {
		return hasScriptMetrics(t.Metrics) && !hasScriptMetrics(metrics)
	}
	isKnown := t.Metrics[objective].Count > 0 || sw.MetricSource.Metric == objective
	return isKnown && metrics[objective].Count == 0
}

func hasScriptMetrics(metrics map[string]sweeps.Summary) bool {
	for name := range metrics {
		if !sweeps.IsMeasurable(name) {
			return true
		}
	}
	return false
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
		nameRetriedCrash(&t.Outcome, earlier, "was cancelled")
	}
	t.Silent = false
	sw.forgetCrash(t.Index)
	return sweeps.TrialFailed
}
