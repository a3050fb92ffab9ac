package coordinator

import (
	"fmt"

	"swath/results"
	"swath/sweeps"
)

// findBest returns the trial that SWEEP/best names: the one that the summary of a run prints as the best. Where the summary
// prints none, the error says why.
func (c *Coordinator) findBest(sw *sweeps.Sweep) (*sweeps.Trial, error) {
	l, err := c.specs.get(sw)
	if err != nil {
		return nil, err
	}
	none := func(why, hint string) error {
		return fmt.Errorf("%w: sweep %q has no best trial, because %s\nhint: %s", sweeps.ErrNotFound, sw.Name, why, hint)
	}
	objective := l.spec.Objective.Name
	switch {
	case l.spec.Front() != nil:
		return nil, none("it has several objectives", fmt.Sprintf("choose a trial from `swath results %s --pareto`", sw.Name))
	case objective == "":
		return nil, none("it has no objective", "add `metric` to the sweep file, or name a trial by its index")
	case len(c.checks.Candidates(sw, l.spec)) > 0:
		return nil, none(fmt.Sprintf("the metric %q is ambiguous", objective), fmt.Sprintf("`swath status %s` lists the candidates", sw.Name))
	}
	best, err := c.leader(sw, l)
	if err == nil && best == nil {
		why := fmt.Sprintf("no trial has a valid value of %q", objective)
		if len(l.spec.Limits) > 0 {
			why += " and satisfies the metric constraints"
		}
		err = none(why, fmt.Sprintf("`swath results %s` lists the trials", sw.Name))
	}
	return best, err
}

// leader returns the best trial by the sweep's objective, or nil if no trial qualifies.
func (c *Coordinator) leader(sw *sweeps.Sweep, l *parsedSpec) (best *sweeps.Trial, err error) {
	objective, objectives, now := l.spec.Objective, results.ObjectivesOf(l.spec), c.cfg.Now()
	var leading results.Row
	err = c.Trials(string(sw.ID), func(t *sweeps.Trial) bool {
		row := results.FromTrial(t, objectives, now)
		if row.Qualifies(objective.Name) && (best == nil || results.Better(objective, &row, &leading)) {
			best, leading = t, row
		}
		return true
	})
	return best, err
}
