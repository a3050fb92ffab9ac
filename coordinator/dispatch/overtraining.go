package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// overtraining is what becomes of a finished trial that may have trained longer than a plain run.
type overtraining int

const (
	resultCounts overtraining = iota
	trainsAgain
	isBeaten     // and not ranked
	mightHaveWon // but it is not ranked, and cannot train again
)

// judgeOvertraining lets a trial train again only once, because the repeat may be interrupted too.
func (sw *sweep) judgeOvertraining(now time.Time, t *sweeps.Trial, out sweeps.Outcome) overtraining {
	wasRepeated := slices.ContainsFunc(t.Past, func(a sweeps.PastAttempt) bool { return a.Outcome.Has(sweeps.CauseOvertrained) })
	fitsTimeLimit := max(t.Duration(now), sw.longestTrial) < sw.timeLeft(now)
	mayRun := sw.State != sweeps.SweepCancelling && !sw.startsNoNewTrials() && fitsTimeLimit
	switch {
	case !out.Class.FinishesTrial(): // its retry has kept an earlier crash
		return resultCounts
	case out.NeedsPlainRun && !wasRepeated && mayRun:
		return trainsAgain
	case out.Overtrained && out.NeedsPlainRun:
		return mightHaveWon
	case out.Overtrained:
		return isBeaten
	}
	return resultCounts
}

// discardOvertrainedResult takes the result of a trial that has just finished out of the ranking, as a user's rerun or discard does.
func (s *State) discardOvertrainedResult(sw *sweep, t *sweeps.Trial, verdict overtraining) {
	t.Outcome.Cause, t.Outcome.Message = sweeps.CauseOvertrained, sweeps.CauseOvertrained.Message()
	t.SetUnranked(sweeps.UnrankedOvertrained)
	warning := sweeps.Warning{
		Kind:    sweeps.WarnOvertrained,
		Problem: "is not ranked, because it loaded its checkpoint, and then trained for the full length again",
		Fix:     "make the script load its checkpoint, and continue counting from its step",
	}
	s.withdrawWarning(sw, t, sweeps.WarnOvertrained)
	if verdict == trainsAgain {
		s.requeueForRerun(sw, t, false)
		t.Trained = 0
		warning.Problem = "got another attempt from the beginning, because it may have trained longer than a plain run after an interruption"
	} else {
		s.setTrialState(sw, t, sweeps.TrialCancelled)
		removeFromBestCheckpoints(sw.Sweep, t.Index)
		s.withdrawWarning(sw, t, sweeps.WarnDiscontinuous)
	}
	if verdict == mightHaveWon { // that affects the results
		warning.Kind = sweeps.WarnDiscontinuous
	}
	s.warn(sw, t, warning)
}
