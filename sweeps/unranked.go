package sweeps

import "math"

// Unranked says why the result of a trial's latest attempt is not ranked; it is empty if nothing excludes it. The record keeps all values.
// The ranking reads the reason, and outputs get the values through [Trial.Shown]. Its values are stored.
type Unranked string

// The reasons. With the first three, the trial is cancelled, and `discard --undo` restores its result. With the others, it is finished.
const (
	UnrankedDiscarded   Unranked = "discarded"   // by a user
	UnrankedOvertrained Unranked = "overtrained" // it trained longer than a plain run after an interruption
	UnrankedSpoiled     Unranked = "spoiled"     // it may have read another trial's model
	UnrankedBehind      Unranked = "behind"      // see [StopBehindRunningTrial]
	UnrankedPruned      Unranked = "pruned"      // in a define-by-run sweep; as in Optuna, it is never the best
)

// IsDiscard reports whether the whole result is withdrawn, and not only its rank.
func (r Unranked) IsDiscard() bool {
	return r == UnrankedDiscarded || r == UnrankedOvertrained || r == UnrankedSpoiled
}

// Shown returns the trial with the metrics that outputs show; it must not be stored. A table or a script that sorts by the best value
// knows no reasons, so a trial that cannot win has only its last values, and a withdrawn one has none.
func (t *Trial) Shown() *Trial {
	if t.Unranked == "" {
		return t
	}
	shown := *t
	shown.Metrics = map[string]Summary{}
	if !t.Unranked.IsDiscard() {
		for name, s := range t.Metrics {
			s.Min, s.Max = math.NaN(), math.NaN()
			shown.Metrics[name] = s
		}
	}
	return &shown
}

// SetUnranked discards a result, or restores it.
func (t *Trial) SetUnranked(r Unranked) { t.Unranked, t.PreviousUnranked = r, t.Unranked }

// UnrankedByStop returns the standing that a finished trial has by the way in which it ended.
func (t *Trial) UnrankedByStop(defineByRun bool) Unranked {
	switch wasStopped := t.Outcome.Class == ClassStopped; {
	case wasStopped && t.Pruning.Kind == StopBehindRunningTrial:
		return UnrankedBehind
	case wasStopped && defineByRun:
		return UnrankedPruned
	}
	return ""
}

// IsDiscarded reports whether a user or swath has withdrawn the trial's result. The outcome is still that of an attempt that finished.
func (t *Trial) IsDiscarded() bool { return t.State == TrialCancelled && t.Unranked.IsDiscard() }

// WasEmptied reports whether a trial has the form in which earlier releases expressed a discard.
// Compatibility: needed for data of releases up to 53458fa8.
func WasEmptied(state TrialState, class Class, metrics int) bool {
	return (state == TrialCancelled || state == TrialPending) && class.FinishesTrial() && metrics == 0
}
