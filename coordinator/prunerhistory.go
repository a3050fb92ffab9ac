package coordinator

import (
	"slices"
	"time"

	"swath/sweeps"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// prunerHistory tells when early stopping compared other trials with a result. A trial's record does not say when a user replaced or
// discarded its result, so the audit log bounds that time.
type prunerHistory struct {
	file    *spec.Spec          // nil if no trial is stopped because of others
	entries []sweeps.AuditEntry // of reruns and discards, the newest first
}

func readPrunerHistory(store Store, id sweeps.SweepID, file *spec.Spec) (prunerHistory, error) {
	switch file.EarlyStop.(type) {
	case search.Threshold, search.Plateau:
		return prunerHistory{}, nil
	}
	entries, err := store.AuditLog(func(e sweeps.AuditEntry) bool { return e.Sweep == id && (e.Verb == "rerun" || e.Verb == "discard") }, 0)
	return prunerHistory{file, entries}, err
}

// partOf returns the part that one of a trial's attempts had in early stopping; nil unless it had a result.
func (h prunerHistory) partOf(t *sweeps.Trial, attempts []sweeps.PastAttempt, i int) *sweeps.PrunerPart {
	a := attempts[i]
	if h.file == nil || a.Ended.IsZero() || !a.Outcome.Class.Finishes() {
		return nil
	}
	part := &sweeps.PrunerPart{Problem: h.file.Entrant(t.Index, t.Params, t.Origin.Kind).Problem, From: a.Started}
	isLatest := a.Attempt == t.Attempt
	if isLatest && t.State == sweeps.TrialFinished {
		if a.Outcome.Class == sweeps.ClassStopped && t.Pruning.Stop != "" {
			part.Stopped = a.Ended
		}
		return part
	}
	verb, nextStart := "rerun", time.Time{}
	if !isLatest {
		nextStart = attempts[i+1].Started
	} else if t.Discarded() {
		verb = "discard"
	}
	part.Until = a.Ended
	isEarlyEnough := func(e sweeps.AuditEntry) bool {
		return e.Verb == verb && (nextStart.IsZero() || !e.At.After(nextStart))
	}
	if last := slices.IndexFunc(h.entries, isEarlyEnough); last >= 0 {
		part.Until = h.entries[last].At
	}
	return part
}
