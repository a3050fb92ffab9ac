package dispatch

import (
	"slices"

	"swath/sweeps"
)

const overtrainedMessage = "trained longer than a plain run, because it got its checkpoint and then trained for the full length"

// discardOvertrainedResult takes the result of a trial that has just finished out of the ranking, as a user's discard does. Unless it is
// beaten, the trial runs again from the beginning, but only once, because the repeat may be interrupted too.
func (s *State) discardOvertrainedResult(sw *sweep, t *sweeps.Trial, isBeaten bool) {
	wasRepeated := slices.ContainsFunc(t.Past, func(a sweeps.PastAttempt) bool { return a.Outcome.Message == overtrainedMessage })
	mayRun := sw.State != sweeps.SweepCancelling && !sw.startsNoNewTrials()
	t.Outcome.Message, t.Metrics = overtrainedMessage, nil
	warning := sweeps.Warning{
		Kind:    sweeps.WarnOvertrained,
		Problem: "is not ranked: it " + overtrainedMessage,
		Fix:     "make the script continue counting from the step of its checkpoint",
	}
	s.withdrawWarning(sw, t, sweeps.WarnOvertrained)
	if !isBeaten && !wasRepeated && mayRun {
		s.requeueForRerun(sw, t, false)
		t.Trained = 0
		warning.Problem = "got another attempt without a checkpoint: it had " + overtrainedMessage
	} else {
		s.setTrialState(sw, t, sweeps.TrialCancelled)
		removeFromBestCheckpoints(sw.Sweep, t.Index)
		s.withdrawWarning(sw, t, sweeps.WarnDiscontinuous)
		if !isBeaten { // the winner may be another one for that
			warning.Kind = sweeps.WarnDiscontinuous
		}
	}
	s.warn(sw, t, warning)
}
