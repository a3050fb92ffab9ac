package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

// The attempt has trained for one hour, was suspended for five, and has trained for another one.
func TestASuspensionUsesNoTrainTime(t *testing.T) {
	start := time.Unix(0, 0)
	for savedAfter, wantLeft := range map[time.Duration]time.Duration{time.Hour: 3 * time.Hour, 7 * time.Hour: 2 * time.Hour} {
		trial := &sweeps.Trial{
			Attempt: 1, Started: start, Ended: start.Add(7 * time.Hour),
			Outcome:     sweeps.Outcome{Class: sweeps.ClassPreempted, Suspended: 5 * time.Hour},
			Checkpoints: []sweeps.Checkpoint{{Attempt: 1, Step: 1, SavedAt: start.Add(savedAfter)}},
		}
		p := Policy{TrainTime: 4 * time.Hour}
		p.recordRunTime(trial)
		if left, _ := p.timeLimitOf(trial); left != wantLeft || trial.Duration(trial.Ended) != 2*time.Hour {
			t.Errorf("with a checkpoint after %s, it ran for %s and has %s left, want 2h and %s", savedAfter, trial.Duration(trial.Ended), left, wantLeft)
		}
	}
}
