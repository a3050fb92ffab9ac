package search

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// For a space of D dimensions, a slice of hyperparameters has:
//
//	[0, D)       the logarithm of each dimension's length
//	D            the logarithm of the noise variance
//	[D+1, 3D+1)  optionally, two parameters of each dimension's input warp

// gaussianProcess is a Gaussian process: a model that predicts the mean and the uncertainty of the value at any point. The
// value is the sum of a parabola in each number and of a remainder. Around its best point a loss is nearly parabolic,
// so few results show where that point is. The kernel of the remainder is Matérn 5/2 with a length for each
// dimension. Two choices have distance 0 or 1.
type gaussianProcess struct {
	space            Space
	results          []Result          // the results that it is fitted to, the best first
	points           [][]float64       // features of the known points, then of running trials
	warps            []inputWarp       // the scale of each dimension
	warpedPoints     [][]float64       // the points on these scales
	values           []float64         // results after compressOutliers, then predictions for running trials
	weight           []float64         // 1/length² of each dimension
	isCategorical    []bool            // whether a dimension has choices
	noise            float64           // variance of the noise
	chol             []float64         // lower triangle of the covariance's Cholesky factor, row by row
	alpha            []float64         // covariance⁻¹ · values
	kernelSlopes     []float64         // for each pair of points, how fast the covariance falls; see matern
	terms            [][]float64       // of the parabolas, for each point; see quadraticTerms
	best             float64           // the lowest mean at a known point
	constraintModels []constraintModel // models of the metric constraints

	covariances, covarianceSlopes, solution, queryTerms, warpedQuery []float64 // scratch of predict
}

// The priors of the lengths and of the noise. The centre of the lengths grows with the number
// of dimensions (Hvarfner et al. 2024, arXiv 2402.02229).
const (
	amplitude      = 0.5  // variance of the remainder
	curvature      = 0.25 // variance of each slope and curvature of the parabolas
	lengthCentre   = math.Sqrt2
	noiseCentre    = -5.0
	noiseDeviation = 0.75
	fitIterations  = 30
	smallestPivot  = 1e-12
	jitter         = 1e-8

	// The time to fit a model grows with the third power of the number of results. With many results, the model sees
	// the best ones and an even share of the others. Its lengths and its noise are fitted to still fewer.
	maxModelResults = 200
	maxFitResults   = 100
)

var lengthDeviation = math.Sqrt(3)

// features returns the coordinates that the kernel sees. A missing number is in the middle of its range. A missing
// choice is a choice of its own.
func (s Space) features(p Point) []float64 {
	x := make([]float64, len(s))
	for i := range s {
		switch {
		case !math.IsNaN(p[i]):
			x[i] = s[i].toUnit(p[i])
		case s[i].Choices > 0:
			x[i] = -1
		default:
			x[i] = 0.5
		}
	}
	return x
}

// featuresAtTargetBudget returns the features of a point if it were proposed.
func (s Space) featuresAtTargetBudget(p Point) []float64 {
	return s.features(s.applyConditions(slices.Clone(p)))
}

// featuresAtTargetBudget returns the features of a known point, or of a running trial, if it were proposed.
func (g *gaussianProcess) featuresAtTargetBudget(i int) []float64 {
	if i < len(g.results) {
		return g.space.featuresAtTargetBudget(g.results[i].Point)
	}
	return g.points[i]
}

// squaredDistance is the squared distance of two features in one dimension.
func (d *Dimension) squaredDistance(a, b float64) float64 {
	if d.Choices == 0 {
		return (a - b) * (a - b)
	}
	if a == b {
		return 0
	}
	return 1
}

// squaredDistance is the squared distance of two points on the model's scales.
func (g *gaussianProcess) squaredDistance(a, b []float64) (squared float64) {
	for d, w := range g.weight {
		apart := a[d] - b[d]
		if apart != 0 && g.isCategorical[d] {
			apart = 1
		}
		squared += w * apart * apart
	}
	return squared
}

// matern returns the covariance of two points with this squared distance. fall is minus twice the derivative of the
// covariance with respect to the squared distance.
func matern(squared float64) (covariance, fall float64) {
	r := math.Sqrt(5 * squared)
	e := amplitude * math.Exp(-r)
	return (1 + r + r*r/3) * e, 5.0 / 3 * (1 + r) * e
}

