package analysis

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat/distuv"

	"swath/results"
)

// This file is a Bayesian functional analysis of variance. The standardized objective is a sum of components, normal noise and
// rare outliers. There is a component for each parameter, and one for each pair. A component is either absent, or a sum of basis functions with normal coefficients (a
// spike-and-slab prior), so an interval can include zero. A Gibbs sampler draws from the posterior.
//
// All components are fitted together. A parameter therefore gains nothing from being correlated with an important one, as it is after an
// adaptive search.

// component is the effect of a parameter, or what a pair of parameters adds to their separate effects.
type component struct {
	a, b  int     // the indices of the parameters; equal for a single one
	prior float64 // the probability that it is present
	// nuisance is true if it is fitted, but is no part of the variance that is divided.
	nuisance bool
	// columns span its basis functions. They are orthogonal over the trials, and their coefficients have the same prior variance.
	columns      [][]float64
	squares      []float64 // of each column
	coefficients []float64 // of the current draw
	optima       []int     // of a single parameter: in each draw, the trial in which its effect is lowest
}

// effectSizes are the standard deviations that a component may have if it is present. Each is equally likely.
var effectSizes = [...]float64{0.04, 0.1, 0.25, 0.5, 1}

// maxPairs limits the interactions in the model. It allows all pairs of eight parameters.
const maxPairs = 28

// componentsOf returns the components of parameters with these basis functions. Of too many pairs, it takes those that fit y best.
func componentsOf(shapes [][]basisFunction, y []float64) (list []*component) {
	type pair struct {
		a, b int
		fit  float64
	}
	var pairs []pair
	rest := slices.Clone(y)
	for a := range shapes {
		list = append(list, newComponent(a, a, shapes[a], 0.5))
		for _, s := range leadingBasisFunctions(shapes[a]) {
			floats.AddScaled(rest, -floats.Dot(rest, s.values)/float64(len(y)), s.values)
		}
	}
	// The sampler begins with the parameter that fits best, because a correlated one would take many steps to give its effect back.
	slices.SortStableFunc(list, func(c, d *component) int { return cmp.Compare(d.explainedSquares(y), c.explainedSquares(y)) })
	product := make([]float64, len(y))
	for b := range shapes {
		for a := range b {
			p := pair{a: a, b: b}
			for _, s := range leadingBasisFunctions(shapes[a]) {
				floats.MulTo(product, rest, s.values)
				for _, t := range leadingBasisFunctions(shapes[b]) {
					p.fit = max(p.fit, math.Abs(floats.Dot(product, t.values)))
				}
			}
			pairs = append(pairs, p)
		}
	}
	slices.SortStableFunc(pairs, func(p, q pair) int { return cmp.Compare(q.fit, p.fit) })
	for _, p := range pairs[:min(len(pairs), maxPairs)] {
		// The more parameters there are, the less likely is each pair.
		list = append(list, newComponent(p.a, p.b, interactionBasis(shapes[p.a], shapes[p.b]), 0.5/float64(len(shapes))))
	}
	return slices.DeleteFunc(list, func(c *component) bool { return len(c.columns) == 0 })
}

// leadingBasisFunctions returns the most likely basis functions of a parameter.
func leadingBasisFunctions(shapes []basisFunction) []basisFunction {
	return shapes[:min(len(shapes), 3)]
}

func newComponent(a, b int, shapes []basisFunction, prior float64) *component {
	c := &component{a: a, b: b, prior: prior}
	if len(shapes) == 0 {
		return c
	}
	total := 0.0
	for _, s := range shapes {
		total += s.weight
	}
	gram := mat.NewSymDense(len(shapes), nil)
	for i, s := range shapes {
		for j, t := range shapes[:i+1] {
			gram.SetSym(i, j, math.Sqrt(s.weight*t.weight)/total*floats.Dot(s.values, t.values))
		}
	}
	var eigen mat.EigenSym
	if !eigen.Factorize(gram, true) {
		return c
	}
	var vectors mat.Dense
	eigen.VectorsTo(&vectors)
	for j, squares := range eigen.Values(nil) {
		if squares < 1e-9 {
			continue
		}
		column := make([]float64, len(shapes[0].values))
		for i, s := range shapes {
			floats.AddScaled(column, vectors.At(i, j)*math.Sqrt(s.weight/total), s.values)
		}
		c.columns = append(c.columns, column)
		c.squares = append(c.squares, squares)
	}
	c.coefficients = make([]float64, len(c.columns))
	return c
}

// explainedSquares returns the sum of squares of y that the component can explain alone, shrunk as by its prior.
func (c *component) explainedSquares(y []float64) (squares float64) {
	for j, column := range c.columns {
		dot := floats.Dot(column, y)
		squares += dot * dot / (c.squares[j] + 1)
	}
	return squares
}

