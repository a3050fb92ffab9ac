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
