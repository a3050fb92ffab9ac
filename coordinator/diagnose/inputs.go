package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/scrape/objective"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// inputAmbiguity caches what is ambiguous about the inputs of a derived objective.
type inputAmbiguity struct {
	trials     int64 // the number of finished trials when the output was read
	warnings   sweeps.Warnings
	candidates []sweeps.ObjectiveCandidate // of the first ambiguous input
}

// AmbiguousInputWarnings warns about each input of a derived objective that is read from printed output by its name alone, if another number
// could be meant. [Checks.ObjectiveCandidates] then reports the objective as ambiguous.
func (c *Checks) AmbiguousInputWarnings(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	return c.findAmbiguousInputs(sw, file).warnings
}

func (c *Checks) findAmbiguousInputs(sw *sweeps.Sweep, file *spec.Spec) inputAmbiguity {
	if file.Trainer != "" || !file.IsDerived(file.Objective.Name) {
		return inputAmbiguity{}
	}
	known, _ := c.inputs.Get(sw.ID)
	if isCheckUpToDate(sw, known.trials) {
		return known
	}
	known = inputAmbiguity{trials: sw.Counts.Finished}
	texts := map[int64]objective.Trial{}
	for _, name := range file.MetricInputs(file.Objective.Name) {
		if name == sw.MetricSource.Metric && !mayBePrinted(sw.MetricSource) {
			continue
		}
		if slices.ContainsFunc(append(file.OutputRules(), sw.Reread...), func(r sweeps.MetricRule) bool {
			return r.Name == name && r.IsExplicit()
		}) {
			continue
		}
		input := sweeps.Objective{Name: name, Goal: cmp.Or(sweeps.InferGoal(name), file.Objective.Goal)}
		trials, err := c.outputsOfFirstTrials(sw, file, input, false, texts)
		if err != nil { // the rest of the status does not depend on it
			c.Log.Warn("cannot read what the trials printed", "sweep", sw.Name, "err", err)
			return inputAmbiguity{}
		}
		candidates := objective.InputCandidates(name, input.Goal, trials)
		if w, isAmbiguous := inputWarning(name, candidates); isAmbiguous {
			known.warnings.Add(w)
			if known.candidates == nil {
				known.candidates = candidates
			}
		}
	}
	c.inputs.Put(sw.ID, known)
	return known
}

// inputWarning describes the candidates for an input, if there is one besides the recorded one.
func inputWarning(name string, candidates []sweeps.ObjectiveCandidate) (w sweeps.Warning, ambiguous bool) {
	label := func(r sweeps.ObjectiveCandidate) string { return r.Read + r.Name }
	recorded := slices.IndexFunc(candidates, func(r sweeps.ObjectiveCandidate) bool { return r.Recorded && label(r) != "" })
	other := slices.IndexFunc(candidates, func(r sweeps.ObjectiveCandidate) bool {
		return !r.Recorded && label(r) != "" && !r.Last && !r.Mean
	})
	if recorded < 0 || other < 0 {
		return w, false
	}
	current, alternative := candidates[recorded], candidates[other]
	w = sweeps.Warning{
		Kind: sweeps.WarnDerived, Trial: sweeps.WholeSweep,
		Problem: fmt.Sprintf("the input %q of the objective is ambiguous: it is read from %q, but could be the number in %q", name, label(current), label(alternative)),
		Fix:     "say which is meant, as in " + current.SweepFileEntry(name),
	}
	if current.Name != "" {
		var names []string
		for _, r := range candidates {
			names = append(names, fmt.Sprintf("metrics[%q]", r.Name))
		}
		w.Fix = "in expr, use a full name: " + strings.Join(names, ", ")
	}
	return w, true
}