// drawCoefficients draws the component given all others, updates the residuals, and returns the component's sum of squares.
func (c *component) drawCoefficients(residuals []float64, noise float64, random *rand.Rand) (squares float64) {
	var buffer [maxCategories + maxDegree]float64
	fits := buffer[:len(c.columns)] // to the residuals without this component
	for j, column := range c.columns {
		fits[j] = floats.Dot(column, residuals) + c.squares[j]*c.coefficients[j]
	}
	// The size is drawn first, with the coefficients integrated out. The last entry stands for an absent component.
	var odds, determinants [len(effectSizes) + 1]float64
	for i, size := range effectSizes {
		ratio := size * size / noise
		determinant := 1.0
		gain := 0.0
		for j, fit := range fits {
			spread := 1 + ratio*c.squares[j]
			determinant *= spread
			gain += fit * fit / spread
		}
		odds[i] = gain * ratio / noise / 2
		determinants[i] = determinant
	}
	largest := floats.Max(odds[:])
	for i := range effectSizes {
		odds[i] = math.Exp(odds[i]-largest) / math.Sqrt(determinants[i]) * c.prior / float64(len(effectSizes))
	}
	odds[len(effectSizes)] = math.Exp(-largest) * (1 - c.prior)
	chosen := 0
	for u := random.Float64() * floats.Sum(odds[:]); chosen < len(effectSizes) && u >= odds[chosen]; chosen++ {
		u -= odds[chosen]
	}
	for j, column := range c.columns {
		next := 0.0
		if chosen < len(effectSizes) {
			precision := c.squares[j] + noise/(effectSizes[chosen]*effectSizes[chosen])
			next = fits[j]/precision + math.Sqrt(noise/precision)*random.NormFloat64()
		}
		if next != c.coefficients[j] {
			floats.AddScaled(residuals, c.coefficients[j]-next, column)
		}
		c.coefficients[j] = next
		squares += next * next * c.squares[j]
	}
	return squares
}

func (c *component) recordOptimum() {
	effect := make([]float64, len(c.columns[0]))
	for j, column := range c.columns {
		floats.AddScaled(effect, c.coefficients[j], column)
	}
	c.optima = append(c.optima, floats.MinIdx(effect))
}

// drawOutliers draws for each trial whether it is an outlier, such as a collapse that its parameters do not explain, and of what size.
// It updates the residuals, and returns the outliers' sum of squares. Without outliers, whichever parameter has an unusual value in such
// a trial would get the credit for it. The other trials then have a mean other than 0, which it draws too.
func drawOutliers(outliers, residuals []float64, noise float64, random *rand.Rand) (squares float64) {
	const prior, variance = 0.02, 9.0
	n := float64(len(residuals))
	kept := variance / (variance + noise)
	against := (1 - prior) / prior / math.Sqrt(1-kept)
	for i := range residuals {
		r := residuals[i] + outliers[i]
		outliers[i] = 0
		if random.Float64()*(1+against*math.Exp(-r*r*kept/noise/2)) < 1 {
			outliers[i] = kept*r + math.Sqrt(kept*noise)*random.NormFloat64()
		}
		residuals[i] = r - outliers[i]
		squares += outliers[i] * outliers[i]
	}
	floats.AddConst(math.Sqrt(noise/n)*random.NormFloat64()-floats.Sum(residuals)/n, residuals)
	return squares
}

// sampleVarianceShares returns draws of the share of the variance of y that each component has, by draw and then by component. The noise has the rest.
// y has mean 0 and variance 1.
func sampleVarianceShares(components []*component, y []float64, random *rand.Rand) (draws [][]float64) {
	// A few trials allow many explanations, and a chain seldom leaves the one that it has found. So chains are added until their mean is
	// precise. Many trials allow one explanation, and each step takes longer.
	minChains := min(max(240/len(y), 2), 8)
	maxChains := min(max(1920/len(y), 1), 3*len(y), 64) // the intervals of very few trials are far wider than this error
	chainMeans := make([][]float64, len(components))
	for chains := 1; chains <= maxChains; chains++ {
		chain := sampleChain(components, y, random)
		draws = append(draws, chain...)
		for i := range components {
			sum := 0.0
			for _, shares := range chain {
				sum += shares[i]
			}
			chainMeans[i] = append(chainMeans[i], sum/float64(len(chain)))
		}
		if chains >= minChains && !slices.ContainsFunc(chainMeans, isImprecise) {
			break
		}
	}
	return draws
}

// isImprecise reports whether the 95% interval of a share's mean over the chains is wider than ±0.03.
func isImprecise(chainMeans []float64) bool {
	_, _, margin := results.MeanWithInterval(chainMeans)
	return margin > 0.03
}

// sampleChain returns the draws of one chain after its warm-up.
func sampleChain(components []*component, y []float64, random *rand.Rand) (draws [][]float64) {
	const work, priorNoise = 60_000, 0.05
	n := float64(len(y))
	steps := min(max(work/len(y), 80), 250)
	warmUp := steps / 3
	residuals := slices.Clone(y)
	outliers := make([]float64, len(y))
	noise := 1.0
	for _, c := range components {
		clear(c.coefficients)
	}
	for step := range steps {
		shares := make([]float64, len(components))
		for i, c := range components {
			squares := c.drawCoefficients(residuals, noise, random)
			if !c.nuisance {
				shares[i] = squares / (n - 1)
			}
		}
		unexplained := drawOutliers(outliers, residuals, noise, random) / n
		noise = (priorNoise + floats.Dot(residuals, residuals)) / distuv.ChiSquared{K: n + 1, Src: random}.Rand()
		if step < warmUp { // much noise lets a chain forget its start, so that chains find different explanations
			noise = max(noise, 2*math.Pow(0.005, float64(step)/float64(warmUp)))
			continue
		}
		floats.Scale(1/(floats.Sum(shares)+noise+unexplained), shares)
		draws = append(draws, shares)
		for _, c := range components {
			if c.a == c.b && !c.nuisance {
				c.recordOptimum()
			}
		}
	}
	return draws
}