// quadraticTerms fills in the terms of the parabolas at features x: for each number a linear and a quadratic term, on a
// scale from -1 to 1. The dot product of two points' terms is the covariance of their parabolas.
func (s Space) quadraticTerms(x, terms []float64) []float64 {
	for d := range s {
		if s[d].Choices == 0 {
			u := 2*x[d] - 1
			terms[2*d], terms[2*d+1] = math.Sqrt(curvature)*u, math.Sqrt(curvature)*u*u
		}
	}
	return terms
}

// parabolaSlope is the derivative of this covariance with respect to the number x, where the other point has y.
func parabolaSlope(x, y float64) float64 {
	x, y = 2*x-1, 2*y-1
	return curvature * 2 * y * (1 + 2*x*y)
}

// fitGaussianProcess fits the process to a history. It returns false if the results do not suffice.
func fitGaussianProcess(s Space, h History) (*gaussianProcess, bool) {
	values, ok := imputeDiverged(h.Results)
	if !ok || len(values) < 2 {
		return nil, false
	}
	values = compressOutliers(values)
	order := sortedIndices(values)
	if len(order) > maxModelResults {
		order = slices.Concat(order[:maxModelResults/2], subsampleEvenly(order[maxModelResults/2:], maxModelResults/2))
	}
	g := &gaussianProcess{space: s}
	for _, i := range order {
		g.results = append(g.results, h.Results[i])
		g.values = append(g.values, values[i])
		g.points = append(g.points, s.features(h.Results[i].Point))
	}
	subset := &gaussianProcess{space: s, points: subsampleEvenly(g.points, maxFitResults), values: subsampleEvenly(g.values, maxFitResults)}
	hyperparameters := subset.fitHyperparameters()
	if !g.setHyperparameters(hyperparameters) {
		return nil, false
	}
	g.allocateScratch()
	if len(h.RunningPoints) > 0 {
		// The model's own mean stands for the result of a running trial. This changes no mean, but removes the
		// uncertainty at that point, so the next proposal goes elsewhere.
		means := make([]float64, len(h.RunningPoints))
		features := make([][]float64, len(h.RunningPoints))
		for i, p := range h.RunningPoints {
			features[i] = s.featuresAtTargetBudget(p)
			means[i], _ = g.predict(features[i])
		}
		g.points = append(g.points, features...)
		g.values = append(g.values, means...)
		if !g.setHyperparameters(hyperparameters) {
			return nil, false
		}
		g.allocateScratch()
	}
	g.best = math.Inf(1)
	for i := range g.points {
		mean, _ := g.predict(g.featuresAtTargetBudget(i))
		g.best = min(g.best, mean)
	}
	return g, true
}

// subsampleEvenly returns at most this many items, evenly spread over a list and with its first one.
func subsampleEvenly[T any](list []T, limit int) []T {
	if len(list) <= limit {
		return list
	}
	out := make([]T, limit)
	for i := range out {
		out[i] = list[i*len(list)/limit]
	}
	return out
}

// fitHyperparameters returns the hyperparameters that explain the values best: the logarithms of the lengths and of the noise, and the shares
// of the input warps if they explain more.
func (g *gaussianProcess) fitHyperparameters() []float64 {
	dims := len(g.space)
	unwarped := make([]float64, dims+1)
	for d := range dims {
		unwarped[d] = math.Log(0.5) + math.Log(float64(dims))/4
	}
	unwarped[dims] = noiseCentre
	unwarpedCost := minimizeLBFGS(g.negativeLogPosterior, unwarped, fitIterations)
	warped := slices.Clone(unwarped)
	for d := range g.space {
		warped = append(warped, g.space[d].warpPriorMean(), g.space[d].warpPriorMean())
	}
	if minimizeLBFGS(g.negativeLogPosterior, warped, fitIterations/2) < unwarpedCost {
		return warped
	}
	return unwarped
}

func (g *gaussianProcess) allocateScratch() {
	n := len(g.points)
	g.covariances = make([]float64, n)
	g.covarianceSlopes = make([]float64, n)
	g.solution = make([]float64, n)
	g.queryTerms, g.warpedQuery = make([]float64, 2*len(g.space)), make([]float64, len(g.space))
}

