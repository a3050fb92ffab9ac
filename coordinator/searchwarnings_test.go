package coordinator_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

func (w *world) wantWarnings(sweep sweeps.SweepID, want ...sweeps.WarningKind) {
	w.Helper()
	var got []sweeps.WarningKind
	for _, warning := range w.sweep(sweep).AllWarnings {
		got = append(got, warning.Kind)
	}
	if !slices.Equal(got, want) {
		w.Errorf("sweep %s has the warnings %+v, want %v", sweep, w.sweep(sweep).AllWarnings, want)
	}
}

func (w *world) submitFile(id sweeps.SweepID, keys string) {
	w.Helper()
	source := []byte("name: " + string(id) + "\ncommand: [x]\nmetric: {name: loss}\n" + keys)
	if _, err := w.Submit(w.Context(), sweeps.Submission{ID: id, File: "s.yaml", Source: source}); err != nil {
		w.Fatal(err)
	}
}

func TestWarningOfTooFewValues(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 3, "early_terminate: {type: hyperband, min_iter: 3}")
		a := w.connect("a", 1)
		w.wantWarnings("s")
		a.run(at("s", 0, 1), sweeps.ClassOK, 3, 2, 1)
		w.wantWarnings("s", sweeps.WarnFewValues)
		w.restart()
		w.wantWarnings("s", sweeps.WarnFewValues)
		a = w.connect("a", 1, at("s", 1, 1))
		a.run(at("s", 1, 1), sweeps.ClassOK, 3, 2, 1, 0)
		w.wantWarnings("s")
	})
}

func TestWarningOfUnevenSteps(t *testing.T) {
	for rule, want := range map[string][]sweeps.WarningKind{"hyperband": {sweeps.WarnUnevenSteps}, "asha": nil} {
		bubble(t, func(w *world) {
			w.submit("s", 2, "early_terminate: {min_iter: 2, type: "+rule+"}")
			a := w.connect("a", 1)
			for trial, interval := range []int64{300, 100} {
				var points []sweeps.Point
				for step := interval; step <= 900; step += interval {
					points = append(points, sweeps.Point{Metric: "loss", Step: step, Value: 1, Time: time.Now()})
				}
				a.said()
				if err := a.RecordPoints(w.Context(), at("s", int64(trial), 1), 0, points); err != nil {
					t.Fatal(err)
				}
				a.said()
				a.exit(at("s", int64(trial), 1), sweeps.ClassOK)
			}
			w.wantWarnings("s", want...)
		})
	}
}

func TestWarningsOfLostHistory(t *testing.T) {
	const search, wider = "method: bayes\nrun_cap: 1\nparameters: {x: {min: 0.0, max: 1.0}", ", y: {values: [1, 2]}}"
	bubble(t, func(w *world) {
		w.submitFile("old", search+"}")
		a := w.connect("a", 1)
		a.said()
		a.run(at("old", 0, 1), sweeps.ClassOK, 1)
		w.submitFile("same", search+"}\nwarm_start: old")
		w.wantWarnings("same", sweeps.WarnEarlier)
		w.submitFile("wider", search+wider+"\nwarm_start: old")
		w.wantWarnings("wider", sweeps.WarnColdStart)
		_, effects, err := w.Edit(w.Context(), "old", sweeps.Edit{File: "s.yaml", Source: []byte("name: old\ncommand: [x]\nmetric: {name: loss}\n" + search + wider)})
		if want := "the search loses its history: it can use 0 of 1 finished trials, because 1 trial has no parameter y"; !slices.Contains(effects, want) {
			t.Errorf("the edit has the effects %q, %v, want %q", effects, err, want)
		}
	})
}

