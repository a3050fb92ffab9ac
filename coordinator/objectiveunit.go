package coordinator

import (
	"cmp"
	"slices"

	"swath/sweeps"
)

// Some programs choose the unit of each number: 350 ms, and then 1.2 s. So all trials are recorded in the unit of the first one.

// unit returns the unit of the sweep's objective. printed is that of a trial that has ended; it counts if there is none yet.
func (c *Coordinator) unit(id sweeps.SweepID, printed string) string {
	if unit, has := c.units.Get(id); has {
		return unit
	}
	unit := printed
	if sw, err := c.store.Sweep(string(id)); err == nil {
		unit = cmp.Or(sw.Unit, printed)
	}
	if unit != "" {
		c.units.Put(id, unit)
	}
	return unit
}

// inUnit returns the rules with the unit in which the sweep's objective is recorded.
func (c *Coordinator) inUnit(id sweeps.SweepID, rules []sweeps.MetricRule) []sweeps.MetricRule {
	unit := c.unit(id, "")
	if unit == "" {
		return rules // no trial has a value
	}
	objective, err := c.objective(id)
	if err != nil {
		return rules
	}
	rules = slices.Clone(rules)
	for i := range rules {
		if rules[i].Name == objective.Name {
			rules[i].Unit = unit
		}
	}
	return rules
}

// objective returns the rule of the metric that workers read as the sweep's objective; a rule without a name if it has none.
func (c *Coordinator) objective(id sweeps.SweepID) (sweeps.MetricRule, error) {
	sw, err := c.store.Sweep(string(id))
	if err != nil {
		return sweeps.MetricRule{}, err
	}
	l, err := c.specs.get(sw)
	if err != nil {
		return sweeps.MetricRule{}, err
	}
	if l.spec.Objective.Name == "" {
		return sweeps.MetricRule{}, nil
	}
	return l.spec.ReadRules()[0], nil // the objective comes first
}

// convert records the objective of an attempt that has ended in the unit of its sweep, and returns this unit. printed is the unit that
// the program chose.
func (c *Coordinator) convert(ref sweeps.AttemptRef, printed string) (unit string, err error) {
	if printed == "" || c.cfg.ReadOutput == nil {
		return "", nil
	}
	if unit = c.unit(ref.Sweep, printed); unit == printed {
		return unit, nil
	}
	rule, err := c.objective(ref.Sweep)
	if err == nil && rule.Pattern == "" {
		_, err = c.rereadAttempt(ref, []sweeps.MetricRule{rule}, func(string) bool { return true }, c.cfg.Now())
	}
	return unit, err
}
