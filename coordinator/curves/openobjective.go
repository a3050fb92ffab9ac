package curves

import (
	"swath/sweeps"
	"swath/sweeps/spec"
)

// readWithObjective corrects an ended attempt whose worker did not know the objective yet, so that all trials are read by the same rules. A named
// metric has more spellings than a discovered one, and test scores are held back while they could be chosen for the objective.
func (c *Curves) readWithObjective(ref sweeps.AttemptRef, file *spec.Spec) error {
	objective := file.WorkerObjective()
	if objective == "" || !file.NamesMetric(sweeps.EveryMetric) || !file.ReadsFinalValues() || c.cfg.ReadOutput == nil {
		return nil
	}
	rules := c.effectiveRules(ref.Sweep, file)
	before, err := c.parseOutput(ref, withoutRule(rules, objective))
	if err != nil {
		return err
	}
	after, err := c.parseOutput(ref, rules)
	if err != nil {
		return err
	}
	corrected, _, err := c.correctedSeries(ref, before, after) // a series that the script has reported stays
	if err != nil || len(corrected) == 0 {
		return err
	}
	defer c.hooks.SeriesCorrected(ref.Sweep)
	return c.appendPoints(ref, corrected.replacementPoints())
}
