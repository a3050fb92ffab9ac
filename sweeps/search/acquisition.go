package search

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
)

// How maximizeImprovement searches for the point with the largest expected improvement.
const (
	globalCandidates  = 500  // drawn from the whole space
	localCandidates   = 300  // drawn around the five best known points
	refinedCandidates = 5    // how many of the best candidates are refined
	forcedChoiceShare = 0.15 // share of proposals that leave the best trial's choice, see drawForcedChoice
)

// candidate is a point and the logarithm of its expected improvement.
type candidate struct {
	point Point
	score float64
}

// logImprovement is log(φ(z) + z·Φ(z)), exact also where the sum underflows (Ament et al. 2023,
// arXiv 2310.20708).
func logImprovement(z float64) float64 {
	if z > -5 {
		return math.Log(normalPDF(z) + z*normalCDF(z))
	}
	q := 1 / (z * z)
	return -z*z/2 - halfLog2Pi + math.Log(q) + math.Log1p(-3*q+15*q*q)
}

const halfLog2Pi = 0.9189385332046727

func normalPDF(z float64) float64 { return math.Exp(-z*z/2 - halfLog2Pi) }

// noisePenalty lowers the score of a point that the model knows well: another trial there would mostly measure noise
// (Huang et al. 2006).
func (g *gaussianProcess) noisePenalty(deviation float64) float64 {
	return math.Log(1 - math.Sqrt(g.noise/(deviation*deviation+g.noise)))
}

// logExpectedImprovement is the logarithm of the expected improvement at features x.
func (g *gaussianProcess) logExpectedImprovement(x []float64) float64 {
	mean, deviation := g.predict(x)
	return logImprovement((g.best-mean)/deviation) + math.Log(deviation) + g.noisePenalty(deviation) + g.logFeasibility(x, nil)
}

// logExpectedImprovementGradient is like logExpectedImprovement, and computes its gradient with respect to the numbers among the features.
func (g *gaussianProcess) logExpectedImprovementGradient(x, gradient []float64) float64 {
	mean, deviation := g.predict(x)
	solveUpper(g.chol, g.solution)
	z := (g.best - mean) / deviation
	byMean, byDeviation := -z+2/-z, z*z+3 // the limits for small z
	if z > -5 {
		h := normalPDF(z) + z*normalCDF(z)
		byMean = normalCDF(z) / h
		byDeviation = normalPDF(z) / h
	}
	byMean /= deviation
	byDeviation /= deviation
	totalVariance := deviation*deviation + g.noise
	byDeviation += math.Sqrt(g.noise) * deviation / (totalVariance * math.Sqrt(totalVariance) * (1 - math.Sqrt(g.noise/totalVariance)))
	clear(gradient)
	for i, p := range g.warpedPoints {
		pointWeight := byMean*g.alpha[i] + byDeviation*g.solution[i]/deviation
		for d := range g.space {
			if g.space[d].Choices == 0 {
				gradient[d] += pointWeight * (g.covarianceSlopes[i]*g.weight[d]*(g.warpedQuery[d]-p[d]) - parabolaSlope(g.warpedQuery[d], p[d]))
			}
		}
	}
	for d := range g.space {
		if g.space[d].Choices == 0 {
			gradient[d] += byDeviation / deviation * parabolaSlope(g.warpedQuery[d], g.warpedQuery[d])
			gradient[d] *= g.warps[d].derivative(x[d])
		}
	}
	return logImprovement(z) + math.Log(deviation) + g.noisePenalty(deviation)
}

// drawForcedChoice sometimes returns a choice that the proposal must take; otherwise the dimension is -1. Some dimensions exist
// only with certain choices. The model knows little of the dimensions that the best trial lacks. Otherwise the
// search would stay with the second-best optimizer for ever.
func (s Space) drawForcedChoice(best Point, r *rand.Rand) (dimension int, choice float64) {
	var parents []int
	for i := range s {
		if p := s[i].Parent; (len(s[i].When) > 0 || s[i].Exists != nil) && s[p].Choices > 1 && !math.IsNaN(best[p]) && !slices.Contains(parents, p) {
			parents = append(parents, p)
		}
	}
	if len(parents) == 0 || r.Float64() >= forcedChoiceShare {
		return -1, 0
	}
	p := parents[r.IntN(len(parents))]
	choice = float64(r.IntN(s[p].Choices - 1))
	if choice >= best[p] {
		choice++
	}
	return p, choice
}