// setHyperparameters computes the covariance and its Cholesky factor for a set of hyperparameters. It returns false if the covariance is singular.
func (g *gaussianProcess) setHyperparameters(hyperparameters []float64) bool {
	n, dims := len(g.points), len(g.space)
	if len(g.chol) != n*n {
		g.chol = make([]float64, n*n)
		g.weight = make([]float64, dims)
		g.kernelSlopes = make([]float64, n*(n-1)/2)
		g.warps, g.isCategorical = make([]inputWarp, dims), make([]bool, dims)
		for d := range g.space {
			g.isCategorical[d] = g.space[d].Choices > 0
		}
		for len(g.warpedPoints) < n {
			g.warpedPoints = append(g.warpedPoints, make([]float64, dims))
			g.terms = append(g.terms, make([]float64, 2*dims))
		}
	}
	for d := range g.weight {
		g.weight[d] = math.Exp(-2 * hyperparameters[d])
		g.warps[d] = inputWarp{}
		if len(hyperparameters) > dims+1 {
			g.warps[d] = newInputWarp(hyperparameters[dims+1+2*d], hyperparameters[dims+2+2*d])
		}
	}
	g.noise = math.Exp(hyperparameters[dims])
	for i, p := range g.points {
		g.space.quadraticTerms(g.warpFeatures(p, g.warpedPoints[i]), g.terms[i])
	}
	pair := 0
	for i := range n {
		row := g.chol[i*n : i*n+i+1]
		for j := range i {
			row[j], g.kernelSlopes[pair] = matern(g.squaredDistance(g.warpedPoints[i], g.warpedPoints[j]))
			row[j] += floats.Dot(g.terms[i], g.terms[j])
			pair++
		}
		row[i] = amplitude + floats.Dot(g.terms[i], g.terms[i]) + g.noise + jitter
	}
	if !choleskyInPlace(g.chol, n) {
		return false
	}
	g.alpha = append(g.alpha[:0], g.values...)
	solveLower(g.chol, g.alpha)
	solveUpper(g.chol, g.alpha)
	return true
}

// negativeLogPosterior is the negative logarithm of the posterior density of a set of hyperparameters, up to a constant.
func (g *gaussianProcess) negativeLogPosterior(hyperparameters, gradient []float64) float64 {
	clear(gradient)
	if !g.setHyperparameters(hyperparameters) {
		return 1e10
	}
	n, dims := len(g.points), len(g.space)
	value := 0.0
	for i := range n {
		value += 0.5*g.values[i]*g.alpha[i] + math.Log(g.chol[i*n+i])
	}
	// slopes has the derivative by each covariance, and falls the part of it that goes through the distances.
	slopes := invertFromCholesky(g.chol, n)
	pair := 0
	falls := make([]float64, n*n)
	for i := range n {
		for j := range i {
			slope := slopes[i*n+j] - g.alpha[i]*g.alpha[j]
			slopes[i*n+j], slopes[j*n+i] = slope, slope
			falls[i*n+j], falls[j*n+i] = slope*g.kernelSlopes[pair], slope*g.kernelSlopes[pair]
			pair++
		}
		slopes[i*n+i] -= g.alpha[i] * g.alpha[i]
		gradient[dims] += 0.5 * slopes[i*n+i] * g.noise
	}
	x, square := make([]float64, n), make([]float64, n)
	for d, w := range g.weight {
		for i, p := range g.warpedPoints {
			x[i] = p[d]
		}
		if g.space[d].Choices > 0 {
			for i := range n {
				for j, fall := range falls[i*n : i*n+i] {
					gradient[d] += fall * w * g.space[d].squaredDistance(x[i], x[j])
				}
			}
			continue
		}
		// Half of the sum of fall·(x-y)² over all pairs is the sum of x²·Σfall - x·Σfall·y.
		isWarped := len(hyperparameters) > dims+1
		for i := range n {
			square[i] = (2*x[i] - 1) * (2*x[i] - 1)
		}
		for i, v := range x {
			row := falls[i*n : i*n+n]
			away := w * (v*floats.Sum(row) - floats.Dot(row, x))
			gradient[d] += v * away
			if isWarped {
				row = slopes[i*n : i*n+n]
				// The slopes of the parabolas at v, summed; see parabolaSlope.
				pull := 2*curvature*(2*floats.Dot(row, x)-floats.Sum(row)+2*(2*v-1)*floats.Dot(row, square)) - away
				low, high := g.warps[d].parameterDerivatives(g.points[i][d])
				gradient[dims+1+2*d] += pull * low
				gradient[dims+2+2*d] += pull * high
			}
		}
	}
	centre := lengthCentre + math.Log(float64(dims))/2
	for d := range dims {
		z := (hyperparameters[d] - centre) / lengthDeviation
		value += 0.5*z*z + hyperparameters[d] // the density of the length, not of its logarithm
		gradient[d] += z/lengthDeviation + 1
	}
	z := (hyperparameters[dims] - noiseCentre) / noiseDeviation
	gradient[dims] += z / noiseDeviation
	value += 0.5 * z * z
	for i := dims + 1; i < len(hyperparameters); i++ {
		z := (hyperparameters[i] - g.space[(i-dims-1)/2].warpPriorMean()) / warpPriorDeviation
		gradient[i] += z / warpPriorDeviation
		value += 0.5 * z * z
	}
	return value
}

