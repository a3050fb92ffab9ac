package coordinator_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"swath/sweeps"
)

func TestReuseFromANamedSweepTakesOnlyCompleteResults(t *testing.T) {
	bubble(t, func(w *world) {
		m := w.connect("a", 1)
		w.submit("s", 4, "")
		m.runPrinting(at("s", 0, 1), sweeps.ClassOK, "", 10)
		m.runPrinting(at("s", 1, 1), sweeps.ClassOK, "")
		m.runPrinting(at("s", 2, 1), sweeps.ClassExit, "", 12)
		m.runPrinting(at("s", 3, 1), sweeps.ClassOK, "", 13)
		m.Close()
		named := submission("t", 5, "reuse: [name-s]")
		named.Program = "another program"
		if reusable, trials, err := w.FindReusable(w.Context(), named); err != nil || reusable != 2 || trials != 5 {
			w.Errorf("%d of %d trials are reusable (%v), want 2 of 5", reusable, trials, err)
		}
		_, err := w.Submit(w.Context(), named)
		must(w.T, err)
		synctest.Wait()
		if trial, err := w.FindTrial("name-t/0"); err != nil || trial.ReusedFrom.SweepName != "name-s" || trial.Metrics["loss"].Last != 10 {
			w.Errorf("the first trial is %+v, %v", trial, err)
		}
		if _, err := w.Submit(w.Context(), submission("u", 1, "reuse: [missing]")); !errors.Is(err, sweeps.ErrNotFound) {
			w.Errorf("reuse from an unknown sweep: %v", err)
		}
	})
}
