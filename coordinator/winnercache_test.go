package coordinator_test

import (
	"testing"
	"testing/synctest"

	"swath/sweeps"
)

// The status, the catalog and SWEEP/best share one ranking of an ended sweep, until its results change.
func TestEndedSweepIsRankedOnce(t *testing.T) {
	bubble(t, func(w *world) {
		w.end()
		store := &countingStore{Store: w.store.Store}
		w.store.Store = store
		w.start(nil)
		m := w.connect("a", 1)
		w.submit("s", 3, "")
		for i, loss := range []float64{3, 1, 2} {
			m.train(i, loss)
		}
		wantBest := func(when string, want int64) {
			t.Helper()
			synctest.Wait()
			best, err := w.FindTrial("s/best")
			must(w.T, err)
			if best.Index != want {
				w.Errorf("%s, the best trial is %d, want %d", when, best.Index, want)
			}
		}
		sw := w.sweep("s").Sweep
		store.scans.Store(0)
		w.sweep("s")
		_, err := w.MetricCatalog(sw)
		must(w.T, err)
		wantBest("at the end", 1)
		if n := store.scans.Load(); n > 0 {
			w.Errorf("after the first status, queries read all trials %d times, want 0", n)
		}

		_, _, err = w.Discard(w.Context(), "s", []int64{1}, false)
		must(w.T, err)
		wantBest("after a discard", 2)
		must(w.T, w.editText(3, "", "{name: loss}", "{name: loss, goal: maximize}"))
		wantBest("after an edit of the goal", 0)
		_, _, err = w.Rerun(w.Context(), "s", sweeps.Rerun{Indices: []int64{1}})
		must(w.T, err)
		synctest.Wait()
		m.run(at("s", 1, 2), sweeps.ClassOK, 4)
		wantBest("after a rerun", 1)
	})
}
