package dispatch

import (
	"slices"

	"swath/sweeps"
)

// Nobody has asked for the retry of a crash, so it must not hide the error, or cost what the crashed attempt has produced.

// earlierCrashOf returns the outcome for which a trial is retried, once another attempt has begun.
func earlierCrashOf(t *sweeps.Trial) sweeps.Outcome {
	for _, p := range slices.Backward(t.Past) {
		if isCrash(p.Outcome) {
			return p.Outcome
		}
	}
	return t.Outcome // the record has only the latest attempts
}

// judgeRetry returns the outcome and the metrics that count for the attempt which a trial has just ended.
func (sw *sweep) judgeRetry(t *sweeps.Trial, out sweeps.Outcome, metrics map[string]sweeps.Summary) (sweeps.Outcome, map[string]sweeps.Summary) {
	if !sw.isRetriedCrash(t) {
		return out, metrics
	}
	earlier := earlierCrashOf(t)
	hasOtherError := out.Class.UsesRetry() && !out.OK() && sw.errorKindOf(out) != sw.errorKindOf(earlier)
	switch {
	case out.OK() && resumedWithoutProgress(t, metrics): // the script may have skipped the step that fails
		out.Class, out.ExitCode = earlier.Class, earlier.ExitCode
		out.Message = earlier.Message + " (its retry resumed from a checkpoint, and reported nothing new)"
	case hasOtherError && !sw.Outage.IsActive() && !earlier.IsTransient():
		out.Message = earlier.Message + " (its retry failed with: " + out.Describe() + ")"
	}
	if len(metrics) == 0 && !out.Class.FinishesTrial() {
		metrics = t.Metrics
	}
	return out, metrics
}

// resumedWithoutProgress reports whether the latest attempt began with an earlier one's checkpoint, and added no value to its metrics.
func resumedWithoutProgress(t *sweeps.Trial, metrics map[string]sweeps.Summary) bool {
	for name, m := range metrics {
		if m.Count > t.Metrics[name].Count {
			return false
		}
	}
	isResumePoint := func(c sweeps.Checkpoint) bool { return !c.Failed && c.Attempt > 0 && c.Attempt < t.Attempt }
	return len(t.Metrics) > 0 && slices.ContainsFunc(t.Checkpoints, isResumePoint)
}

// stateAfterCancel returns the state of a trial that gets no further attempt. If that was the retry of a crash, it restores the error.
func (sw *sweep) stateAfterCancel(t *sweeps.Trial) sweeps.TrialState {
	if !sw.isRetriedCrash(t) {
		return sweeps.TrialCancelled
	}
	if !isCrash(t.Outcome) {
		t.Outcome = earlierCrashOf(t)
		t.Outcome.Message += " (its retry was cancelled)"
	}
	t.Silent = false
	sw.forgetCrash(t.Index)
	return sweeps.TrialFailed
}
