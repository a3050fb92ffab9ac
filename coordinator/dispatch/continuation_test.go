package dispatch

import (
	"testing"

	"swath/sweeps"
)

func TestFreshRerunDropsTheInheritedCheckpoint(t *testing.T) {
	for name, c := range map[string]struct {
		trial sweeps.Trial
		keeps bool
	}{
		"extended":   {sweeps.Trial{Origin: sweeps.TrialOrigin{Kind: sweeps.OriginContinued}}, false},
		"promoted":   {sweeps.Trial{Lineage: &sweeps.Lineage{Resume: sweeps.ResumeExpected}}, false},
		"chained":    {sweeps.Trial{}, false},
		"population": {sweeps.Trial{Lineage: &sweeps.Lineage{}}, true},
	} {
		trial := &c.trial
		trial.Attempt, trial.Checkpoints = 1, []sweeps.Checkpoint{{Digest: "own", Attempt: 1}, {Digest: "parent"}}
		dropCheckpoints(trial)
		updateContinuationAtStart(trial)
		if resumesInheritedCheckpoint(trial) != c.keeps || trial.BuildsOnParent() {
			t.Errorf("%s: the trial is %+v", name, trial)
		}
	}
}
