package search

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"swath/sweeps"
)

// With several goals, a result has one cost for each, of which smaller is better. The hypervolume of a Pareto front is the volume of the
// costs that it dominates, up to a reference point. A proposal maximizes the expected gain in that volume (hypervolume.go), times the
// probability that it satisfies the metric constraints (constraints.go).

// frontModel has a Gaussian process for each goal, and the costs that would improve the Pareto front, on the processes' scales.
type frontModel struct {
	space       Space
	goalModels  []*gaussianProcess // the first one also has the models of the metric constraints
	region      *improvementRegion
	startPoints []Point // where the search for a proposal begins

	means, deviations []float64 // scratch of logExpectedGain
}

// multiObjectiveBayes is [Bayes] for several goals: it proposes the point with the largest expected gain in hypervolume.
func multiObjectiveBayes(s Space, h History, seed uint64) Proposal {
	m, ok := fitFrontModel(s, h)
	if !ok {
		return ProposeInitial(s, h, seed, h.trialCount())
	}
	r := newRand(seed, h.trialCount(), 'v')
	unavailable := h.unavailablePoints(s)
	proposal := Proposal{Point: m.maximizeGain(unavailable, r), Reason: "largest expected gain in the hypervolume of the Pareto front"}
	if proposal.Point == nil {
		return Proposal{Point: unavailable.findAvailable(s.Random(r), r), Reason: "random: the configurations near the Pareto front were tried"}
	}
	for _, g := range m.goalModels {
		proposal.PredictedCosts = append(proposal.PredictedCosts, g.predictResult(proposal.Point))
	}
	return proposal
}

// fitFrontModel fits the model to a history. It returns false if a goal has too few results.
func fitFrontModel(s Space, h History) (*frontModel, bool) {
	goalCount := len(h.Results[0].Costs)
	m := &frontModel{space: s, means: make([]float64, goalCount), deviations: make([]float64, goalCount)}
	reference := make([]float64, goalCount)
	for k := range goalCount {
		goalHistory := History{RunningPoints: h.RunningPoints}
		for i, result := range h.Results {
			if i >= h.WarmStartCount || isFinite(result.Costs[k]) { // an earlier sweep may not have recorded this metric, which is no failure
				goalHistory.Results = append(goalHistory.Results, Result{Point: result.Point, Value: result.Costs[k]})
			}
		}
		g, ok := fitGaussianProcess(s, goalHistory)
		if !ok {
			return nil, false
		}
		// The reference is the worst result, so that the ends of the front count. It is no outlier on the model's scale; see compressOutliers.
		reference[k] = g.values[len(g.results)-1] // sorted, the best first
		m.goalModels = append(m.goalModels, g)
	}
	m.goalModels[0].fitConstraints(h)

	// The front has the model's means, so that a lucky result does not hide its neighborhood. A running trial counts with its
	// predicted costs if it probably satisfies the constraints, so that parallel trials aim at different parts of the front.
	m.startPoints = feasibleFront(h.Results)
	var front [][]float64
	for i, p := range slices.Concat(m.startPoints, h.RunningPoints) {
		const logOneHalf = -math.Ln2
		x := s.featuresAtTargetBudget(p)
		hasResult := i < len(m.startPoints)
		if hasResult || m.goalModels[0].logFeasibility(x, nil) > logOneHalf {
			m.predictIntoScratch(x)
			front = append(front, slices.Clone(m.means))
		}
	}
	m.region = newImprovementRegion(front, reference)
	if len(m.startPoints) == 0 {
		m.startPoints = bestByParetoRank(h.Results, refinedCandidates) // those that are closest to feasible
	}
	return m, true
}

// feasibleFront returns the points of the Pareto front of the results that satisfy the constraints.
func feasibleFront(results []Result) (points []Point) {
	for _, front := range sweeps.ParetoFronts(feasibleCosts(results), 1) {
		for _, i := range front {
			points = append(points, results[i].Point)
		}
	}
	return points
}

// predictIntoScratch overwrites m.means and m.deviations with the prediction of each goal at features x.
func (m *frontModel) predictIntoScratch(x []float64) {
	for k, g := range m.goalModels {
		m.means[k], m.deviations[k] = g.predict(x)
	}
}

// logExpectedGain is the logarithm of the expected gain at a point, times the probability that it satisfies the constraints.
func (m *frontModel) logExpectedGain(p Point) float64 {
	x := m.space.features(p)
	m.predictIntoScratch(x)
	return math.Log(m.region.expectedGain(m.means, m.deviations)+math.SmallestNonzeroFloat64) + m.goalModels[0].logFeasibility(x, nil)
}

// maximizeGain returns the untried point with the highest score that it finds; nil if it finds none. It samples the whole space and the
// neighborhood of the front, and then ever closer to the best candidates.
func (m *frontModel) maximizeGain(unavailable unavailablePoints, r *rand.Rand) Point {
	const perRound = 60
	s := m.space
	changeProbability := 2 / float64(len(s)) // for each dimension of a neighbor
	forcedDim, choice := -1, 0.0             // -1: no dimension has a forced choice
	if len(m.startPoints) > 0 {
		forcedDim, choice = s.drawForcedChoice(m.startPoints[r.IntN(len(m.startPoints))], r)
	}
	var candidates []candidate
	consider := func(p Point) {
		if (forcedDim < 0 || p[forcedDim] == choice) && !unavailable.has(p) {
			candidates = append(candidates, candidate{p, m.logExpectedGain(p)})
		}
	}

	// Distances of neighbors, as shares of each range.
	steps := []float64{0.3, 0.2, 0.2, 0.1, 0.1, 0.05, 0.02}
	for i := range localCandidates {
		consider(s.Random(r))
		if len(m.startPoints) > 0 {
			consider(s.RandomNeighbor(m.startPoints[r.IntN(len(m.startPoints))], steps[i%len(steps)], changeProbability, r))
		}
	}
	if len(candidates) == 0 {
		return nil
	}

	// Each round keeps the best candidates, and adds their neighbors.
	bestFirst := func(a, b candidate) int { return cmp.Compare(b.score, a.score) }
	for _, step := range steps {
		slices.SortStableFunc(candidates, bestFirst)
		kept := min(len(candidates), refinedCandidates)
		candidates = candidates[:kept]
		for i := range perRound {
			consider(s.RandomNeighbor(candidates[i%kept].point, step, changeProbability, r))
		}
	}
	return slices.MinFunc(candidates, bestFirst).point
}
