package sweeps

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// ModelReview is what becomes of a sweep whose trials share a model.
type ModelReview struct {
	Shared       Outputs // see [ModelWatch.Shared]
	AddedOutputs Outputs
	Resumes      bool    // see [Sweep.ResumesAddedOutputs]
	Obstacle     string  // why AddedOutputs lacks a shared model; empty if it has all
	Repeated     []int64 // the trials that train again
	// Spoiled are the results that came from another trial's model, and cannot be repeated. It begins with those of earlier reviews.
	Spoiled   []AttemptRef
	Questions []ModelQuestion
}

// ObjectiveCurves is what a review needs to know of the objective.
type ObjectiveCurves struct {
	Name      string
	FirstStep func(AttemptRef) (step int64, hasValues bool)
}

// ReviewModels decides about the trials of a sweep. It is a function of the stored records, so it can be repeated after a crash.
func ReviewModels(sw *Sweep, trials []*Trial, objective ObjectiveCurves) ModelReview {
	w := new(sw.ModelWatch)
	r := modelReviewer{w, slices.DeleteFunc(slices.Clone(trials), (*Trial).IsReused), objective}
	w.AddShared(sw.AddedOutputs)
	review := ModelReview{Questions: r.judgeTakeovers(), Spoiled: slices.Clip(w.Spoiled)}
	review.Shared, review.AddedOutputs = w.Shared, w.Shared
	if w.Obstacle != ObstacleUsersModel { // that one ends with its question
		review.Obstacle = w.Obstacle
	}
	review.Resumes = slices.ContainsFunc(w.Reports, func(report ModelReport) bool { return report.UsesCheckpoints })
	obstacle, affectsAdded := r.findObstacle()
	if slices.ContainsFunc(review.Questions, func(q ModelQuestion) bool { return w.Shared.Covers(q.Path) && !sw.AddedOutputs.Covers(q.Path) }) {
		obstacle = cmp.Or(obstacle, ObstacleUsersModel)
	}
	switch {
	case affectsAdded:
		review.AddedOutputs, review.Obstacle = nil, obstacle
	case obstacle != "" || review.Obstacle != "":
		review.AddedOutputs, review.Obstacle = sw.AddedOutputs, cmp.Or(review.Obstacle, obstacle)
	}

	var firstSpoiled time.Time
	for _, t := range r.trials {
		if t.Run == nil || !t.State.Terminal() || slices.Contains(w.Spoiled, t.LatestAttempt()) {
			continue
		}
		models := r.foreignModelsOf(t)
		failedInView := t.State == TrialFailed && w.wasPrivateAt(t.Assigned) && len(review.AddedOutputs) == 0
		staysShared := slices.ContainsFunc(models, func(entry string) bool { return !slices.Contains(review.AddedOutputs, entry) })
		canRepeat := sw.State != SweepCancelling && (failedInView || !staysShared)
		switch {
		case canRepeat && (failedInView || (len(models) > 0 && t.State != TrialCancelled)):
			review.Repeated = append(review.Repeated, t.Index)
			if t.State == TrialFinished && (firstSpoiled.IsZero() || t.Started.Before(firstSpoiled)) {
				firstSpoiled = t.Started
			}
		case !canRepeat && len(models) > 0 && (t.IsDiscarded() || (t.State == TrialFinished && len(t.Metrics) > 0)):
			review.Spoiled = append(review.Spoiled, t.LatestAttempt())
		}
	}
	for _, t := range r.trials { // a trial that has trained on looks better than it is
		wasPrunedBeside := !firstSpoiled.IsZero() && t.State == TrialFinished && t.Pruning.Stop != "" && t.Ended.After(firstSpoiled)
		if wasPrunedBeside && !slices.Contains(review.Repeated, t.Index) {
			review.Repeated = append(review.Repeated, t.Index)
		}
	}
	return review
}

// modelReviewer has the trials that ran for the sweep.
type modelReviewer struct {
	*ModelWatch // a copy
	trials      []*Trial
	objective   ObjectiveCurves
}

// trialOf returns the trial of a report; nil if it has no record.
func (r modelReviewer) trialOf(report ModelReport) *Trial {
	if i := slices.IndexFunc(r.trials, func(t *Trial) bool { return t.Index == report.Ref.Index }); i >= 0 {
		return r.trials[i]
	}
	return nil
}

// attemptOf returns the attempt of a report; its Run is nil if that is not known.
func (r modelReviewer) attemptOf(report ModelReport) PastAttempt {
	if t := r.trialOf(report); t != nil {
		for _, a := range t.AllAttempts() {
			if a.Attempt == report.Ref.Attempt {
				return a
			}
		}
	}
	return PastAttempt{}
}

