package analysis

import (
	"slices"

	"swath/results"
	"swath/sweeps"
)

// recoveries is the set of metric constraints that some trials violated during training, and satisfied later.
type recoveries []string

// add adds the constraints that a trial has recovered from. A failed or discarded trial is no evidence.
func (known *recoveries) add(r *results.Row) {
	for _, name := range r.Recovered {
		if r.State == sweeps.TrialFinished && !slices.Contains(*known, name) {
			*known = append(*known, name)
		}
	}
}

// infeasible reports whether a trial makes its configuration infeasible. A trial that was stopped early does so too, or early stopping
// would hide the seeds that violate a constraint. The exceptions are a metric that it had not yet reported, and a constraint that the
// other trials have recovered from, such as one on a sparsity that grows gradually.
func (known recoveries) infeasible(r *results.Row, metric string) bool {
	if r.Stopped() {
		return slices.ContainsFunc(r.Breaks, func(name string) bool { return !slices.Contains(known, name) })
	}
	v, has := r.Metrics[metric]
	return has && isFinite(v) && r.State == sweeps.TrialFinished && r.Violation > 0
}

// feasible reports whether none of a configuration's trials makes it infeasible.
func (known recoveries) feasible(trials []*results.Row, metric string) bool {
	return !slices.ContainsFunc(trials, func(r *results.Row) bool { return known.infeasible(r, metric) })
}

// recoveriesOf returns the constraints that any of the trials has recovered from.
func recoveriesOf(trials []*results.Row) (known recoveries) {
	for _, r := range trials {
		known.add(r)
	}
	return known
}
