package progress

import (
	"testing"
	"time"

	"swath/cli/sweepfile"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func testFile(t *testing.T, more string) *sweepfile.File {
	t.Helper()
	file, err := spec.Parse([]byte("name: s\nmethod: grid\ncommand: [x]\nmetric: {name: loss}\nparameters: {x: {values: [1, 2, 3]}}\n"+more), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return &sweepfile.File{Spec: file, WorkDir: t.TempDir()}
}

func TestETA(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	// trial has run for some minutes, and has reported some values of a metric.
	trial := func(minutes int, metric string, values int64) *sweeps.Trial {
		return &sweeps.Trial{
			State: sweeps.TrialRunning, Attempt: 1, Started: now.Add(-time.Duration(minutes) * time.Minute),
			Metrics: map[string]sweeps.Summary{metric: {Count: values, LastStep: values}},
		}
	}
	type trials = []*sweeps.Trial
	for _, c := range []struct {
		name              string
		finished, running trials
		pending           int64
		want              time.Duration // 0 for no estimate
	}{
		{"nothing is known", nil, trials{trial(5, "loss", 1)}, 3, 0},
		{"no trial is on a worker", trials{trial(10, "loss", 10)}, nil, 3, 0},
		{"equal trials", trials{trial(10, "loss", 10)}, trials{trial(5, "loss", 5), trial(5, "loss", 5)}, 4, 25 * time.Minute},
		{"the last trial is much slower", trials{trial(24, "loss", 10)}, trials{trial(30, "loss", 2)}, 0, 2 * time.Hour},
		{"the objective comes only at the end", trials{trial(24, "other", 10)}, trials{trial(30, "other", 2)}, 0, 2 * time.Hour},
		{"slow running trials raise the mean", trials{trial(10, "loss", 10)}, trials{trial(25, "loss", 5)}, 2, 85 * time.Minute},
		{"a slow trial is not split between slots", trials{trial(10, "loss", 10)}, trials{trial(9, "loss", 9), trial(10, "loss", 1)}, 0, 90 * time.Minute},
		{"trials differ in their number of values", trials{trial(10, "loss", 10), trial(10, "loss", 99)}, trials{trial(4, "loss", 1)}, 1, 16 * time.Minute},
		{"an overdue trial without progress", trials{trial(10, "loss", 1)}, trials{trial(50, "loss", 0)}, 2, time.Hour},
	} {
		var times TrialTimes
		for _, f := range c.finished {
			f.State, f.Ended = sweeps.TrialFinished, now
			times.add(f)
		}
		st := &sweeps.SweepStatus{
			Sweep: &sweeps.Sweep{State: sweeps.SweepRunning, Counts: sweeps.Counts{Finished: times.Trials, Running: int64(len(c.running))}},
			Total: times.Trials + int64(len(c.running)) + c.pending, Begun: int64(len(c.running)), Running: c.running,
		}
		if got, ok := times.ETA(st, testFile(t, ""), now); ok != (c.want > 0) || got.timeLeft.Round(time.Second) != c.want {
			t.Errorf("%s: %s left (%t), want %s", c.name, got.timeLeft, ok, c.want)
		}
		st.Outage.Since = now
		if got, ok := times.ETA(st, testFile(t, ""), now); ok {
			t.Errorf("%s: %s left during an outage", c.name, got.timeLeft)
		}
	}
}
