package coordinator

import (
	"context"
	"errors"

	"swath/coordinator/dispatch"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// objectiveChooser names the objective of sweeps whose files leave their metric open; see [sweeps.FeatureChosenObjective].
type objectiveChooser struct{ c *Coordinator }

// answer answers a ChooseObjective effect of the dispatcher, outside the loop.
func (o objectiveChooser) answer(ctx context.Context, q dispatch.ChooseObjective) {
	err := o.choose(ctx, string(q.Sweep))
	if ctx.Err() != nil {
		return // the next coordinator asks again
	}
	// After a concurrent edit, the dispatcher asks again.
	if err != nil && !isNotFound(err) && !errors.Is(err, sweeps.ErrConflict) {
		o.c.cfg.Log.Warn("cannot choose the objective; hint: name the `metric` in the sweep file", "sweep", q.Sweep, "err", err)
	}
	o.c.enqueueEvent(dispatch.ObjectiveAnswer(q))
}

// choose edits the sweep if its objective is open, and its trials suggest one.
func (o objectiveChooser) choose(ctx context.Context, nameOrID string) error {
	sw, err := o.c.findSweep(nameOrID)
	if err != nil {
		return err
	}
	parsed, err := o.c.specs.get(sw)
	if err != nil || !parsed.spec.CoordinatorChoosesObjective() {
		return err
	}
	trials := func(visit func(*sweeps.Trial) bool) error { return o.c.curves.Trials(sw, visit) }
	choice, err := sweeps.ChooseObjective(trials, parsed.spec.AwaitsObjective())
	if err != nil || choice.Objective.Name == "" {
		return err
	}
	edit := sweeps.Edit{Source: spec.WithObjective(sw.Source, choice.Objective), File: sw.File, BaseVersion: len(sw.Versions) + 1}
	_, _, err = o.c.Edit(ctx, string(sw.ID), edit)
	return err
}

// isChoiceOfClient reports whether an edit is the one by which a client chooses the objective, as older clients do for every sweep.
// No other edit that resumes a sweep lacks a base version.
//
// Compatibility: needed for releases up to 69bcef0d.
func isChoiceOfClient(e sweeps.Edit) bool { return e.Resumes && e.BaseVersion == 0 }
