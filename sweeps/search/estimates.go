package search

import (
	"cmp"
	"fmt"
	"slices"
)

// An estimate is a result that was measured under other conditions, such as fewer epochs or a smaller model. It shows which regions are
// good, but its value is not the one that its point would have now. Estimates come in groups, one for each source, because the values
// of different sources are not comparable.

// MeanResult returns the mean result of a point that ran several times. Every run must satisfy the constraints, so of those the worst counts.
func MeanResult(point Point, results []Result) Result {
	m := Result{Point: point, Costs: make([]float64, len(results[0].Costs)), ConstraintExcess: slices.Clone(results[0].ConstraintExcess)}
	n := float64(len(results))
	for _, r := range results {
		m.Value += r.Value / n
		for i, cost := range r.Costs {
			m.Costs[i] += cost / n
		}
		for i, over := range r.ConstraintExcess {
			m.ConstraintExcess[i] = max(m.ConstraintExcess[i], over)
		}
	}
	return m
}

// WithEstimates puts estimates before the results of a history. A result replaces the estimate at its point, and the mean difference of such
// pairs shifts the other estimates of the group. Otherwise a model would attribute that difference to the parameters.
func (h History) WithEstimates(s Space, groups [][]Result) History {
	if len(groups) == 0 {
		return h
	}
	measured := map[string]Result{}
	for _, r := range h.Results {
		measured[s.keyWithBudget(r.Point)] = r
	}
	var estimates []Result
	for _, group := range groups {
		var unmeasured []Result
		var pairs [][2][]float64 // an estimate and the result at its point, both flattened
		for _, estimate := range s.averageDuplicates(group) {
			if r, has := measured[s.keyWithBudget(estimate.Point)]; has {
				pairs = append(pairs, [2][]float64{estimate.flatten(), r.flatten()})
			} else {
				unmeasured = append(unmeasured, estimate)
			}
		}
		for _, estimate := range unmeasured {
			v := estimate.flatten()
			goals := len(estimate.Costs)
			for i := range v {
				v[i] += meanDifference(pairs, i)
			}
			estimates = append(estimates, Result{Point: estimate.Point, Value: v[0], Costs: v[1 : 1+goals], ConstraintExcess: v[1+goals:], Estimate: true})
		}
	}
	h.Results = append(estimates, h.Results...)
	return h
}

func (r Result) flatten() []float64 {
	return slices.Concat([]float64{r.Value}, r.Costs, r.ConstraintExcess)
}

// meanDifference is by how much the second of each pair exceeds the first in one of their numbers; 0 if no pair has both.
func meanDifference(pairs [][2][]float64, i int) float64 {
	sum, n := 0.0, 0.0
	for _, pair := range pairs {
		if d := pair[1][i] - pair[0][i]; isFinite(d) {
			sum, n = sum+d, n+1
		}
	}
	return sum / max(n, 1)
}

// budgetCoordinates returns the coordinates of a point in the dimensions that have a target budget.
func (s Space) budgetCoordinates(p Point) (budget []float64) {
	for i := range s {
		if s[i].Aim != 0 {
			budget = append(budget, p[i])
		}
	}
	return budget
}

func (s Space) keyWithBudget(p Point) string {
	return fmt.Sprint(s.pointKey(p), s.budgetCoordinates(p))
}

// averageDuplicates returns one result for each point and budget: the mean, as over seeds.
func (s Space) averageDuplicates(results []Result) (list []Result) {
	var order []string
	at := map[string][]Result{}
	for _, r := range results {
		key := s.keyWithBudget(r.Point)
		if at[key] == nil {
			order = append(order, key)
		}
		at[key] = append(at[key], r)
	}
	for _, key := range order {
		list = append(list, MeanResult(at[key][0].Point, at[key]))
	}
	return list
}

// NextEstimate returns the first of the best estimates, up to limit, whose point was not tried; nil if there is none. The groups take turns, and
// each offers only its better half.
func (h History) NextEstimate(s Space, groups [][]Result, limit int) Point {
	var best [][]Point
	for _, group := range groups {
		list := s.sortBestFirst(slices.DeleteFunc(s.averageDuplicates(group), func(r Result) bool {
			return !isFinite(r.Value) || (h.IsExcluded != nil && h.IsExcluded(r.Point))
		}))
		best = append(best, list[:(len(list)+1)/2])
	}
	if len(best) == 0 {
		return nil
	}
	unavailable := h.unavailablePoints(s)
	offered := map[string]bool{}
	for rank := range limit {
		for _, list := range best {
			if rank >= len(list) || len(offered) == limit {
				continue
			}
			offered[s.pointKey(list[rank])] = true
			if !unavailable.has(list[rank]) {
				return list[rank]
			}
		}
	}
	return nil
}

// sortBestFirst sorts the points of results. Those with a larger budget come first, because they were good enough to get it.
func (s Space) sortBestFirst(results []Result) (points []Point) {
	if len(results) > 0 && len(results[0].Costs) > 1 {
		return bestByParetoRank(results, len(results))
	}
	slices.SortStableFunc(results, func(a, b Result) int {
		return cmp.Or(cmp.Compare(a.violation(), b.violation()), slices.Compare(s.budgetCoordinates(b.Point), s.budgetCoordinates(a.Point)), cmp.Compare(a.Value, b.Value))
	})
	for _, r := range results {
		points = append(points, r.Point)
	}
	return points
}
