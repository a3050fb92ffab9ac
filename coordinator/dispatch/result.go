package dispatch

import (
	"math"
	"slices"

	"swath/sweeps"
)

func (p *Policy) startParams(t *sweeps.Trial) sweeps.Params {
	if p.StartParams == nil {
		return t.Params
	}
	return p.StartParams(t)
}

// takeSuggestions moves what an attempt suggested from its outcome to its trial. Of several machines, only the first one counts.
func (p *Policy) takeSuggestions(t *sweeps.Trial, e *AttemptExited) {
	if p.DefineByRun && t.Worker == e.Worker && (e.Outcome.Suggested != "" || e.Outcome.OK()) {
		t.Suggested = e.Outcome.Suggested
	}
	e.Outcome.Suggested = ""
}

// finalizeTrialRecord adds what is known only when a trial has ended. Until then its parameters stay as proposed, so that all attempts get
// the same values.
func (s *State) finalizeTrialRecord(sw *sweep, t *sweeps.Trial) {
	p := &sw.policy
	if p.DefineByRun {
		t.ApplySuggestions(p.DeclaredParams)
	}
	if t.State != sweeps.TrialFinished {
		return
	}
	t.Unranked = t.UnrankedByStop(p.DefineByRun)
	objective, has := t.Metrics[p.Objective]
	if !has || t.Unranked != "" {
		return
	}
	if wasCutShort := t.Outcome.Class == sweeps.ClassStopped || p.TrainTime > 0; wasCutShort && p.HasBuiltinTrainer {
		return // it has saved within an epoch, and those weights were never evaluated
	}
	// A script that saves its model and then reports its score leaves a checkpoint without a value.
	if len(t.Checkpoints) > 0 && t.Checkpoints[0].Attempt == t.Attempt && math.IsNaN(t.Checkpoints[0].Value) && !t.Checkpoints[0].ValueAmbiguous &&
		!t.Assigned.Before(p.ObjectiveSetAt) {
		t.Checkpoints = slices.Clone(t.Checkpoints)
		t.Checkpoints[0].Value = objective.Last
		if p.MetricConstraints.Violation(t.LastValue) == 0 {
			addToBestCheckpoints(sw.Sweep, *p, sweeps.KeptCheckpoint{Index: t.Index, Checkpoint: t.Checkpoints[0]})
			s.markDirty(sw)
		}
	}
}
