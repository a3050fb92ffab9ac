package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"swath/internal/shell"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// A script's schedule may depend on the total length. So a stored trial that builds on another one's checkpoint is never presented as a
// plain run, unless a user has stated that the script can be continued.

// isContinuedByDefault reports whether a trial of a script builds on another one's checkpoint although nobody has asked for that.
// Compatibility: needed for data of releases up to a32d2f38.
func isContinuedByDefault(sw *sweeps.Sweep, file *spec.Spec, t *sweeps.Trial) bool {
	isUnasked := slices.Contains(sw.ContinuedByDefault, t.Index) || (sw.ResumesPromotions && t.Origin.Kind != sweeps.OriginContinued)
	return t.BuildsOnParent() && isUnasked && file.Trainer == "" && !file.RequestsContinuation()
}

// continuedWarnings warns about the continued trials that decide the winner. A trial may also have lost only because of its schedule,
// so these are all extended trials, and the promoted ones with the budget of a winner.
func (c *Coordinator) continuedWarnings(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	if !sw.ResumesPromotions && len(sw.ContinuedByDefault) == 0 {
		return nil
	}
	indices, err := c.continuedTrialsAffectingWinner(sw, file)
	if err != nil { // the rest of the status does not depend on it
		c.cfg.Log.Warn("cannot check for continued trials", "sweep", sw.Name, "err", err)
	}
	for _, w := range sw.Warnings {
		if w.Kind == sweeps.WarnNotContinued { // it says more, and has the same remedy
			indices = slices.DeleteFunc(indices, func(i int64) bool { return i == w.Trial || slices.Contains(w.Others, i) })
		}
	}
	if len(indices) == 0 {
		return nil
	}
	return sweeps.Warnings{sweeps.WarningForTrials(indices, sweeps.Warning{
		Kind:    sweeps.WarnContinued,
		Problem: "continued the checkpoint of another trial, so its result may differ from that of a plain run with its parameters",
	})}
}

// continuedTrialsAffectingWinner returns the trials of [Coordinator.continuedWarnings], with the winners first.
func (c *Coordinator) continuedTrialsAffectingWinner(sw *sweeps.Sweep, file *spec.Spec) (indices []int64, err error) {
	var trials []*sweeps.Trial
	if file.Budget != nil {
		trials, err = c.trialCache.trials(sw.ID, c.readAllTrials)
	} else {
		trials, err = c.TrialsAt(sw.ID, sw.ContinuedByDefault)
	}
	trials = slices.DeleteFunc(trials, func(t *sweeps.Trial) bool {
		return t.State != sweeps.TrialFinished || !isContinuedByDefault(sw, file, t)
	})
	if err != nil || len(trials) == 0 {
		return nil, err
	}
	var winners []*sweeps.Trial
	if file.Budget != nil {
		best, err := c.winningTrials(sw)
		if err == nil {
			winners, err = c.TrialsAt(sw.ID, best)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, t := range trials {
		switch {
		case slices.ContainsFunc(winners, func(w *sweeps.Trial) bool { return w.Index == t.Index }):
			indices = slices.Insert(indices, 0, t.Index)
		case t.Origin.Kind == sweeps.OriginContinued, slices.ContainsFunc(winners, func(w *sweeps.Trial) bool { return file.Budget.IsSameForTrials(w, t) }):
			indices = append(indices, t.Index)
		}
	}
	return indices, nil
}

// withRerunHints adds the command that replaces a result with that of a plain run. It is not stored with a warning, because the trials
// that share the warning change.
func withRerunHints(sw *sweeps.Sweep, file *spec.Spec, list sweeps.Warnings) sweeps.Warnings {
	if file.Trainer == spec.ImportedTrainer {
		return list
	}
	list = slices.Clone(list)
	for i, w := range list {
		isMisread := w.Kind == sweeps.WarnMixedReading || w.Kind == sweeps.WarnShortened || w.Kind == sweeps.WarnRepeated
		needsPlainRun := w.Kind == sweeps.WarnNotContinued && !file.ChangesParametersDuringTraining()
		helps := isMisread || w.Kind == sweeps.WarnContinued || w.Kind == sweeps.WarnDiscontinuous || needsPlainRun
		if !helps || w.Trial == sweeps.WholeSweep {
			continue
		}
		var names []string
		for _, index := range append([]int64{w.Trial}, w.Others...) {
			names = append(names, shell.Quote(fmt.Sprintf("%s/%d", sw.Name, index)))
		}
		rerun := sweeps.Warning{Fix: fmt.Sprintf("to train from the beginning, run `swath rerun %s --fresh`", strings.Join(names, " "))}
		list[i].Fix = strings.TrimSpace(rerun.Fix + "\n" + w.Fix)
	}
	return list
}
