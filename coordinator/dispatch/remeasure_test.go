package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestRemeasuringChangesOnlyTheAttemptThatWasMeasured(t *testing.T) {
	metrics := TrialUpdate{Ref: sweeps.AttemptRef{Attempt: 1}, Metrics: map[string]sweeps.Summary{"loss": {Last: 2}}}
	late := TrialUpdate{Ref: metrics.Ref, Checkpoints: []sweeps.Checkpoint{{Step: 9}}}
	for _, c := range []struct {
		name        string
		change      TrialUpdate
		state       sweeps.TrialState
		attempt     int
		loss        float64
		checkpoints int
	}{
		{"new metrics", metrics, sweeps.TrialFinished, 1, 2, 0},
		{"the trial is being rerun", metrics, sweeps.TrialPending, 1, 1, 0},
		{"the trial was rerun", metrics, sweeps.TrialFinished, 2, 1, 0},
		{"a late checkpoint keeps the result", late, sweeps.TrialFinished, 1, 1, 1},
	} {
		trial := &sweeps.Trial{State: c.state, Attempt: c.attempt, Metrics: map[string]sweeps.Summary{"loss": {Last: 1}}}
		c.change.Apply(trial)
		if trial.Metrics["loss"].Last != c.loss || len(trial.Checkpoints) != c.checkpoints || trial.State != c.state {
			t.Errorf("%s: %+v", c.name, trial)
		}
	}
}

func TestEachTimeoutMovesATrialToTheNextLimit(t *testing.T) {
	p, trial := Policy{Timeouts: []time.Duration{time.Minute, time.Hour}}, &sweeps.Trial{}
	for i, want := range []time.Duration{time.Minute, time.Hour, time.Hour} {
		if got, _ := p.timeLimitOf(trial); got != want {
			t.Errorf("after %d timeouts the limit is %s, want %s", i, got, want)
		}
		trial.Past = append(trial.Past, sweeps.PastAttempt{Outcome: sweeps.Outcome{Class: sweeps.ClassTimeout}})
	}
}
