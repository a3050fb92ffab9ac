package results

import (
	"testing"

	"swath/sweeps"
)

// A trial whose best value is a lucky one, and another that ends better.
func TestTheLastValueMayBeTheResult(t *testing.T) {
	row := func(i int64, best, last float64) Row {
		return Row{Index: i, State: sweeps.TrialFinished, Best: map[string]float64{"test_accuracy": best}, Metrics: map[string]float64{"test_accuracy": last}}
	}
	for _, c := range []struct {
		name  string
		rows  []Row
		ahead int64
	}{
		{"a lead of less than the ups and downs", []Row{row(0, 0.9, 0.3), row(1, 0.85, 0.5), row(2, 0.8, 0.6)}, 2},
		{"a clear lead", []Row{row(0, 0.9, 0.85), row(1, 0.5, 0.86)}, -1},
		{"the best one ends best", []Row{row(0, 0.9, 0.7), row(1, 0.85, 0.6)}, -1},
	} {
		ahead := int64(-1)
		if d := Summarise(c.rows, accuracy); d.Ahead != nil {
			ahead = d.Ahead.Index
		}
		if ahead != c.ahead {
			t.Errorf("%s: trial %d ends better, want %d", c.name, ahead, c.ahead)
		}
	}
}

func TestSummarise(t *testing.T) {
	d := Summarise(sampleRows(), accuracy)
	if want := (sweeps.Counts{Running: 1, Finished: 2, Failed: 2}); d.Counts != want || d.Total != 5 {
		t.Errorf("counts %+v of %d, want %+v", d.Counts, d.Total, want)
	}
	if d.Best == nil || d.Best.Index != 1 {
		t.Errorf("best is %+v, want trial 1", d.Best)
	}

	ties := make([]Row, 3)
	for i := range ties {
		ties[i] = Row{Index: int64(i), State: sweeps.TrialFinished, Best: map[string]float64{"test_accuracy": 1}}
	}
	ties[0], ties[2] = ties[2], ties[0]
	if d = Summarise(ties, accuracy); d.Best.Index != 0 {
		t.Errorf("of equal trials the best is %d, want the lowest index", d.Best.Index)
	}
	d = Summarise([]Row{{State: sweeps.TrialPending}, {State: sweeps.TrialPending, Attempts: 1}, {State: sweeps.TrialRunning, Attempts: 1}, {State: sweeps.TrialWaiting, Attempts: 1}}, accuracy)
	if want := "4 trials: 1 running, 1 waiting on a worker, 1 waiting for another attempt, 1 not started yet"; d.Sentence() != want {
		t.Errorf("%q, want %q", d.Sentence(), want)
	}
	d = Summarise([]Row{{State: sweeps.TrialFinished}, {State: sweeps.TrialFinished, Class: sweeps.ClassStopped}}, accuracy)
	if want := "2 trials: 2 finished (1 stopped early)"; d.Sentence() != want {
		t.Errorf("%q, want %q", d.Sentence(), want)
	}
}
