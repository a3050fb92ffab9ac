package sweeps

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Trials without outputs may overwrite and load each other's model. Workers watch the first attempts, and the dispatcher records their reports.
// Once a model is known to be shared, the coordinator reviews the trials (ReviewModels): it adds the model to outputs, and trains those
// trials again that have read another one's. If outputs cannot help, they are not ranked, and the sweep pauses.

// ModelWatch is the part of a sweep's record about shared models. Only the coordinator knows it. Its slices are immutable.
type ModelWatch struct {
	Reports []ModelReport `json:"reports,omitempty"`
	Shared  Outputs       `json:"shared,omitempty"` // the entries of all reports
	// IsDue says that an attempt has ended since the last review. Until the next one, no trial starts, and the sweep does not end.
	IsDue bool `json:"due,omitempty"`
	// Attempts have had [Sweep.AddedOutputs] if they were assigned from Since on, and before Until. Edits counts the changes of that list.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	Edits int       `json:"edits,omitempty"`
	// Obstacle and Spoiled are those of the last review. An attempt stays in Spoiled if a user restores its result, so no review discards it again.
	Obstacle string       `json:"obstacle,omitempty"`
	Spoiled  []AttemptRef `json:"unranked,omitempty"`
}

// HasCrashedWithAddedOutputs reports whether that is the obstacle. Workers report all others.
func (w *ModelWatch) HasCrashedWithAddedOutputs() bool {
	return w.Obstacle != "" && !slices.ContainsFunc(w.Reports, func(r ModelReport) bool { return r.Obstacle == w.Obstacle })
}

// ModelReport is the [ModelUse] of an attempt.
type ModelReport struct {
	Ref AttemptRef `json:"ref"`
	ModelUse
}

// maxModelReports bounds a sweep's record. Each new worker reports its first attempts, and later reports would only repeat the earlier ones.
const maxModelReports = 200

// RecordModelUse records the end of a trial's attempt, and reports whether the record has changed. A review may then be due.
func (s *Sweep) RecordModelUse(t *Trial, out Outcome) (changed bool) {
	w, use := &s.ModelWatch, out.ModelUse
	isPrivate := w.wasPrivateAt(t.Assigned)
	if use != nil {
		known := len(w.Shared)
		w.Shared = slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.Shared, use.Shared))))
		changed = len(w.Shared) > known || (len(w.Reports) < maxModelReports && (!isPrivate || use.hasReads() || use.Obstacle != ""))
	}
	if changed {
		w.Reports = append(slices.Clip(w.Reports), ModelReport{t.LatestAttempt(), *use})
	}
	mayHaveRead := !isPrivate && slices.ContainsFunc(w.Reports, ModelReport.hasReads)
	mayFailInView := isPrivate && out.Class == ClassExit && s.Failed < SampledTrials
	if len(w.Shared) > 0 && (changed || mayHaveRead || mayFailInView) {
		w.IsDue, changed = true, true
	}
	return changed
}

// SetAddedOutputs replaces the entries that swath has added to outputs.
func (s *Sweep) SetAddedOutputs(entries Outputs, resumes bool, now time.Time) {
	s.AddedOutputs, s.ResumesAddedOutputs = entries, resumes
	s.ModelWatch.Edits++
	if len(entries) == 0 {
		s.ModelWatch.Until = now
	} else if s.ModelWatch.Since.IsZero() {
		s.ModelWatch.Since = now
	}
}

// Revision counts the edits of a sweep's file and of its added outputs. Each may change its spec and its task.
func (s *Sweep) Revision() int { return len(s.Versions) + s.ModelWatch.Edits }

// wasPrivateAt reports whether an attempt that was assigned at some time has had the added outputs.
func (w *ModelWatch) wasPrivateAt(assigned time.Time) bool {
	return !w.Since.IsZero() && !assigned.Before(w.Since) && (w.Until.IsZero() || assigned.Before(w.Until))
}

