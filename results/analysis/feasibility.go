package analysis

import (
	"slices"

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
