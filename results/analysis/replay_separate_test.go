package analysis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// Each dataset has a good, a better and a bad trial, and every loss of the hard dataset is above those of the easy one.
func TestReplayComparesWithinSeparateValues(t *testing.T) {
	var trials []TrialCurve
	for i, loss := range []float64{2, 1, 3, 12, 11, 13} {
		r := TrialCurve{Trial: &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: int64(i)}, Params: sweeps.Params{"dataset": []string{"easy", "hard"}[i/3], "x": int64(i % 3)},
			Ended: time.Unix(100, 0),
		}}
		for step := range int64(3) {
			r.Points = append(r.Points, sweeps.Point{Metric: "loss", Step: step, Value: loss, Time: time.Unix(10*step+int64(i), 0)})
		}
		trials = append(trials, r)
	}
	const median = "{type: median, min_iter: 3, min_trials: 2, guard: false}"
	for _, c := range []struct {
		rule, role, warning string
		stopped             []int64
	}{
		{median, ", role: separate", "", []int64{2, 5}},
		{"{type: asha, min_iter: 3, eta: 2, guard: false}", ", role: separate", "", []int64{2, 5}},
		{median, "", "add role: separate", []int64{2, 3, 4, 5}},
		{median, ", role: tune", "", []int64{2, 3, 4, 5}},
		{"{type: threshold, value: 5}", ", role: separate", "one threshold", []int64{3, 4, 5}},
		{"{type: plateau}", "", "", nil},
	} {
		file, err := spec.Parse(fmt.Appendf(nil, `{program: train.py, method: grid, metric: {name: loss, goal: minimize}, early_terminate: %s,
  parameters: {x: {values: [0, 1, 2]}, dataset: {values: [easy, hard]%s}}}`, c.rule, c.role), "sweep.yaml")
		if err != nil {
			t.Fatal(err)
		}
		var stopped []int64
		for _, s := range ReplayStops(file.EarlyTerminate, file, trials).Stops {
			stopped = append(stopped, s.Index)
		}
		if !slices.Equal(stopped, c.stopped) {
			t.Errorf("%s%s: stopped %v, want %v", c.rule, c.role, stopped, c.stopped)
		}
		if got := fmt.Sprint(file.Warnings); !strings.Contains(got, c.warning) || c.warning == "" && len(file.Warnings) > 0 {
			t.Errorf("%s%s: the warnings are %s, want %q", c.rule, c.role, got, c.warning)
		}
	}
}

// A replay knows the constrained metrics, as the pruner of a running sweep does.
func TestReplayComparesOnlyWithRivals(t *testing.T) {
	file, err := spec.Parse([]byte(`{program: train.py, method: grid, metric: {name: loss, goal: minimize}, early_terminate: {type: asha, guard: false},
  constraints: [metrics.size <= 10], parameters: {x: {values: [0, 1, 2, 3]}}}`), "sweep.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var trials []TrialCurve
	for i, size := range []float64{64, 32, 8, 9} { // each has a worse loss than the one before
		start := 10 * int64(i)
		r := TrialCurve{
			Trial:       &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: int64(i)}, Params: sweeps.Params{"x": int64(i)}},
			OtherPoints: []sweeps.Point{{Metric: "size", Value: size, Time: time.Unix(start, 0)}},
		}
		for step := range int64(3) {
			r.Points = append(r.Points, sweeps.Point{Metric: "loss", Step: step, Value: float64(i), Time: time.Unix(start+step, 0)})
		}
		trials = append(trials, r)
	}
	var stopped []int64
	for _, s := range ReplayStops(file.EarlyTerminate, file, trials).Stops {
		stopped = append(stopped, s.Index)
	}
	if !slices.Equal(stopped, []int64{1, 3}) {
		t.Errorf("stopped %v, want all but the best trial and the best feasible one", stopped)
	}
}