// ModelReview is what becomes of a sweep whose trials share a model.
type ModelReview struct {
	AddedOutputs Outputs
	Resumes      bool    // see [Sweep.ResumesAddedOutputs]
	Obstacle     string  // why AddedOutputs lacks a shared model; empty if it has all
	Repeated     []int64 // the trials that train again
	// Spoiled are the results that came from another trial's model, and cannot be repeated. It begins with those of earlier reviews.
	Spoiled []AttemptRef
}

// ReviewModels decides about the trials of a sweep. It is a function of the stored records, so it can be repeated after a crash.
func ReviewModels(sw *Sweep, trials []*Trial) ModelReview {
	w := &sw.ModelWatch
	r := modelReviewer{w, slices.DeleteFunc(slices.Clone(trials), func(t *Trial) bool { return t.Run == nil || t.IsReused() })}
	review := ModelReview{AddedOutputs: w.Shared, Obstacle: w.Obstacle, Spoiled: slices.Clip(w.Spoiled)}
	review.Resumes = slices.ContainsFunc(w.Reports, func(report ModelReport) bool { return report.UsesCheckpoints })
	obstacle, affectsAdded := r.findObstacle()
	switch {
	case affectsAdded:
		review.AddedOutputs, review.Obstacle = nil, obstacle
	case obstacle != "" || review.Obstacle != "":
		review.AddedOutputs, review.Obstacle = sw.AddedOutputs, cmp.Or(review.Obstacle, obstacle)
	}

	var firstSpoiled time.Time
	for _, t := range r.trials {
		if !t.State.Terminal() || slices.Contains(w.Spoiled, t.LatestAttempt()) {
			continue
		}
		models := r.foreignModelsOf(t, review.AddedOutputs)
		failedInView := t.State == TrialFailed && w.wasPrivateAt(t.Assigned) && len(review.AddedOutputs) == 0
		staysShared := slices.ContainsFunc(models, func(model string) bool { return !review.AddedOutputs.Covers(model) })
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

// modelReviewer has the trials whose latest attempt has started.
type modelReviewer struct {
	*ModelWatch
	trials []*Trial
}

// attemptOf returns the attempt of a report; its Run is nil if that is not known.
func (r modelReviewer) attemptOf(report ModelReport) PastAttempt {
	if i := slices.IndexFunc(r.trials, func(t *Trial) bool { return t.Index == report.Ref.Index }); i >= 0 {
		for _, a := range r.trials[i].AllAttempts() {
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

// foreignModelsOf returns the shared models that a trial has read when they may have been another trial's. If its attempt was not
// watched, it has read what the watched attempts of the same code have.
func (r modelReviewer) foreignModelsOf(t *Trial, private Outputs) (models []string) {
	reports := r.Reports
	own := slices.IndexFunc(reports, func(report ModelReport) bool { return report.Ref == t.LatestAttempt() })
	if own >= 0 {
		reports = reports[own : own+1]
	} else if r.wasPrivateAt(t.Assigned) && len(private) > 0 {
		return nil
	}
	var readBack []string
	onNetworkDisk := false
	for _, report := range reports {
		if run := r.attemptOf(report).Run; own >= 0 || run == nil || run.Code == t.Run.Code {
			models, readBack = append(models, report.Loaded...), append(readBack, report.ReadBack...)
			onNetworkDisk = onNetworkDisk || report.OnNetworkDisk
		}
	}
	if attempts := t.AllAttempts(); slices.ContainsFunc(readBack, r.Shared.Covers) && r.ranBesideWriter(t.Index, attempts[len(attempts)-1], onNetworkDisk) {
		models = append(models, readBack...)
	}
	return slices.DeleteFunc(models, func(model string) bool { return !r.Shared.Covers(model) })
}

// findObstacle returns the evidence that outputs cannot make the shared models private; empty for none. affectsAdded says that it is about
// the entries that trials have already had, and not about further ones.
func (r modelReviewer) findObstacle() (obstacle string, affectsAdded bool) {
	for _, report := range r.Reports {
		if report.Obstacle != ObstacleAbsolutePath {
			obstacle = cmp.Or(obstacle, report.Obstacle)
		} else if !r.ranBesideWriter(report.Ref.Index, r.attemptOf(report), report.OnNetworkDisk) { // who may have used the project's file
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
