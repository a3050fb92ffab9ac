package figures

import (
	"fmt"

	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// cache holds results that take a pass over all trials, and that several figures need. The maps are keyed by parameter names.
type cache struct {
	rows        []results.Row // from which the results were computed
	goals       map[string]sweeps.Goal
	importances map[string]analysis.Importances
	distinct    map[string][]any
	groups      map[string][]trialGroup
	bestFirst   map[string][]trialGroup
}

// WithCache returns data whose figures share intermediate results, which makes a series of figures of a large sweep much faster. File, Conclusion
// and the content of Rows must not change afterwards. It is not safe for concurrent use.
func (d Data) WithCache() Data {
	d.cache = &cache{
		rows: d.Rows, goals: results.GoalsOf(d.File), importances: map[string]analysis.Importances{}, distinct: map[string][]any{},
		groups: map[string][]trialGroup{}, bestFirst: map[string][]trialGroup{},
	}
	return d
}

// validCache returns the cache. It is empty and keeps nothing if there is none, or if this copy of the data has other rows.
func (d Data) validCache() cache {
	if c := d.cache; c != nil && len(c.rows) == len(d.Rows) && len(c.rows) > 0 && &c.rows[0] == &d.Rows[0] {
		return *c
	}
	return cache{}
}

// memoize returns the result for the names, and computes it if the map does not have it. Callers must not modify the result.
func memoize[T any](known map[string]T, names []string, compute func() T) T {
	key := fmt.Sprintf("%q", names)
	v, has := known[key]
	if !has {
		v = compute()
		if known != nil {
			known[key] = v
		}
	}
	return v
}

// goal returns the goal of the metric; empty if it has none.
func (d Data) goal() sweeps.Goal {
	if d.cache != nil {
		return d.cache.goals[d.Metric]
	}
	return results.GoalsOf(d.File)[d.Metric]
}

// Importances returns the importance of each parameter for the objective.
func (d Data) Importances() analysis.Importances {
	if c := d.Conclusion; c != nil && c.Metric == d.File.Objective.Name {
		return c.Importances()
	}
	return memoize(d.validCache().importances, nil, func() analysis.Importances { return analysis.ImportancesOf(d.File, d.Rows) })
}
