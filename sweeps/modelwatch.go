package sweeps

import (
	"slices"
	"time"
)

// Trials without outputs may overwrite and load each other's model. Workers watch all attempts, and the dispatcher records their reports.
// Once one shows harm, the coordinator reviews the trials (ReviewModels): it adds the model to outputs, and trains those trials again that have
// read another one's. If outputs cannot help, they are not ranked, and the sweep pauses. It also pauses for a model from before the sweep.

// ModelWatch is the part of a sweep's record about shared models. Only the coordinator knows it. Its slices are immutable.
type ModelWatch struct {
	Reports []ModelReport `json:"reports,omitempty"`
	Shared  Outputs       `json:"shared,omitempty"` // the entries of all reports and reviews
	// Inputs are the models that some attempt has only read, and that did not keep it from reporting a score.
	Inputs []string `json:"inputs,omitempty"`
	// IsDue says that an attempt has ended since the last review. Until the next one, no trial starts, and the sweep does not end.
	IsDue bool `json:"due,omitempty"`
	// Attempts have had [Sweep.AddedOutputs] if they were assigned from Since on, and before Until. Edits counts the changes of that list.
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until,omitzero"`
	Edits int       `json:"edits,omitempty"`
	// Obstacle and Spoiled are those of the last review. An attempt stays in Spoiled if a user restores its result, so no review discards it again.
	Obstacle string       `json:"obstacle,omitempty"`
	Spoiled  []AttemptRef `json:"unranked,omitempty"`
	// Questions are those of the last review.
	Questions []ModelQuestion `json:"questions,omitempty"`
}

// ModelQuestion is the takeover of a model that no trial has saved. Only the user knows whether that is a base model or a leftover.
type ModelQuestion struct {
	Ref AttemptRef `json:"ref"`
	Takeover
	ByFunction bool `json:"by_function,omitempty"`
}

// HasCrashedWithAddedOutputs reports whether that is the obstacle. Workers report all others that have no name.
func (w *ModelWatch) HasCrashedWithAddedOutputs() bool {
	isReported := slices.ContainsFunc(w.Reports, func(r ModelReport) bool { return r.Obstacle == w.Obstacle })
	return w.Obstacle != "" && w.Obstacle != ObstacleUsersModel && !isReported
}

// ModelReport is the [ModelUse] of an attempt.
type ModelReport struct {
	Ref AttemptRef `json:"ref"`
	ModelUse
}

// maxModelReports bounds a sweep's record. A report without evidence is needed only until the attempts beside its own have ended.
const maxModelReports = 100

// RecordModelUse records the end of a trial's attempt, and reports whether the record has changed. A review may then be due.
func (s *Sweep) RecordModelUse(t *Trial, out Outcome) (changed bool) {
	w, isPrivate := &s.ModelWatch, s.ModelWatch.wasPrivateAt(t.Assigned)
	use := ModelUse{IsIncomplete: t.Run != nil} // a missing report is no proof that nothing was read
	if out.ModelUse != nil {
		use = *out.ModelUse
	}
	use.IsIncomplete = use.IsIncomplete && !isPrivate
	hasSkips := slices.ContainsFunc(w.Reports, func(r ModelReport) bool { return slices.ContainsFunc(r.Takeovers, w.isOpenSkip) })
	for _, model := range use.Inputs {
		if !slices.Contains(w.Inputs, model) && len(w.Inputs) < maxModelReports {
			w.Inputs, changed = append(slices.Clip(w.Inputs), model), true
		}
	}
	use.Inputs = nil
	if use.isEvidence() || use.hasReads() {
		w.AddShared(use.Shared)
		w.addReport(ModelReport{t.LatestAttempt(), use})
		changed = true
	}
	mayHaveReadShared := len(w.Shared) > 0 && (use.IsIncomplete || slices.ContainsFunc(slices.Concat(use.Loaded, use.ReadBack), w.Shared.Covers))
	mayFailInView := isPrivate && out.Class == ClassExit && s.Failed < SampledTrials
	mayAnswerQuestion := t.Attempt > 1 && len(w.Questions) > 0
	if use.isEvidence() || mayHaveReadShared || mayFailInView || hasSkips || mayAnswerQuestion {
		w.IsDue, changed = true, true
	}
	return changed
}

// AddShared adds entries to Shared.
func (w *ModelWatch) AddShared(entries Outputs) {
	w.Shared = slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.Shared, entries))))
}

// addReport adds a report. A full list drops the oldest one without evidence, or else the oldest.
func (w *ModelWatch) addReport(report ModelReport) {
	reports := append(slices.Clip(w.Reports), report)
	if len(reports) > maxModelReports {
		oldest := max(0, slices.IndexFunc(reports, func(r ModelReport) bool { return !r.isEvidence() }))
		reports = slices.Delete(reports, oldest, oldest+1)
	}
	w.Reports = reports
}

// isOpenSkip reports whether the scores of later attempts may still confirm or refute a takeover.
func (w *ModelWatch) isOpenSkip(t Takeover) bool {
	return t.IsSkip && !slices.Contains(w.Inputs, t.Path) && !w.Shared.Covers(t.Path)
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
