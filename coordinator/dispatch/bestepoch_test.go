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

func TestATiedEpochKeepsItsTrialsPlace(t *testing.T) {
	sw := &sweeps.Sweep{}
	for _, c := range []struct{ index, step int64 }{{0, 5}, {1, 5}, {0, 2}, {0, 7}} {
		kept := sweeps.KeptCheckpoint{Index: c.index, Checkpoint: sweeps.Checkpoint{Step: c.step, Value: 0.1}}
		addToBestCheckpoints(sw, Policy{CheckpointRetention: sweeps.Retention{Best: 2}}, kept)
	}
	if len(sw.Best) != 2 || sw.Best[0].Index != 0 || sw.Best[0].Step != 2 {
		t.Errorf("the best checkpoints are %+v, want step 2 of trial 0 first", sw.Best)
	}
}
