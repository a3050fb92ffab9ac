package coordinator_test

import (
	"strings"
	"testing"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

func lossIsX(s dispatch.Start) (sweeps.Class, float64) {
	return sweeps.ClassOK, float64(s.Params["x"].(int64))
}

func TestWarmStartMentionsABetterResult(t *testing.T) {
	const wider = "method: bayes\nwarm_start: old\nparameters: {x: {values: [1, 2, 3]}, epochs: {value: 1}}"
	bubble(t, func(w *world) {
		w.submitFile("old", "method: grid\nparameters: {x: {values: [1, 2]}, epochs: {value: 1}}")
		a := w.connect("a", 1)
		w.runAll(a, lossIsX)
		for _, c := range []struct {
			id     sweeps.SweepID
			file   string
			trials int
			notes  string
		}{
			{"wider", wider, 1, `earlier trials give the search 2 results (not repeated) and 0 estimates|` +
				`the earlier sweep "old" has a better result, which the search does not repeat: loss 1 in trial 0`},
			{"better", strings.Replace(wider, "3", "0", 1), 1, "earlier trials give the search 2 results (not repeated) and 0 estimates"},
			{"longer", strings.Replace(wider, "value: 1", "value: 9", 1), 3,
				"earlier trials give the search 0 results (not repeated) and 2 estimates (may run again); the estimates differ in epochs"},
			{"env", wider + "\nenv: {DATA: b}", 3,
				"earlier trials give the search 0 results (not repeated) and 2 estimates (may run again); the estimates differ in the program, its data or its environment"},
		} {
			w.submitFile(c.id, c.file)
			ran, st := w.runAll(a, lossIsX), w.sweep(c.id)
			var notes []string
			for _, warning := range st.AllWarnings {
				notes = append(notes, warning.Problem)
			}
			if got := strings.Join(notes, "|"); len(ran) != c.trials || got != c.notes || !strings.Contains(st.Reason, "exhausted") {
				t.Errorf("%s ends after %d trials (%s) with\n%s\nwant %d and\n%s", c.id, len(ran), st.Reason, got, c.trials, c.notes)
			}
		}
	})
}

func TestAnAddedConfigurationNeedsRoom(t *testing.T) {
	const file = "method: bayes\nparameters: {x: {min: 1, max: 1000}}\n"
	bubble(t, func(w *world) {
		w.submitFile("s", file+"run_cap: 2")
		a := w.connect("a", 1)
		w.runAll(a, lossIsX)
		for _, c := range []struct{ runCap, effect string }{{"2", "run_cap: 2 leaves no room for the 1 trial that include or baseline adds: raise it to at least 3"}, {"3", "and is reopened"}} {
			source := "name: s\ncommand: [x]\nmetric: {name: loss}\ninclude: [{x: 123}]\n" + file + "run_cap: " + c.runCap
			_, effects, err := w.Edit(w.Context(), "s", sweeps.Edit{File: "s.yaml", Source: []byte(source)})
			if err != nil || !strings.HasSuffix(strings.Join(effects, "; "), c.effect) {
				t.Errorf("run_cap %s: %q, %v, want %q", c.runCap, effects, err, c.effect)
			}
		}
		if ran := w.runAll(a, lossIsX); len(ran) != 1 || ran[0].Params["x"] != int64(123) {
			t.Errorf("after the edit, these trials ran: %+v", ran)
		}
	})
}

func TestAHigherTimeLimitContinuesASweep(t *testing.T) {
	bubble(t, func(w *world) {
		a := w.connect("a", 1)
		w.submit("s", 2, "time_limit: 60s")
		a.run(at("s", 0, 1), sweeps.ClassOK, 1)
		w.idle(70*time.Second, a)
		a.exit(at("s", 1, 1), sweeps.ClassCancelled)
		w.want("s", sweeps.SweepCancelled, "0 finished 1 loss 1, 1 cancelled 1")
		w.edit("s", 2, "time_limit: 65s", "the sweep has already run for 1m10s, so a time limit of 1m5s does not let it continue")
		w.edit("s", 2, "time_limit: 100s", "the sweep had reached its time limit, and now continues: it has used 1m10s of 1m40s")
		w.idle(25*time.Second, a)
		w.want("s", sweeps.SweepRunning, "0 finished 1 loss 1, 1 running 2 on a")
		w.idle(10*time.Second, a) // the limit is a total
		w.want("s", sweeps.SweepCancelling, "0 finished 1 loss 1, 1 running 2 on a")
	})
}
