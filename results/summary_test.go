package results

import (
	"testing"

	"swath/sweeps"
	"swath/sweeps/spec"
)

func TestSummarize(t *testing.T) {
	d := Summarize(sampleRows(), accuracy, new(spec.Spec), nil, nil)
	if want := (sweeps.Counts{Running: 1, Finished: 2, Failed: 2}); d.Counts != want || d.Total != 5 {
		t.Errorf("counts %+v of %d, want %+v", d.Counts, d.Total, want)
	}
	d = Summarize([]Row{{State: sweeps.TrialPending}, {State: sweeps.TrialPending, Attempts: 1}, {State: sweeps.TrialRunning, Attempts: 1}, {State: sweeps.TrialWaiting, Attempts: 1}}, accuracy, new(spec.Spec), nil, nil)
	if want := "4 trials: 1 running, 1 waiting on a worker, 1 waiting for another attempt, 1 not started yet"; d.Sentence() != want {
		t.Errorf("%q, want %q", d.Sentence(), want)
	}
	d = Summarize([]Row{{State: sweeps.TrialFinished}, {State: sweeps.TrialFinished, Class: sweeps.ClassStopped}}, accuracy, new(spec.Spec), nil, nil)
	if want := "2 trials: 2 finished (1 stopped early)"; d.Sentence() != want {
		t.Errorf("%q, want %q", d.Sentence(), want)
	}
}
