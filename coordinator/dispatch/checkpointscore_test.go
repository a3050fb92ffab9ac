package dispatch

import (
	"fmt"
	"math"
	"testing"
	"time"

	"swath/sweeps"
)

func TestOnlyAClearCheckpointGetsAScoreLater(t *testing.T) {
	missing := sweeps.Checkpoint{Digest: "a", Value: math.NaN()}
	unclear, scored := missing, missing
	unclear.ValueAmbiguous, scored.Value = true, 1
	for _, c := range []struct {
		uploads []sweeps.Checkpoint
		want    string
	}{
		{[]sweeps.Checkpoint{missing}, "4"},
		{[]sweeps.Checkpoint{unclear}, "NaN"},
		{[]sweeps.Checkpoint{missing, unclear}, "NaN"},
		{[]sweeps.Checkpoint{unclear, scored}, "1"},
		{[]sweeps.Checkpoint{scored, unclear}, "1"},
	} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		var trial sweeps.Trial
		step := func(e Event) {
			t.Helper()
			stepAssign(t, s, now, e)
			for _, changed := range s.TakeChanges().Trials {
				trial = *changed
			}
		}
		step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
		step(submission("s", 1, Policy{Objective: "loss", KeepsOutput: true, CheckpointRetention: sweeps.Retention{Last: 2, Best: 1}}))
		ref := latestAttemptRef(&trial)
		step(AttemptStarted{Worker: "w", Ref: ref})
		for _, k := range c.uploads {
			step(CheckpointSaved{Worker: "w", Ref: ref, Checkpoint: k})
		}
		step(AttemptExited{Worker: "w", Ref: ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Metrics: map[string]sweeps.Summary{"loss": {Count: 2, Last: 4}}})
		if len(trial.Checkpoints) != 1 || fmt.Sprint(trial.Checkpoints[0].Value) != c.want {
			t.Errorf("after %+v, the trial keeps %+v; want one checkpoint with %s", c.uploads, trial.Checkpoints, c.want)
		}
	}
}

// A built-in trainer that is stopped early saves within an epoch, so the last score is not that of its weights.
func TestAStoppedBuiltinTrainersCheckpointGetsNoScore(t *testing.T) {
	for isBuiltin, want := range map[bool]string{false: "4", true: "NaN"} {
		trial := &sweeps.Trial{State: sweeps.TrialFinished, Outcome: sweeps.Outcome{Class: sweeps.ClassStopped},
			Metrics: map[string]sweeps.Summary{"loss": {Count: 2, Last: 4}}, Checkpoints: []sweeps.Checkpoint{{Value: math.NaN()}}}
		sw := &sweep{Sweep: &sweeps.Sweep{}, policy: Policy{Objective: "loss", HasBuiltinTrainer: isBuiltin}}
		New(DefaultConfig()).finalizeTrialRecord(sw, trial)
		if got := fmt.Sprint(trial.Checkpoints[0].Value); got != want {
			t.Errorf("with a built-in trainer: %v; the checkpoint has the score %s, want %s", isBuiltin, got, want)
		}
	}
}
