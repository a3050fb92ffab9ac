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

func TestAnAddedConfigurationNeedsRoom(t *testing.T) {
	const file = "method: bayes\nparameters: {x: {min: 1, max: 1000}}\n"
	bubble(t, func(w *world) {
		w.submitFile("s", file+"run_cap: 2")
		a := w.connect("a", 1)
		w.runAll(a, lossIsX)
		for _, c := range []struct{ runCap, effect string }{{"2", "run_cap: 2 leaves no room for the 1 trial that include or baseline adds: raise it to at least 3"}, {"3", "and now resumes"}} {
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
