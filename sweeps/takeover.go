package sweeps

import (
	"slices"
	"time"
)

// This file is the rule for models. What follows from a [Takeover] depends on who has saved the model:
//
//   - nothing, if it was this trial, and its epochs continue;
//   - the model counts as shared, if it was any other attempt;
//   - the user is asked, if it was no attempt of the sweep.

// judgeTakeovers adds the models of other attempts to Shared, and returns the questions.
func (r modelReviewer) judgeTakeovers() (questions []ModelQuestion) {
	for _, report := range r.Reports {
		t, attempt := r.trialOf(report), r.attemptOf(report)
		if t == nil || t.StartedOverSince(report.Ref.Attempt) {
			continue
		}
		for _, takeover := range report.Takeovers {
			saved := attempt.Started.Add(-takeover.Age)
			isUsers := takeover.PredatesSweep || !slices.ContainsFunc(r.trials, func(other *Trial) bool { return len(attemptsAt(other, saved)) > 0 })
			switch {
			case !r.isConfirmed(takeover, isUsers):
			case isUsers:
				questions = append(questions, ModelQuestion{report.Ref, takeover, report.Obstacle == ObstacleFunction})
			case !r.Shared.Covers(takeover.Path) && !r.continuesOwnModel(t, report, saved):
				r.AddShared(Outputs{takeover.Entry})
			}
		}
	}
	return questions
}

// attemptsAt returns the attempts of a trial that may have been running at a time.
func attemptsAt(t *Trial, at time.Time) []PastAttempt {
	const tolerance = 2 * time.Second // the coordinator computes the times from durations
	return slices.DeleteFunc(t.AllAttempts(), func(a PastAttempt) bool {
		hasEnded := a.Ended.After(a.Started) && at.After(a.Ended.Add(tolerance))
		return a.Started.IsZero() || at.Before(a.Started.Add(-tolerance)) || hasEnded
	})
}

// isConfirmed reports whether the other attempts support the weaker kinds of evidence.
func (r modelReviewer) isConfirmed(takeover Takeover, isUsers bool) bool {
	if takeover.IsSkip { // a score is also missing if swath cannot read any, or if the configuration diverges
		hasScore := func(t *Trial) bool {
			return t.Metrics[r.objective.Name].Count > 0 || (r.objective.Name == "" && len(t.Metrics) > 0)
		}
		return !slices.Contains(r.Inputs, takeover.Path) && (takeover.WasSearched || slices.ContainsFunc(r.trials, hasScore))
	}
	if !takeover.IsPickle || !isUsers {
		return true
	}
	isLaterUse := func(other Takeover) bool { return other.Path == takeover.Path && !other.PredatesSweep }
	return slices.ContainsFunc(r.Reports, func(report ModelReport) bool { return slices.ContainsFunc(report.Takeovers, isLaterUse) })
}

// continuesOwnModel reports whether an attempt has resumed the training of an interrupted attempt of its trial, which saved the model at a time.
func (r modelReviewer) continuesOwnModel(t *Trial, report ModelReport, saved time.Time) bool {
	wasInterrupted := func(a PastAttempt) bool {
		return a.Attempt < report.Ref.Attempt && a.Attempt > t.FreshAfter && !a.Outcome.Class.FinishesTrial()
	}
	beganEarlier := func(a PastAttempt) bool {
		if !wasInterrupted(a) {
			return false
		}
		step, has := r.objective.FirstStep(AttemptRef{t.TrialKey, a.Attempt})
		return has && step < report.FirstStep
	}
	return slices.ContainsFunc(attemptsAt(t, saved), wasInterrupted) && slices.ContainsFunc(t.Past, beganEarlier) && !r.hasTrainedLongest(t)
}

// hasTrainedLongest reports whether a trial has passed the last step of all plain runs, as if it had counted its remaining epochs from the beginning.
func (r modelReviewer) hasTrainedLongest(t *Trial) (isLongest bool) {
	for _, other := range r.trials {
		if curve := other.Metrics[r.objective.Name]; other.Attempt == 1 && other.Completion(r.objective.Name) == CompletionFull && curve.Count > 0 {
			if curve.LastStep >= t.Metrics[r.objective.Name].LastStep {
				return false
			}
			isLongest = true
		}
	}
	return isLongest
}
