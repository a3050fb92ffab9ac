package coordinator_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// restartWithRecord changes the record of a sweep between two coordinators, as if another version had written it.
func (w *world) restartWithRecord(id sweeps.SweepID, change func(*sweeps.Sweep)) {
	w.Helper()
	w.end()
	sw, err := w.store.Sweep(string(id))
	if err != nil {
		w.Fatal(err)
	}
	change(sw)
	if err := w.store.Commit(dispatch.Changes{Sweeps: []*sweeps.Sweep{sw}}); err != nil {
		w.Fatal(err)
	}
	w.start(nil)
}

func (w *world) wantExplanation(trial, part string) {
	w.Helper()
	synctest.Wait()
	lines, err := w.Explain(w.Context(), trial)
	if text := strings.Join(lines, "\n"); err != nil || !strings.Contains(text, part) {
		w.Errorf("the explanation lacks %q: %v\n%s", part, err, text)
	}
}

func TestSweepWaitsForWorkerWithFeature(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		old := sweeps.Worker{ID: "old", Name: "old", Slots: 2, Features: sweeps.Release6eb4e9f.Features()}
		if _, err := w.Connect(w.Context(), dispatch.Hello{Worker: old}); err != nil {
			t.Fatal(err)
		}
		if st := w.submit("s", 1, "grace: 1m"); !slices.Equal(st.Features, []sweeps.Feature{"grace", sweeps.FeatureFinalValues, sweeps.FeatureWideOutput}) {
			t.Errorf("the sweep lists %v", st.Features)
		}
		w.submit("plain", 1, "")
		w.want("plain", sweeps.SweepRunning, "0 running 1 on old")
		w.wantExplanation("name-s/0", "a worker that supports grace")
		w.connect("new", 1)
		w.want("s", sweeps.SweepRunning, "0 running 1 on new")
	})
}

func TestUpgradeKeepsIgnoredKeyDisabled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		w.submit("s", 3, "")
		w.connect("a", 1)
		written := submission("s", 3, "baseline: {x: 9}").Source
		w.restartWithRecord("s", func(sw *sweeps.Sweep) { sw.Source = written })
		for range 2 {
			if st := w.sweep("s"); st.Total != 3 || !strings.Contains(string(st.Source), "x-ignored-baseline") {
				t.Fatalf("the sweep has %d trials, and the file\n%s", st.Total, st.Source)
			}
			w.restart()
		}
		st, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: written, File: "s.yaml"})
		if err != nil || st.Total != 4 || !slices.Contains(st.Features, "baseline") {
			t.Fatalf("after an edit that enables the key: %+v, %v", st, err)
		}
		w.restart()
		if st := w.sweep("s"); st.Total != 4 {
			t.Errorf("after a restart, the edited sweep has %d trials", st.Total)
		}
	})
}

func TestSweepOfNewerCoordinatorWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		defer func() { w.end() }()
		w.submit("s", 1, "")
		w.restartWithRecord("s", func(sw *sweeps.Sweep) { sw.Features = []sweeps.Feature{"future"} })
		w.connect("a", 1)
		w.want("s", sweeps.SweepRunning, "")
		w.wantExplanation("name-s/0", "needs a newer version of swath for future")
	})
}
