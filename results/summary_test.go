package results

import (
	"testing"

	"swath/sweeps"
)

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
