package coordinator

import (
	"slices"
	"strconv"
	"strings"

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
	switch file.EarlyTerminate.(type) {
	case search.Threshold, search.Plateau:
		return prunerHistory{}, nil
	}
	entries, err := store.AuditLog(func(e sweeps.AuditEntry) bool {
		return e.Sweep == id && (e.Command == "rerun" || e.Command == "discard")
	}, 0)
	return prunerHistory{file, entries}, err
}

// ofAttempt returns when early stopping compared others with one of a trial's attempts, and when it stopped it; nil unless it had a result.
func (h prunerHistory) ofAttempt(t *sweeps.Trial, attempts []sweeps.PastAttempt, i int) *sweeps.PruningHistory {
	a := attempts[i]
	if h.file == nil || a.Ended.IsZero() || !a.Outcome.Class.FinishesTrial() {
		return nil
	}
	history := &sweeps.PruningHistory{Problem: h.file.PrunerTrialInfo(t.Index, t.Params, t.Origin.Kind).Problem, CountedFrom: a.Started}
	isLatest := a.Attempt == t.Attempt
	if isLatest && t.State == sweeps.TrialFinished {
		if a.Outcome.Class == sweeps.ClassStopped && t.Pruning.Stop != "" {
			history.StoppedAt = a.Ended
		}
		return history
	}
	withdrawsResult := func(e sweeps.AuditEntry) bool {
		if isLatest && t.IsDiscarded() {
			return e.Command == "discard" && slices.Contains(strings.Fields(e.Detail), strconv.FormatInt(t.Index, 10))
		}
		// The entry of a rerun does not list its trials. The last one before the next attempt is the latest that can be meant.
		return e.Command == "rerun" && (isLatest || attempts[i+1].Started.IsZero() || !e.At.After(attempts[i+1].Started))
	}
	history.CountedUntil = a.Ended
	if last := slices.IndexFunc(h.entries, withdrawsResult); last >= 0 {
		history.CountedUntil = h.entries[last].At
	}
	return history
}
