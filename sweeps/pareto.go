package sweeps

import (
	"cmp"
	"math"
	"slices"
)

// Cost maps a value of a metric to a scale where smaller is better.
func (g Goal) Cost(value float64) float64 {
	if g == Maximize {
		return -value
	}
	return value
}

// ParetoFronts sorts points by Pareto dominance. A point dominates another one if none of its costs is higher and at least
// one is lower. No point dominates the points of the first front. Only points of the first front dominate those of
// the second, and so on. At most this many fronts are made; 0 means all. A front has the indices of its points,
// ascending. A point with a cost that is NaN is on no front.
//
// Two costs take n log n steps. More costs take up to n steps for each point of a front.
func ParetoFronts(costs [][]float64, maxFronts int) [][]int {
	var order []int
	for i, c := range costs {
		if !slices.ContainsFunc(c, math.IsNaN) {
			order = append(order, i)
		}
	}
	// In this order no point is dominated by a later one.
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(slices.Compare(costs[a], costs[b]), cmp.Compare(a, b)) })
	var fronts [][]int
	for _, i := range order {
		at, _ := slices.BinarySearchFunc(fronts, costs[i], func(front []int, c []float64) int {
			if isDominated(costs, front, c) {
				return -1
			}
			return 1
		})
		switch {
		case at < len(fronts):
			fronts[at] = append(fronts[at], i)
		case maxFronts == 0 || at < maxFronts:
			fronts = append(fronts, []int{i})
		}
	}
	for _, front := range fronts {
		slices.Sort(front)
	}
	return fronts
}

// isDominated reports whether a point of the front dominates c. The points of the front must be in the order in which
// ParetoFronts sorts them.
func isDominated(costs [][]float64, front []int, c []float64) bool {
	for k := len(front) - 1; k >= 0; k-- {
		if other := costs[front[k]]; weaklyDominates(other, c) && !slices.Equal(other, c) {
			return true
		}
		if len(c) <= 2 { // the second cost falls along a front, so its last point decides
			return false
		}
	}
	return false
}

// weaklyDominates reports whether no cost of a point is higher than that of another.
func weaklyDominates(a, b []float64) bool {
	for i := range a {
		if a[i] > b[i] {
			return false
		}
	}
	return true
}
