package coordinator_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

const (
	openGrid   = "name: s\ncommand: [x]\nmetric:\nmethod: grid\nparameters: {x: {values: [1, 2]}}\n"
	openSearch = "name: s\ncommand: [x]\nmetric:\nmethod: bayes\nrun_cap: 8\nparameters: {x: {min: 0.0, max: 1.0}}\n"
)

// submitOpen submits a sweep with an open metric, and connects a worker with one slot.
func (w *world) submitOpen(source string) *machine {
	w.Helper()
	if _, err := w.Submit(w.Context(), sweeps.Submission{ID: "s", File: "s.yaml", Source: []byte(source)}); err != nil {
		w.Fatal(err)
	}
	return w.connectCurrentWorker()
}

func (w *world) connectCurrentWorker() *machine {
	w.Helper()
	s, err := w.Connect(w.Context(), dispatch.Hello{Worker: sweeps.Worker{ID: "a", Name: "a", Slots: 1, Features: sweeps.Features()}})
	if err != nil {
		w.Fatal(err)
	}
	synctest.Wait()
	return &machine{s, w}
}

// wantObjective checks the state and the objective of a sweep that was edited at most once.
func (w *world) wantObjective(state sweeps.SweepState, name string) {
	w.Helper()
	st := w.sweep("s")
	file, _, err := spec.ReadSweep(st.Sweep)
	if err != nil {
		w.Fatal(err)
	}
	if st.State != state || file.Objective.Name != name || len(st.Versions) > 1 {
		w.Errorf("after %d edits, the sweep is %s with the objective %q, want %s with %q", len(st.Versions), st.State, file.Objective.Name, state, name)
	}
}

// chooseAsClient sends the edit by which a client chooses the objective.
func (w *world) chooseAsClient(source, name string) {
	w.Helper()
	edited := spec.WithObjective([]byte(source), sweeps.Objective{Name: name, Goal: sweeps.Maximize})
	if _, _, err := w.Edit(w.Context(), "s", sweeps.Edit{Source: edited, File: "s.yaml", Resumes: true}); err != nil {
		w.Fatal(err)
	}
}

func TestTheLastTrialCanGiveTheObjective(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.submitOpen(openGrid)
		m.run(at("s", 0, 1), sweeps.ClassOK)
		w.wantObjective(sweeps.SweepRunning, "")
		m.run(at("s", 1, 1), sweeps.ClassOK, 0.5)
		w.wantObjective(sweeps.SweepFinished, "loss")
	})
}

func TestASearchPausesOnlyIfNoObjectiveCanBeChosen(t *testing.T) {
	const initialTrials = 4
	for _, c := range []struct {
		lastLosses []float64
		state      sweeps.SweepState
		objective  string
	}{
		{nil, sweeps.SweepPaused, ""},
		{[]float64{0.5}, sweeps.SweepRunning, "loss"},
	} {
		bubble(t, func(w *world) {
			m := w.submitOpen(openSearch)
			for i := range int64(initialTrials - 1) {
				m.run(at("s", i, 1), sweeps.ClassOK)
				w.wantObjective(sweeps.SweepRunning, "")
			}
			m.run(at("s", initialTrials-1, 1), sweeps.ClassOK, c.lastLosses...)
			w.wantObjective(c.state, c.objective)
		})
	}
}

func TestAReleasedClientDoesNotChangeTheChosenObjective(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.submitOpen(openSearch)
		m.run(at("s", 0, 1), sweeps.ClassOK, 0.5)
		w.wantObjective(sweeps.SweepRunning, "loss")
		w.chooseAsClient(openSearch, "accuracy")
		w.wantObjective(sweeps.SweepRunning, "loss")
	})
}

func TestTheClientChoosesTheObjectiveOfAStoredSweep(t *testing.T) {
	bubble(t, func(w *world) {
		if _, err := w.Submit(w.Context(), sweeps.Submission{ID: "s", File: "s.yaml", Source: []byte(openGrid)}); err != nil {
			w.Fatal(err)
		}
		w.restartWithRecord("s", func(sw *sweeps.Sweep) {
			sw.Features = slices.DeleteFunc(sw.Features, func(f sweeps.Feature) bool { return f == sweeps.FeatureChosenObjective })
		})
		w.connectCurrentWorker().run(at("s", 0, 1), sweeps.ClassOK, 0.5)
		w.wantObjective(sweeps.SweepRunning, "")
		w.chooseAsClient(openGrid, "loss")
		w.wantObjective(sweeps.SweepRunning, "loss")
	})
}
