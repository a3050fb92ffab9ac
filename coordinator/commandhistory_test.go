package coordinator_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/coordinator"
	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// runVersion runs an attempt with a version of the code that an edit has brought to it. Time passes before, during and after it.
func (m *machine) runVersion(ref sweeps.AttemptRef, version string, class sweeps.Class) {
	m.w.Helper()
	time.Sleep(100 * time.Millisecond)
	m.OnStarted(ref, 0, &sweeps.Provenance{ID: version, Command: []string{"true"}, Code: version})
	m.points(ref, 0, 1)
	time.Sleep(100 * time.Millisecond)
	out := sweeps.Outcome{Class: class}
	out.AddWarnings(sweeps.NewWarning(sweeps.WarnEditApplied, "the code was edited"))
	must(m.w.T, m.OnExited(ref, out, 0, 0, nil))
	time.Sleep(100 * time.Millisecond)
}

// floodAuditLog displaces the entries of all sweeps. It also restarts the coordinator, so that no cache has an earlier answer.
func (w *world) floodAuditLog() {
	w.Helper()
	must(w.T, w.store.Commit(dispatch.Changes{Audit: slices.Repeat([]sweeps.AuditEntry{{Command: "backup"}}, coordinator.MaxAuditEntries)}))
	w.restart()
	if entries, err := w.AuditLog("s", 0); err != nil || len(entries) > 0 {
		w.Fatalf("the sweep still has the entries %v, error %v", entries, err)
	}
}

func TestAFloodedAuditLogChangesNoWinner(t *testing.T) {
	for _, isRequested := range []bool{true, false} {
		bubble(t, func(w *world) {
			m := w.connect("a", 1)
			w.submit("s", 2, "")
			m.runVersion(at("s", 0, 1), "old", sweeps.ClassOK)
			if isRequested {
				_, err := w.Resume(w.Context(), "s")
				must(w.T, err)
			}
			m.runVersion(at("s", 1, 1), "new", sweeps.ClassOK)
			before := w.sweep("s").HasMixedResults()
			w.floodAuditLog()
			if after := w.sweep("s").HasMixedResults(); before == isRequested || after != before {
				w.Errorf("the new version was requested: %t; the winner is withheld before the flood: %t, and after it: %t", isRequested, before, after)
			}
		})
	}
}

func TestAFloodedAuditLogHidesNoPruningByAnOutdatedResult(t *testing.T) {
	for name, withdraw := range map[string]func(*world, *machine){
		"discard": func(w *world, _ *machine) {
			_, _, err := w.Discard(w.Context(), "s", []int64{0}, false)
			must(w.T, err)
		},
		"rerun": func(w *world, m *machine) {
			_, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Indices: []int64{0}, Finished: true})
			must(w.T, err)
			m.runVersion(at("s", 0, 2), "new", sweeps.ClassOK)
		},
	} {
		bubble(t, func(w *world) {
			m := w.connect("a", 1)
			w.submit("s", 2, "early_terminate: {type: median}")
			m.runVersion(at("s", 0, 1), "old", sweeps.ClassOK)
			m.runVersion(at("s", 1, 1), "new", sweeps.ClassStopped)
			withdraw(w, m)
			stopped, err := w.store.Rows("s", []int64{1})
			must(w.T, err)
			stopped[0].Pruning.Stop = "it is worse than the median"
			must(w.T, w.store.Commit(dispatch.Changes{Trials: stopped}))
			w.floodAuditLog()
			if notes := strings.Join(w.sweep("s").AllWarnings.Notes(), "\n"); !strings.Contains(notes, "early stopping compared trial 1") {
				w.Errorf("after a %s, the warnings are: %s", name, notes)
			}
		})
	}
}