// ranBesideWriter reports whether another trial, without the added outputs, has run in the directory of an attempt at the same time.
func (r modelReviewer) ranBesideWriter(trial int64, a PastAttempt, onNetworkDisk bool) bool {
	isBeside := func(b PastAttempt) bool {
		if a.Run == nil || b.Run == nil || b.Started.IsZero() || r.wasPrivateAt(b.Started) {
			return false
		}
		sharesDir := a.Run.Dir == b.Run.Dir && (a.Run.Host == b.Run.Host || onNetworkDisk)
		// The coordinator computes times from durations, so those of successive attempts may overlap by the delay of a message.
		tolerance := min(time.Second, a.Ended.Sub(a.Started)/4)
		return sharesDir && b.Started.Add(tolerance).Before(a.Ended) && (b.Ended.IsZero() || b.Ended.After(a.Started.Add(tolerance)))
	}
	return slices.ContainsFunc(r.trials, func(t *Trial) bool { return t.Index != trial && slices.ContainsFunc(t.AllAttempts(), isBeside) })
}

// foreignModelsOf returns the entries of Shared for the models that a trial has read when they may have been another trial's.
func (r modelReviewer) foreignModelsOf(t *Trial) Outputs {
	i := slices.IndexFunc(r.Reports, func(report ModelReport) bool { return report.Ref == t.LatestAttempt() })
	if i < 0 {
		return nil
	}
	report := r.Reports[i]
	if report.IsIncomplete && r.hasPredecessor(t) {
		return r.Shared
	}
	models := report.Loaded
	if slices.ContainsFunc(report.ReadBack, r.Shared.Covers) && r.ranBesideWriter(t.Index, r.attemptOf(report), report.OnNetworkDisk) {
		models = slices.Concat(models, report.ReadBack)
	}
	return slices.DeleteFunc(slices.Clone(r.Shared), func(entry string) bool { return !slices.ContainsFunc(models, Outputs{entry}.Covers) })
}

// hasPredecessor reports whether any other attempt was under way before a trial's last one ended, and so may have left it a model.
func (r modelReviewer) hasPredecessor(t *Trial) bool {
	beganBefore := func(a PastAttempt) bool { return a.Attempt > 0 && a.Started.Before(t.Ended) } // also if its start is not known
	return t.Attempt > 1 || slices.ContainsFunc(r.trials, func(other *Trial) bool {
		return other != t && slices.ContainsFunc(other.AllAttempts(), beganBefore)
	})
}

// findObstacle returns the evidence that outputs cannot make the shared models private; empty for none. affectsAdded says that it is about
// the entries that trials have already had, and not about further ones.
func (r modelReviewer) findObstacle() (obstacle string, affectsAdded bool) {
	for _, report := range r.Reports {
		isAboutShared := len(report.Shared) > 0 || slices.ContainsFunc(report.Takeovers, func(t Takeover) bool { return r.Shared.Covers(t.Path) })
		if report.Obstacle != ObstacleAbsolutePath && isAboutShared {
			obstacle = cmp.Or(obstacle, report.Obstacle)
		} else if report.Obstacle == ObstacleAbsolutePath && !r.ranBesideWriter(report.Ref.Index, r.attemptOf(report), report.OnNetworkDisk) { // who may have used the project's file
			return report.Obstacle, true
		}
	}
	var inView []PastAttempt
	earlierErrors := map[string]bool{}
	for _, t := range r.trials {
		for _, a := range t.AllAttempts() {
			if r.wasPrivateAt(a.Started) {
				inView = append(inView, a)
			} else if a.Outcome.Message != "" && a.Started.Before(r.Since) {
				earlierErrors[a.Outcome.Message] = true
			}
		}
	}
	slices.SortFunc(inView, func(a, b PastAttempt) int { return a.Started.Compare(b.Started) })
	hasCrashed := func(a PastAttempt) bool {
		return !a.Ended.IsZero() && a.Outcome.Class == ClassExit && !a.Outcome.LooksTransient() && !earlierErrors[a.Outcome.Message]
	}
	hasFinished := func(a PastAttempt) bool { return !a.Ended.IsZero() && a.Outcome.Class.FinishesTrial() }
	if len(inView) >= 2 && hasCrashed(inView[0]) && hasCrashed(inView[1]) && !slices.ContainsFunc(inView, hasFinished) {
		return fmt.Sprintf("the first trials with their own copy failed (%s)", inView[0].Outcome.Describe()), true
	}
	return obstacle, false
}
