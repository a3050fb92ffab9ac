package dispatch

import (
	"slices"

	"swath/sweeps"
)

// A trial that needs longer than a scheduler's job lasts, and cannot resume, would start over in every job. It gets a second job, which
// may be longer or faster, and then fails. A job does not count if its launcher will request a longer one.

const timeLimitFix = "give the jobs more time, with the launcher's -- --time=LIMIT or else timeout in the sweep file, " +
	"or let the script resume from checkpoints; then rerun the failed trials"

// markWastedAllocation sets the cause of an attempt that has wasted a whole allocation.
// nextJobTime is the worker's [sweeps.LabelNextJobTime].
func (p *Policy) markWastedAllocation(t *sweeps.Trial, out sweeps.Outcome, nextJobTime string) sweeps.Outcome {
	if !out.Outlasted {
		return out
	}
	lastProgressAttempt := 0 // the last attempt that saved a checkpoint from which the script resumes
	ignoredCheckpoint := out.Resumption != nil && out.Resumption.Warnings.Has(sweeps.WarnRestarted)
	if len(t.Checkpoints) > 0 && !p.ResumeDisabled && !ignoredCheckpoint {
		lastProgressAttempt = t.Checkpoints[0].Attempt
	}
	out.Outlasted = false
	switch {
	case out.Class != sweeps.ClassPreempted, lastProgressAttempt == t.Attempt: // nothing was wasted
	case nextJobTime != "":
		// The text omits the job's length, because a sweep keeps only a few texts of a kind, and the launcher must find this one.
		out.Hint = sweeps.Hintf(sweeps.WarnTimeLimit, "it starts over, because its job reached the time limit; %s the original time; "+
			"hint: to choose the time yourself, use the launcher's -- --time=LIMIT", sweeps.LongerJobsNotice+nextJobTime)
		request := sweeps.NewWarning(out.Hint.Kind, out.Hint.Text)
		request.NextJobTime = nextJobTime
		out.AddWarnings(request)
	case wastedAllocationAfter(t, lastProgressAttempt):
		out.Cause = sweeps.CauseTooLong
		out.Message = out.Cause.Message() + out.Message
		out.Hint = sweeps.Hintf(sweeps.WarnRemark, "it cannot finish within the time limit of a job; hint: %s", timeLimitFix)
	default:
		out.Cause = sweeps.CauseJobLimit
		out.Hint = sweeps.Hintf(sweeps.WarnTimeLimit, "it starts over, because %s, %s; hint: %s", out.Message, out.Cause.Message(), timeLimitFix)
	}
	return out
}

// wastedAllocationAfter reports whether one of the trial's latest interrupted attempts has wasted an allocation that counts.
func wastedAllocationAfter(t *sweeps.Trial, attempt int) bool {
	for _, a := range slices.Backward(t.Past) {
		interrupted := a.Outcome.Class == sweeps.ClassPreempted || a.Outcome.Class == sweeps.ClassLost
		wasRerun := a.Outcome.Has(sweeps.CauseTooLong) // after it had failed above
		if a.Attempt <= attempt || !interrupted || wasRerun {
			break
		}
		if a.Outcome.Has(sweeps.CauseJobLimit) {
			return true
		}
	}
	return false
}
