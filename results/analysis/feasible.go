package analysis

import (
	"fmt"
	"slices"

	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
)

// feasibilityOf returns what some trials show about the metric constraints.
func feasibilityOf(trials []*results.Row, metric string) (f sweeps.Feasibility) {
	for _, r := range trials {
		f.Add(r.Completion(metric), r.ConstraintCheck)
	}
	return f
}

// anyViolates reports whether one of a configuration's trials makes it infeasible.
func anyViolates(f sweeps.Feasibility, trials []*results.Row, metric string) bool {
	return slices.ContainsFunc(trials, func(r *results.Row) bool { return f.ViolatedBy(r.Completion(metric), r.ConstraintCheck) })
}

// infeasibleSentences names the configurations that have a better mean or a better trial than the winner, and that only some of their
// seeds make infeasible. Their other trials show no violation, so nothing else explains the exclusion.
func (c *Conclusion) infeasibleSentences(winner *Configuration) []string {
	var trials []string
	for _, s := range c.Configurations {
		if s.Over == 0 || s.Over >= s.Count {
			continue
		}
		hasBetterTrial := s.ranked[0].cost < winner.ranked[0].cost
		if hasBetterTrial || c.ranking.goal.Better(float64(s.Mean), float64(winner.Mean)) {
			trials = append(trials, fmt.Sprint("trial ", *s.BestTrial))
		}
	}
	if trials == nil {
		return nil
	}
	return []string{"Excluded despite a better result, because a seed of the configuration violates the constraint: " + plural.Few(trials, mostRows) + "."}
}
