package dispatch

import (
	"testing"

	"swath/sweeps"
)

// A built-in trainer's best epoch arrives after a later checkpoint, which may have the same score.
func TestTheFirstOfATrialsEqualEpochsIsItsBest(t *testing.T) {
	for _, steps := range [][]int64{{2, 8}, {8, 2}} {
		sw := &sweeps.Sweep{}
		for _, step := range steps {
			addToBestCheckpoints(sw, Policy{CheckpointRetention: sweeps.Retention{Best: 1}}, sweeps.KeptCheckpoint{Checkpoint: sweeps.Checkpoint{Step: step, Value: 0.1}})
		}
		if len(sw.Best) != 1 || sw.Best[0].Step != 2 {
			t.Errorf("after the steps %v, the best are %+v, want step 2", steps, sw.Best)
		}
	}
}
