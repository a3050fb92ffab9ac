package diagnose

import (
	"cmp"
	"fmt"
	"slices"

	"swath/scrape/objective"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// inputAmbiguity caches the warnings about the inputs of a derived objective.
type inputAmbiguity struct {
	trials   int64 // the number of finished trials when the output was read
	warnings sweeps.Warnings
}

// AmbiguousInputs is [Checks.Candidates] for a derived objective. It warns about each input that is read from printed output by its name
// alone, if another number could be meant that orders the trials differently.
func (c *Checks) AmbiguousInputs(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	if file.Trainer != "" || !file.IsDerived(file.Objective.Name) {
		return nil
	}
	known, _ := c.inputs.Get(sw.ID)
	finished := sw.Counts.Finished
	if finished == known.trials || !sw.State.Terminal() && finished < 4*known.trials {
		return known.warnings
	}
	known = inputAmbiguity{trials: finished}
	for _, name := range file.Inputs(file.Objective.Name) {
		if slices.ContainsFunc(append(file.ReadRules(), sw.Reread...), func(r sweeps.MetricRule) bool {
			return r.Name == name && (r.Pattern != "" || !r.Counting().Best())
		}) {
			continue
		}
		input := sweeps.Objective{Name: name, Goal: cmp.Or(sweeps.InferGoal(name), file.Objective.Goal)}
		trials, err := c.firstOutputs(sw, input, false)
		if err != nil { // the rest of the status does not depend on it
			c.Log.Warn("cannot read what the trials printed", "sweep", sw.Name, "err", err)
			return nil
		}
		readings := objective.Candidates(name, input.Goal, trials)
		recorded := slices.IndexFunc(readings, func(r sweeps.Reading) bool { return r.Recorded && r.Read != "" })
		other := slices.IndexFunc(readings, func(r sweeps.Reading) bool { return !r.Recorded && r.Read != "" && !r.Last && !r.Mean })
		if recorded < 0 || other < 0 {
			continue
		}
		known.warnings.Add(sweeps.Warning{
			Kind: sweeps.WarnDerived, Trial: sweeps.WholeSweep,
			Problem: fmt.Sprintf("the input %q of the objective is ambiguous: it is read from %q, but could be the number in %q", name, readings[recorded].Read, readings[other].Read),
			Fix:     "say which is meant, as in " + readings[recorded].Entry(name),
		})
	}
	c.inputs.Put(sw.ID, known)
	return known.warnings
}
