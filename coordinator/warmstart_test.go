package coordinator_test

import (
	"fmt"
	"strings"
	"testing"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

func TestWarmStartRecomputesDerivedMetrics(t *testing.T) {
	const wider = "method: bayes\nwarm_start: old\nparameters: {x: {values: [1, 2, 3]}}\n"
	const results = "earlier trials give the search 2 results (not repeated) and 0 estimates"
	const better = results + `|the earlier sweep "old" has a better result, which the search does not repeat: `
	metrics := func(loss, size string) string {
		return "metrics: [{name: loss, expr: " + loss + "}, {name: size, expr: " + size + "}]\nmetric_constraints: [size < 10]"
	}
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		runAll := func() (n int) { // each trial reports a = x
			for busy := true; busy; {
				list, err := m.receive()
				must(t, err)
				busy = false
				for _, effect := range list {
					if start, is := effect.(dispatch.Start); is {
						m.OnStarted(start.Ref, 0, nil)
						m.report(start.Ref, 0, "a", 0, float64(start.Params["x"].(int64)))
						if start.Ref.Sweep == "input" {
							m.report(start.Ref, 1, "b", 0, 1)
						}
						m.exit(start.Ref, sweeps.ClassOK)
						n, busy = n+1, true
					}
				}
			}
			return n
		}
		w.submitFile("old", "method: grid\nparameters: {x: {values: [1, 2]}}\n"+metrics("a - 100", "a"))
		runAll()
		for _, c := range []struct {
			id         sweeps.SweepID
			loss, size string
			trials     int
			notes      string
		}{
			{"same", "a - 100", "a", 1, better + "loss -99 in trial 0"},
			{"worse", "0 - a", "a", 1, results},
			{"scaled", "a * 2", "a", 1, better + "loss 2 in trial 0"},
			{"infeasible", "a - 100", "12 - a", 1, results},
			{"input", "a + b", "a", 3, "the search starts without most of its warm_start"},
		} {
			w.submitFile(c.id, wider+metrics(c.loss, c.size))
			ran := runAll()
			var notes []string
			for _, warning := range w.sweep(c.id).AllWarnings {
				if warning.Kind == sweeps.WarnColdStart {
					warning.Problem, _, _ = strings.Cut(warning.Problem, ":")
				}
				notes = append(notes, warning.Problem)
			}
			if got := strings.Join(notes, "|"); ran != c.trials || got != c.notes {
				t.Errorf("%s runs %d trials, with\n%s\nwant %d and\n%s", c.id, ran, got, c.trials, c.notes)
			}
		}
		// Both states of the earlier sweep have the same counts.
		discard := func(index int64, undo bool) {
			_, _, err := w.Discard(w.Context(), "old", []int64{index}, undo)
			must(t, err)
		}
		for _, index := range []int64{1, 0} {
			discard(index, false)
			if got := w.sweep("same").AllWarnings; !strings.Contains(fmt.Sprint(got), fmt.Sprint("in trial ", 1-index)) {
				t.Errorf("without trial %d of the earlier sweep, the warnings are %v", index, got)
			}
			discard(index, true)
		}
		w.submitFile("named", "method: grid\nreuse: old\nparameters: {x: {values: [1, 2]}}\n"+metrics("a * 2", "a"))
		w.wantLosses("named", "2 (2) 4 (4)")
	})
}
