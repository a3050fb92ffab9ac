package coordinator

import (
	"cmp"
	"time"

	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// pruningHistoryOf returns when early stopping compared others with one of a trial's attempts, and when it stopped it; nil unless it had a
// result. A trial's record does not say when its result was replaced or discarded, so the sweep's commands bound that time.
func pruningHistoryOf(file *spec.Spec, commands sweeps.CommandHistory, t *sweeps.Trial, attempts []sweeps.PastAttempt, i int) *sweeps.PruningHistory {
	switch file.EarlyTerminate.(type) {
	case search.Threshold, search.Plateau: // no trial is stopped because of others
		return nil
	}
	a := attempts[i]
	if a.Ended.IsZero() || !a.Outcome.Class.FinishesTrial() {
		return nil
	}
	history := &sweeps.PruningHistory{Problem: file.PrunerTrialInfo(t.Index, t.Params, t.Origin.Kind).Problem, CountedFrom: a.Started}
	switch {
	case a.Attempt != t.Attempt: // the last rerun before the next attempt is the latest that can have replaced it
		history.CountedUntil = cmp.Or(commands.LastRerunUntil(attempts[i+1].Started), a.Ended)
	case t.IsDiscarded():
		history.CountedUntil = cmp.Or(commands.LastDiscardOf(t.Index), a.Ended)
	case t.State != sweeps.TrialFinished:
		history.CountedUntil = cmp.Or(commands.LastRerunUntil(time.Time{}), a.Ended)
	case a.Outcome.Class == sweeps.ClassStopped && t.Pruning.Stop != "":
		history.StoppedAt = a.Ended
	}
	return history
}
