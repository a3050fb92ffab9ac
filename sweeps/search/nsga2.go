package search

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"swath/sweeps"
)

// maxParents is how many of the best points have children.
const maxParents = 15

// NSGA2 proposes points for several goals at once: children of two points that few others dominate (Deb et al. 2002, A
// fast and elitist multiobjective genetic algorithm). There are no generations, so no worker waits for another one.
func NSGA2(s Space, h History, seed uint64) Proposal {
	number := h.trialCount()
	parents := bestByParetoRank(h.Results, maxParents)
	if number < maxParents || len(parents) < 2 {
		return proposeHaltonPoint(s, h, seed, number, maxParents)
	}
	r := newRand(seed, number, 'n')
	unavailable := h.unavailablePoints(s)
	// The parents are sorted, so the lower of two positions wins a tournament.
	parent := func() Point { return parents[min(r.IntN(len(parents)), r.IntN(len(parents)))] }
	for range candidateDraws {
		step := 0.3 * math.Pow(0.1, r.Float64()) // mostly small, sometimes a jump
		p := s.RandomNeighbor(s.crossover(parent(), parent(), r), step, 1/float64(len(s)), r)
		if !unavailable.has(p) {
			return Proposal{Point: p, Reason: "a crossover of two configurations from the Pareto front"}
		}
	}
	return Proposal{Point: unavailable.findAvailable(s.Random(r), r), Reason: "random: the crossovers of the Pareto front were tried"}
}

// bestByParetoRank returns the best points, front by front. Within a front, points with a larger crowding distance come
// first. Points that violate a constraint follow.
func bestByParetoRank(results []Result, limit int) (points []Point) {
	costs := feasibleCosts(results)
	for _, front := range sweeps.ParetoFronts(costs, 0) {
		gaps := crowdingDistances(costs, front)
		slices.SortStableFunc(front, func(a, b int) int { return cmp.Compare(gaps[b], gaps[a]) })
		for _, i := range front {
			points = append(points, results[i].Point)
			if len(points) == limit {
				return points
			}
		}
	}
	var infeasible []Result
	for _, f := range results {
		if v := f.violation(); v > 0 && !math.IsInf(v, 1) {
			infeasible = append(infeasible, f)
		}
	}
	slices.SortStableFunc(infeasible, func(a, b Result) int { return cmp.Compare(a.violation(), b.violation()) })
	for _, f := range infeasible[:min(len(infeasible), limit-len(points))] {
		points = append(points, f.Point)
	}
	return points
}

// feasibleCosts returns the costs of each result. A result that failed or violates a constraint gets NaN, which is on no front.
func feasibleCosts(results []Result) [][]float64 {
	costs := make([][]float64, len(results))
	for i, f := range results {
		costs[i] = f.Costs
		if f.violation() > 0 || slices.ContainsFunc(f.Costs, func(v float64) bool { return !isFinite(v) }) {
			costs[i] = []float64{math.NaN()}
		}
	}
	return costs
}

// crowdingDistances returns the crowding distance of each point of a front: the distance between its neighbours, summed over the
// goals. The ends of the front have no neighbour on one side, so their distance is infinite.
func crowdingDistances(costs [][]float64, front []int) map[int]float64 {
	gap := map[int]float64{}
	for k := range costs[front[0]] {
		order := slices.Clone(front)
		slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(costs[a][k], costs[b][k]) })
		first, last := order[0], order[len(order)-1]
		width := costs[last][k] - costs[first][k]
		gap[first], gap[last] = math.Inf(1), math.Inf(1)
		for i := 1; i < len(order)-1 && width > 0; i++ {
			gap[order[i]] += (costs[order[i+1]][k] - costs[order[i-1]][k]) / width
		}
	}
	return gap
}

// crossover draws a child of two points. Each of its numbers lies between the parents' numbers, or a little beyond one of
// them.
func (s Space) crossover(a, b Point, r *rand.Rand) Point {
	p := make(Point, len(s))
	for i := range s {
		d := &s[i]
		switch {
		case math.IsNaN(a[i]) && math.IsNaN(b[i]):
			p[i] = d.randomValue(r)
		case math.IsNaN(b[i]), r.Float64() < 0.5 && !math.IsNaN(a[i]):
			p[i] = a[i]
		case math.IsNaN(a[i]), d.Choices > 0:
			p[i] = b[i]
		default:
			from, to := d.toUnit(a[i]), d.toUnit(b[i])
			p[i] = d.fromUnit(from + (1.4*r.Float64()-0.2)*(to-from))
		}
	}
	return s.applyConditions(p)
}
