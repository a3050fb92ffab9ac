package search

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

// A search may limit its results: the value must be small, while other numbers stay within bounds. Results that keep the
// limits rank before the others, and the others by how far they break them (Deb 2000). The Gaussian process has a model of
// each limit, and multiplies the expected improvement with the probability that a point keeps them (Gardner et al. 2014).

// violation says how far a result violates the constraints; 0 if it satisfies them.
func (r Result) violation() (sum float64) {
	for _, over := range r.ConstraintExcess {
		if math.IsNaN(over) {
			return math.Inf(1)
		}
		sum += max(0, over)
	}
	return sum
}

// penalizedValues returns finite values by which results sort. Results that violate a constraint have the largest values.
func penalizedValues(results []Result) []float64 {
	values, _ := imputeDiverged(results)
	var infeasible []int
	for i, r := range results {
		if r.violation() > 0 {
			infeasible = append(infeasible, i)
		}
	}
	if len(infeasible) == 0 {
		return values
	}
	slices.SortStableFunc(infeasible, func(a, b int) int {
		return cmp.Or(cmp.Compare(results[a].violation(), results[b].violation()), cmp.Compare(values[a], values[b]))
	})
	worst := slices.Max(values)
	step := max(worst-slices.Min(values), math.Abs(worst)*1e-6, 1e-9)
	for rank, i := range infeasible {
		values[i] = worst + float64(rank+1)*step
	}
	return values
}

// constraintModel is a model of how far results lie beyond a limit. threshold is the value of the model at the limit.
type constraintModel struct {
	*gaussianProcess
	threshold float64
}

// fitConstraints lets the process respect the limits of a history.
func (g *gaussianProcess) fitConstraints(h History) {
	if len(h.Results) == 0 || len(h.Results[0].ConstraintExcess) == 0 {
		return
	}
	for k := range h.Results[0].ConstraintExcess {
		excessHistory := History{RunningPoints: h.RunningPoints}
		for _, r := range h.Results {
			excessHistory.Results = append(excessHistory.Results, Result{Point: r.Point, Value: r.ConstraintExcess[k]})
		}
		if model, ok := fitGaussianProcess(g.space, excessHistory); ok {
			g.constraintModels = append(g.constraintModels, constraintModel{model, model.toModelScale(0)})
		}
	}
	if len(g.constraintModels) == 0 { // no trial has reported a metric
		return
	}
	// The improvement is over the best result that satisfies the constraints, or over the worst one if none does.
	g.best = math.Inf(1)
	worst := math.Inf(-1)
	for i, r := range g.results {
		mean, _ := g.predict(g.featuresAtTargetBudget(i))
		worst = max(worst, mean)
		if r.violation() == 0 {
			g.best = min(g.best, mean)
		}
	}
	g.best = min(g.best, worst)
}

// toModelScale returns the value on the model's scale that stands for a result.
func (g *gaussianProcess) toModelScale(result float64) float64 {
	return g.interpolateScale(result, func(i int) float64 { return g.results[i].Value }, func(i int) float64 { return g.values[i] })
}

// fromModelScale is the inverse of toModelScale.
func (g *gaussianProcess) fromModelScale(at float64) float64 {
	return g.interpolateScale(at, func(i int) float64 { return g.values[i] }, func(i int) float64 { return g.results[i].Value })
}

// interpolateScale converts a value between the scale of the results and the model's scale. Both are known at the results, and the way
// between two results is straight.
func (g *gaussianProcess) interpolateScale(v float64, from, to func(result int) float64) float64 {
	last := len(g.results) - 1
	for last > 0 && !isFinite(g.results[last].Value) {
		last--
	}
	// The results are sorted, so the first two different ones around v, or the ones at the nearer end, give the slope.
	i := sort.Search(last+1, func(i int) bool { return from(i) >= v })
	low, high := min(max(i-1, 0), last), min(i, last)
	for low > 0 && from(low) == from(high) {
		low--
	}
	for high < last && from(low) == from(high) {
		high++
	}
	slope := 1.0
	if width := from(high) - from(low); width > 0 {
		slope = (to(high) - to(low)) / width
	}
	return to(low) + slope*(v-from(low))
}

// logFeasibility is the logarithm of the probability that a point satisfies the constraints. It adds the gradient with respect to the numbers
// among the features, unless gradient is nil.
func (g *gaussianProcess) logFeasibility(x, gradient []float64) (sum float64) {
	const step = 1e-5
	for _, b := range g.constraintModels {
		at := b.logProbabilitySatisfied(x)
		sum += at
		for d := range gradient {
			if g.space[d].Choices == 0 {
				before := x[d]
				x[d] += step
				gradient[d] += (b.logProbabilitySatisfied(x) - at) / step
				x[d] = before
			}
		}
	}
	return sum
}

func (b constraintModel) logProbabilitySatisfied(x []float64) float64 {
	mean, deviation := b.predict(x)
	z := (b.threshold - mean) / math.Sqrt(deviation*deviation+b.noise)
	if z > -5 {
		return math.Log(normalCDF(z))
	}
	return -z*z/2 - halfLog2Pi - math.Log(-z) - 1/(z*z)
}