func TestBaselineIsNotStopped(t *testing.T) {
	bubble(t, func(w *world) {
		w.submitFile("s", "method: grid\nparameters: {x: {values: [1, 2]}}\nbaseline: {x: 3}\nearly_terminate: {type: threshold, value: 1}")
		a := w.connect("a", 2)
		a.wantSaid("start s/0#1, start s/1#1")
		a.points(at("s", 0, 1), 0, 5)
		a.wantSaid("points of s/0#1 below 1")
		w.restart()
		a = w.connect("a", 2, at("s", 0, 1), at("s", 1, 1))
		a.said()
		a.points(at("s", 0, 1), 1, 5)
		a.wantSaid("points of s/0#1 below 2")
		a.points(at("s", 1, 1), 0, 5)
		a.wantSaid("points of s/1#1 below 1, stop s/1#1")
	})
}

// runAll runs the trials that a worker is given until there are no more, and returns them.
func (w *world) runAll(a *machine, outcome func(dispatch.Start) (sweeps.Class, float64)) (ran []dispatch.Start) {
	w.Helper()
	for busy := true; busy; {
		list, err := a.receive()
		if err != nil || len(ran) > 50 {
			w.Fatalf("after %d trials: %v", len(ran), err)
		}
		busy = false
		for _, x := range list {
			if start, is := x.(dispatch.Start); is {
				class, loss := outcome(start)
				a.run(start.Ref, class, loss)
				ran, busy = append(ran, start), true
			}
		}
	}
	return ran
}

func TestPatienceEndsASearch(t *testing.T) {
	bubble(t, func(w *world) {
		const file = "method: random\nparameters: {x: {min: 0.0, max: 1.0}}\npatience: "
		w.submitFile("s", file+"2")
		a, flat := w.connect("a", 1), func(dispatch.Start) (sweeps.Class, float64) { return sweeps.ClassOK, 1 }
		ran := w.runAll(a, flat)
		if st := w.sweep("s"); len(ran) != 3 || st.State != sweeps.SweepFinished || !strings.Contains(st.Reason, "has not improved in the last 2 trials") {
			t.Errorf("after %d trials the sweep is %s: %s", len(ran), st.State, st.Reason)
		}
		if _, _, err := w.Edit(w.Context(), "s", sweeps.Edit{File: "s.yaml", Source: []byte("name: s\ncommand: [x]\nmetric: {name: loss}\n" + file + "4")}); err != nil {
			t.Fatal(err)
		}
		if ran := w.runAll(a, flat); len(ran) != 2 || w.sweep("s").State != sweeps.SweepFinished {
			t.Errorf("with more patience, %d more trials ran, want 2", len(ran))
		}
	})
}

// The best configuration fails by chance. When its rerun succeeds, it is promoted through all rungs.
func TestRerunIsPromoted(t *testing.T) {
	bubble(t, func(w *world) {
		w.submitFile("s", "method: hyperband\nbudget: epochs\nparameters: {x: {min: 0.1, max: 1.0}, epochs: {min: 1, max: 9}}")
		a := w.connect("a", 1)
		first := w.runAll(a, func(s dispatch.Start) (sweeps.Class, float64) {
			if s.Ref.Index == 0 {
				return sweeps.ClassExit, 9
			}
			return sweeps.ClassOK, s.Params["x"].(float64)
		})
		if _, _, err := w.Rerun(w.Context(), "s", sweeps.Rerun{Failed: true}); err != nil {
			t.Fatal(err)
		}
		var epochs []int64
		for _, s := range w.runAll(a, func(dispatch.Start) (sweeps.Class, float64) { return sweeps.ClassOK, 0 }) {
			if epochs = append(epochs, s.Params["epochs"].(int64)); s.Params["x"] != first[0].Params["x"] {
				t.Errorf("trial %d has another configuration", s.Ref.Index)
			}
		}
		if !slices.Equal(epochs, []int64{1, 3, 9}) || w.sweep("s").State != sweeps.SweepFinished {
			t.Errorf("the rerun led to trials of %v epochs, and the sweep is %s", epochs, w.sweep("s").State)
		}
	})
}
