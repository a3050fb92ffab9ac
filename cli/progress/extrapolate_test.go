package progress

import (
	"testing"
	"time"

	"swath/cli/sweepfile"
	"swath/sweeps"
	"swath/sweeps/library"
)

// TestETAOfLongTrials follows library sweeps whose epochs take ten minutes.
func TestETAOfLongTrials(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	ago := func(minutes int) time.Time { return now.Add(-time.Duration(minutes) * time.Minute) }
	for _, c := range []struct {
		name, sweep  string
		index        int64
		attempt, age int
		values       []int // minutes ago
		want         int   // minutes; 0 for no estimate
	}{
		{"right after an epoch", "vit-baseline", 0, 1, 10, []int{0}, 90},
		{"just before the next epoch", "vit-baseline", 0, 1, 19, []int{9}, 81},
		{"stalled", "vit-baseline", 0, 1, 200, []int{190}, 80},
		{"buffered output", "vit-baseline", 0, 1, 30, []int{0, 0, 0}, 70},
		{"the worker's clock is ahead", "vit-baseline", 0, 1, 20, []int{-50, -60}, 80},
		{"the worker's clock is behind", "vit-baseline", 0, 1, 20, []int{70, 60}, 70},
		{"resumed twice", "vit-baseline", 0, 3, 2, []int{900, 890, 500}, 68},
		{"resumed once after two epochs", "vit-baseline", 0, 2, 2, []int{900, 890}, 78},
		{"interrupted between its only values", "vit-baseline", 0, 3, 2, []int{900, 500}, 0},
		{"resumed on a faster machine", "vit-baseline", 0, 2, 14, []int{900, 870, 840, 11, 1}, 49},
		{"resumed with an unknown speed", "vit-baseline", 0, 2, 2, []int{900}, 0},
		{"the first trial of a chain", "vit-epochs", 0, 1, 10, []int{0}, 290},
		{"a trial that continues another", "vit-epochs", 1, 1, 1, []int{41, 31, 21, 11, 1}, 249},
	} {
		study, _ := library.Get(c.sweep)
		st := &sweeps.SweepStatus{Begun: 1, Sweep: &sweeps.Sweep{State: sweeps.SweepRunning, Counts: sweeps.Counts{Finished: c.index}}}
		st.Source, st.File = study.Source, "study.yaml"
		f, err := sweepfile.ParseRecorded(st)
		if err != nil {
			t.Fatal(err)
		}
		planned, err := f.Plan.At(c.index)
		if err != nil {
			t.Fatal(err)
		}
		const metric = "val_accuracy"
		trial := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: c.index}, Params: planned.Params, State: sweeps.TrialRunning, Attempt: c.attempt, Started: ago(c.age),
			Metrics: map[string]sweeps.Summary{metric: {Count: int64(len(c.values))}},
		}
		st.Total, st.Running = f.Count.Trials, []*sweeps.Trial{trial}
		st.Counts.Running = 1
		var reported []time.Time
		for _, minutes := range c.values {
			reported = append(reported, ago(minutes))
		}
		times := TrialTimes{curves: map[sweeps.AttemptRef]curveTiming{trial.LatestAttempt(): measureCurveTiming(trial, metric, reported, now)}}
		if got, ok := times.ETA(st, f, now); ok != (c.want > 0) || got.timeLeft.Round(time.Second) != time.Duration(c.want)*time.Minute {
			t.Errorf("%s: %s left (%t), want %d minutes", c.name, got.timeLeft, ok, c.want)
		}
		if c.index > 0 {
			untimed := TrialTimes{Trials: 1, total: 50 * time.Minute}
			if got, ok := untimed.ETA(st, f, now); ok {
				t.Errorf("%s: %s left before its speed is known", c.name, got.timeLeft)
			}
			st.Begun, st.Running = 0, nil
			if got, ok := untimed.ETA(st, f, now); ok {
				t.Errorf("%s: %s left before it starts, as if all trials were as short as the first", c.name, got.timeLeft)
			}
		}
	}
}
