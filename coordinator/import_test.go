package coordinator_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"swath/coordinator"
	"swath/coordinator/curves"
	"swath/coordinator/dispatch"
	"swath/coordinator/storetest"
	"swath/sweeps"
)

// elsewhere is a sweep of two trials that another tool ran.
func elsewhere(id sweeps.SweepID) sweeps.ImportedSweep {
	return sweeps.ImportedSweep{
		ID: id, File: "runs.csv", Source: []byte("name: old\ntrainer: imported\nmethod: random\nrun_cap: 2\nmetric: {name: loss}\nparameters: {x: {values: [0, 1]}}\n"),
		Trials: []sweeps.ImportedTrial{
			{Params: sweeps.Params{"x": int64(0)}, State: sweeps.TrialFinished, Points: []sweeps.Point{{Metric: "loss", Step: 1, Value: 2}, {Metric: "loss", Step: 2, Value: 0.5}}},
			{Params: sweeps.Params{"x": int64(1)}, State: sweeps.TrialFailed, Error: "broken"},
		},
	}
}

func TestImport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		for range 2 { // the second repeats the first, whose answer was lost
			st, err := w.Import(coordinator.WithUser(t.Context(), "anna", sweeps.RoleResearcher), elsewhere("a"))
			if err != nil {
				t.Fatal(err)
			}
			if st.Name != "old" || st.By != "anna" {
				t.Fatalf("imported %q by %q, want old by anna", st.Name, st.By)
			}
			if st.Counts.Finished != 1 || st.Counts.Failed != 1 {
				t.Fatalf("the counts are %+v, want 1 finished and 1 failed", st.Counts)
			}
		}
		if _, err := w.Import(t.Context(), elsewhere("b")); !errors.Is(err, sweeps.ErrExists) {
			t.Errorf("a name that is taken: %v", err)
		}
		w.restart()
		w.want("a", sweeps.SweepFinished, "0 finished 1 loss 0.5, 1 failed 1")
		if m, err := w.metrics.Summaries(at("a", 0, 1)); err != nil || m["loss"].Count != 2 {
			t.Errorf("the series is %+v, %v", m, err)
		}
		// A worker that comes finds nothing to do in it, and nobody runs it again.
		if _, _, err := w.Rerun(t.Context(), "old", sweeps.Rerun{Failed: true}); !errors.Is(err, sweeps.ErrConflict) {
			t.Errorf("rerun: %v", err)
		}
		w.remove("a", "")
		w.wantGone("a")
	})
}

// Nothing is left of an import that failed, and it can be repeated.
func TestImportThatFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		w.store.Decide = func(dispatch.Changes) storetest.FaultMode { return storetest.FailBefore }
		if _, err := w.Import(t.Context(), elsewhere("a")); err == nil {
			t.Fatal("it was recorded without the store")
		}
		w.store.Decide = nil
		w.wantGone("a")
		w.metrics.Decide = func([]curves.Batch) storetest.FaultMode { return storetest.FailBefore }
		if _, err := w.Import(t.Context(), elsewhere("a")); err == nil {
			t.Fatal("it was recorded without its points")
		}
		w.metrics.Decide = nil
		w.wantGone("a")
		if _, err := w.Import(t.Context(), elsewhere("a")); err != nil {
			t.Error(err)
		}
		w.want("a", sweeps.SweepFinished, "0 finished 1 loss 0.5, 1 failed 1")
	})
}

func TestImportRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		for what, spoil := range map[string]func(*sweeps.ImportedSweep){
			"no id":         func(in *sweeps.ImportedSweep) { in.ID = "" },
			"no trials":     func(in *sweeps.ImportedSweep) { in.Trials = nil },
			"a real file":   func(in *sweeps.ImportedSweep) { in.Source = submission("a", 2, "").Source },
			"a wrong name":  func(in *sweeps.ImportedSweep) { in.Name = "a/b" },
			"it still runs": func(in *sweeps.ImportedSweep) { in.Trials[1].State = sweeps.TrialRunning },
		} {
			in := elsewhere("a")
			spoil(&in)
			if _, err := w.Import(t.Context(), in); !errors.Is(err, sweeps.ErrInvalid) {
				t.Errorf("%s: %v", what, err)
			}
		}
	})
}