// maximizeImprovement returns the untried point with the largest expected improvement that it finds; nil if it finds none.
func (g *gaussianProcess) maximizeImprovement(unavailable unavailablePoints, r *rand.Rand) Point {
	means := make([]float64, len(g.results))
	for i := range means {
		means[i], _ = g.predict(g.featuresAtTargetBudget(i))
		means[i] += 1e6 * min(g.results[i].violation(), 1e6) // points that violate a constraint come last
	}
	bestKnown := sortedIndices(means)[:min(len(means), 5)]

	forcedDim, choice := g.space.drawForcedChoice(g.results[bestKnown[0]].Point, r)
	var candidates []candidate
	consider := func(p Point) {
		if (forcedDim < 0 || p[forcedDim] == choice) && !unavailable.has(p) {
			candidates = append(candidates, candidate{p, g.logExpectedImprovement(g.space.features(p))})
		}
	}
	for range globalCandidates {
		consider(g.space.Random(r))
	}
	steps := []float64{0.2, 0.05, 0.01}
	for i := range localCandidates {
		consider(g.space.RandomNeighbor(g.results[bestKnown[i%len(bestKnown)]].Point, steps[i%len(steps)], 2/float64(len(g.space)), r))
	}
	if len(candidates) == 0 {
		return nil
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	best := candidates[0]
	for _, c := range candidates[:min(len(candidates), refinedCandidates)] {
		c = g.refineCandidate(c, unavailable, forcedDim, r)
		if c.score > best.score {
			best = c
		}
	}
	return best.point
}

// refineCandidate improves a candidate by local search: first the real numbers by their gradient, then integers and choices
// one at a time.
func (g *gaussianProcess) refineCandidate(c candidate, unavailable unavailablePoints, forcedDim int, r *rand.Rand) candidate {
	for range 3 {
		before := c.score
		c = g.refineContinuous(c, unavailable)
		for d := range g.space {
			if d != forcedDim && !math.IsNaN(c.point[d]) {
				c = g.refineDiscrete(c, unavailable, d, r)
			}
		}
		if c.score-before < 1e-3 {
			break
		}
	}
	return c
}

func (g *gaussianProcess) refineContinuous(c candidate, unavailable unavailablePoints) candidate {
	x := g.space.features(c.point)
	var freeDims []int
	for d := range g.space {
		if g.space[d].Choices == 0 && !g.space[d].Integer && g.space[d].Aim == 0 && !math.IsNaN(c.point[d]) {
			freeDims = append(freeDims, d)
		}
	}
	if len(freeDims) == 0 {
		return c
	}
	freeValues, fullGradient := make([]float64, len(freeDims)), make([]float64, len(x))
	for i, d := range freeDims {
		freeValues[i] = x[d]
	}
	minimizeLBFGS(func(u, gradient []float64) float64 {
		for i, d := range freeDims {
			x[d] = min(max(u[i], 0), 1)
		}
		value := -g.logExpectedImprovementGradient(x, fullGradient) - g.logFeasibility(x, fullGradient)
		for i, d := range freeDims {
			gradient[i] = -fullGradient[d]
			if beyond := u[i] - x[d]; beyond != 0 { // outside of the space: a penalty
				value += 50 * beyond * beyond
				gradient[i] = 100 * beyond
			}
		}
		return value
	}, freeValues, 15)
	p := slices.Clone(c.point)
	for i, d := range freeDims {
		p[d] = g.space[d].fromUnit(freeValues[i])
	}
	g.space.applyConditions(p) // a condition may read a real number
	if score := g.logExpectedImprovement(g.space.features(p)); score > c.score && !unavailable.has(p) {
		return candidate{p, score}
	}
	return c
}

// refineDiscrete tries every other choice of a dimension, or integers around its value.
func (g *gaussianProcess) refineDiscrete(c candidate, unavailable unavailablePoints, d int, r *rand.Rand) candidate {
	dim := &g.space[d]
	keepIfBetter := func(value float64) {
		if value == c.point[d] {
			return
		}
		p := slices.Clone(c.point)
		p[d] = value
		for i := range g.space {
			if math.IsNaN(p[i]) { // the dimension may exist after the change
				p[i] = g.space[i].randomValue(r)
			}
		}
		g.space.applyConditions(p)
		if score := g.logExpectedImprovement(g.space.features(p)); score > c.score && !unavailable.has(p) {
			c = candidate{p, score}
		}
	}
	switch {
	case dim.Choices > 0:
		for v := range dim.Choices {
			keepIfBetter(float64(v))
		}
	case dim.Integer, dim.Cell != nil:
		for _, step := range []float64{0.1, 0.03, 0.01, 0} {
			for _, sign := range []float64{1, -1} {
				value := dim.fromUnit(dim.toUnit(c.point[d]) + sign*step)
				if value == c.point[d] && dim.Integer {
					value = min(max(value+sign, dim.Low), dim.High)
				}
				keepIfBetter(value)
			}
		}
	}
	return c
}