// predict returns the mean and the standard deviation at features x. It leaves the covariances with the known points
// in g.covariances. g.solution is then the solution of the lower triangular system for g.covariances. g.warpedQuery is x on the model's scales.
func (g *gaussianProcess) predict(x []float64) (mean, deviation float64) {
	at := g.warpFeatures(x, g.warpedQuery)
	terms := g.space.quadraticTerms(at, g.queryTerms)
	for i, p := range g.warpedPoints {
		g.covariances[i], g.covarianceSlopes[i] = matern(g.squaredDistance(p, at))
		g.covariances[i] += floats.Dot(terms, g.terms[i])
	}
	copy(g.solution, g.covariances)
	solveLower(g.chol, g.solution)
	variance := amplitude + floats.Dot(terms, terms) - floats.Dot(g.solution, g.solution)
	return floats.Dot(g.covariances, g.alpha), math.Sqrt(max(1e-12, variance))
}

// choleskyInPlace replaces the lower triangle of a symmetric matrix by its Cholesky factor. It returns false if there is
// none.
func choleskyInPlace(a []float64, n int) bool {
	for i := range n {
		row := a[i*n : i*n+i+1]
		for j := range i {
			other := a[j*n : j*n+j+1]
			row[j] = (row[j] - floats.Dot(row[:j], other[:j])) / other[j]
		}
		pivot := row[i] - floats.Dot(row[:i], row[:i])
		if !(pivot > smallestPivot) { // NaN, too
			return false
		}
		row[i] = math.Sqrt(pivot)
	}
	return true
}

func solveLower(l, b []float64) {
	n := len(b)
	for i := range n {
		row := l[i*n : i*n+i+1]
		b[i] = (b[i] - floats.Dot(row[:i], b[:i])) / row[i]
	}
}

func solveUpper(l, b []float64) {
	n := len(b)
	for i := n - 1; i >= 0; i-- {
		b[i] /= l[i*n+i]
		floats.AddScaled(b[:i], -b[i], l[i*n:i*n+i])
	}
}

// invertFromCholesky returns the inverse of the matrix whose Cholesky factor is l.
func invertFromCholesky(l []float64, n int) []float64 {
	columns := make([]float64, n*n) // row j holds column j of the factor's inverse, from j on
	for j := range n {
		c := columns[j*n : j*n+n]
		c[j] = 1 / l[j*n+j]
		for i := j + 1; i < n; i++ {
			c[i] = -floats.Dot(l[i*n+j:i*n+i], c[j:i]) / l[i*n+i]
		}
	}
	out := make([]float64, n*n)
	for i := range n {
		for j := 0; j <= i; j++ {
			v := floats.Dot(columns[i*n+i:i*n+n], columns[j*n+i:j*n+n])
			out[i*n+j], out[j*n+i] = v, v
		}
	}
	return out
}
