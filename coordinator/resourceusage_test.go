package coordinator_test

import (
	"testing"
	"testing/synctest"
	"time"

	"swath/sweeps"
)

// TestUsageIsBesideTheMetrics: what a trial used of its machine is found by its name only, and goes with the sweep.
func TestUsageIsBesideTheMetrics(t *testing.T) {
	bubble(t, func(w *world) {
		w.submit("s", 1, "")
		a := w.connect("a", 1)
		ref := at("s", 0, 1)
		a.OnStarted(ref, 0, nil)
		a.points(ref, 0, 3, 2)
		for i := range 3 {
			list := []sweeps.Point{
				{Metric: sweeps.UsageCPU, Step: int64(5 * i), Value: 1.5, Time: time.Now(), Anew: i == 0},
				{Metric: sweeps.UsageMemory, Step: int64(5 * i), Value: 2, Time: time.Now(), Anew: i == 0},
				{Metric: "loss", Value: -1},
			}
			must(t, a.RecordUsage(w.Context(), ref, list))
		}
		must(t, a.RecordUsage(w.Context(), at("s", 0, 2), []sweeps.Point{{Metric: sweeps.UsageCPU, Value: 9}})) // of no attempt that runs
		synctest.Wait()
		a.exit(ref, sweeps.ClassOK)
		synctest.Wait()
		w.want("s", sweeps.SweepFinished, "0 finished 1 loss 2")
		for metric, want := range map[string]int{"": 2, "loss": 2, sweeps.UsageCPU: 3, sweeps.UsagePrefix: 6, sweeps.UsageGPU: 0} {
			n := 0
			must(t, w.Series("s", metric, "0", 0, func(_ *sweeps.Trial, points []sweeps.Point) bool {
				n += len(points)
				return true
			}))
			if n != want {
				t.Errorf("%d points of %q, want %d", n, metric, want)
			}
		}
		w.remove("s", "")
		w.wantGone("s")
		if m, err := w.metrics.Summaries(at("s/"+sweeps.UsagePrefix, 0, 1)); err != nil || len(m) > 0 {
			t.Errorf("usage of the removed sweep: %v, %v", m, err)
		}
	})
}
