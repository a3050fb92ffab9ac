package search

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// process is a Gaussian process: a model that predicts the mean and the uncertainty of the value at any point. The
// value is the sum of a parabola in each number and of a remainder. Around its best point a loss is nearly parabolic,
// so few results show where that point is. The kernel of the remainder is Matérn 5/2 with a length for each
// dimension. Two choices have distance 0 or 1.
type process struct {
	space  Space
	known  []Result    // the results that it is fitted to, the best first
	points [][]float64 // features of the known points, then of running trials
	bends  []bend      // the scale of each dimension
	bent   [][]float64 // the points on these scales
	values []float64   // results after squash, then predictions for running trials
	weight []float64   // 1/length² of each dimension
	choice []bool      // whether a dimension has choices
	noise  float64     // variance of the noise
	chol   []float64   // lower triangle of the covariance's Cholesky factor, row by row
	alpha  []float64   // covariance⁻¹ · values
	falls  []float64   // for each pair of points, how fast the covariance falls; see matern
	terms  [][]float64 // of the parabolas, for each point; see parabolas
	best   float64     // the lowest mean at a known point
	bounds []bound     // models of the limits

	near, nearFalls, solved, here, place []float64 // scratch of predict
}

// The priors of the lengths and of the noise. The centre of the lengths grows with the number
// of dimensions (Hvarfner et al. 2024, arXiv 2402.02229).
const (
	amplitude       = 0.5  // variance of the remainder
	curvature       = 0.25 // variance of each slope and curvature of the parabolas
	lengthCentre    = math.Sqrt2
	noiseCentre     = -5.0
	noiseDeviation  = 0.75
	fitIterations   = 30
	smallestPivot   = 1e-12
	alwaysUncertain = 1e-8

	// The time to fit a model grows with the third power of the number of results. With many results, the model sees
	// the best ones and an even share of the others. Its lengths and its noise are fitted to still fewer.
	modelled = 200
	fitted   = 100
)

var lengthDeviation = math.Sqrt(3)

// features returns the coordinates that the kernel sees. A missing number is in the middle of its range. A missing
// choice is a choice of its own.
func (s Space) features(p Point) []float64 {
	x := make([]float64, len(s))
	for i := range s {
		switch {
		case !math.IsNaN(p[i]):
			x[i] = s[i].unit(p[i])
		case s[i].Choices > 0:
			x[i] = -1
		default:
			x[i] = 0.5
		}
	}
	return x
}

// aimed returns the features of a point if it were proposed.
func (s Space) aimed(p Point) []float64 { return s.features(s.settle(slices.Clone(p))) }

// aimed returns the features of a known point, or of a running trial, if it were proposed.
func (g *process) aimed(i int) []float64 {
	if i < len(g.known) {
		return g.space.aimed(g.known[i].Point)
	}
	return g.points[i]
}

// apart is the squared distance of two features in one dimension.
func (d *Dimension) apart(a, b float64) float64 {
	if d.Choices == 0 {
		return (a - b) * (a - b)
	}
	if a == b {
		return 0
	}
	return 1
}

// distance is the squared distance of two points on the model's scales.
func (g *process) distance(a, b []float64) (squared float64) {
	for d, w := range g.weight {
		apart := a[d] - b[d]
		if apart != 0 && g.choice[d] {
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

// parabolas fills in the terms of the parabolas at features x: for each number a linear and a quadratic term, on a
// scale from -1 to 1. The dot product of two points' terms is the covariance of their parabolas.
func (s Space) parabolas(x, terms []float64) []float64 {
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

// fit fits the process to a history. It returns false if the results do not suffice.
func fit(s Space, h History) (*process, bool) {
	values, ok := finite(h.Finished)
	if !ok || len(values) < 2 {
		return nil, false
	}
	values = squash(values)
	order := sortedIndices(values)
	if len(order) > modelled {
		order = slices.Concat(order[:modelled/2], evenly(order[modelled/2:], modelled/2))
	}
	g := &process{space: s}
	for _, i := range order {
		g.known, g.values = append(g.known, h.Finished[i]), append(g.values, values[i])
		g.points = append(g.points, s.features(h.Finished[i].Point))
	}
	few := &process{space: s, points: evenly(g.points, fitted), values: evenly(g.values, fitted)}
	setting := few.settings()
	if !g.set(setting) {
		return nil, false
	}
	g.scratch()
	if len(h.Running) > 0 {
		// The model's own mean stands for the result of a running trial. This changes no mean, but removes the
		// uncertainty at that point, so the next proposal goes elsewhere.
		means := make([]float64, len(h.Running))
		features := make([][]float64, len(h.Running))
		for i, p := range h.Running {
			features[i] = s.aimed(p)
			means[i], _ = g.predict(features[i])
		}
		g.points, g.values = append(g.points, features...), append(g.values, means...)
		if !g.set(setting) {
			return nil, false
		}
		g.scratch()
	}
	g.best = math.Inf(1)
	for i := range g.points {
		mean, _ := g.predict(g.aimed(i))
		g.best = min(g.best, mean)
	}
	return g, true
}

// evenly returns at most this many items, evenly spread over a list and with its first one.
func evenly[T any](list []T, most int) []T {
	if len(list) <= most {
		return list
	}
	out := make([]T, most)
	for i := range out {
		out[i] = list[i*len(list)/most]
	}
	return out
}

// settings returns the setting that explains the values best: the logarithms of the lengths and of the noise, and the shares
// of the bends if they explain more.
func (g *process) settings() []float64 {
	dims := len(g.space)
	straight := make([]float64, dims+1)
	for d := range dims {
		straight[d] = math.Log(0.5) + math.Log(float64(dims))/4
	}
	straight[dims] = noiseCentre
	surprise := minimise(g.surprise, straight, fitIterations)
	bent := slices.Clone(straight)
	for d := range g.space {
		bent = append(bent, g.space[d].bendCentre(), g.space[d].bendCentre())
	}
	if minimise(g.surprise, bent, fitIterations/2) < surprise {
		return bent
	}
	return straight
}

func (g *process) scratch() {
	n := len(g.points)
	g.near = make([]float64, n)
	g.nearFalls = make([]float64, n)
	g.solved = make([]float64, n)
	g.here, g.place = make([]float64, 2*len(g.space)), make([]float64, len(g.space))
}

// set computes the covariance and its Cholesky factor for a setting. It returns false if the covariance is singular.
func (g *process) set(setting []float64) bool {
	n, dims := len(g.points), len(g.space)
	if len(g.chol) != n*n {
		g.chol = make([]float64, n*n)
		g.weight = make([]float64, dims)
		g.falls = make([]float64, n*(n-1)/2)
		g.bends, g.choice = make([]bend, dims), make([]bool, dims)
		for d := range g.space {
			g.choice[d] = g.space[d].Choices > 0
		}
		for len(g.bent) < n {
			g.bent, g.terms = append(g.bent, make([]float64, dims)), append(g.terms, make([]float64, 2*dims))
		}
	}
	for d := range g.weight {
		g.weight[d] = math.Exp(-2 * setting[d])
		g.bends[d] = (bend{})
		if len(setting) > dims+1 {
			g.bends[d] = newBend(setting[dims+1+2*d], setting[dims+2+2*d])
		}
	}
	g.noise = math.Exp(setting[dims])
	for i, p := range g.points {
		g.space.parabolas(g.scaled(p, g.bent[i]), g.terms[i])
	}
	pair := 0
	for i := range n {
		row := g.chol[i*n : i*n+i+1]
		for j := range i {
			row[j], g.falls[pair] = matern(g.distance(g.bent[i], g.bent[j]))
			row[j] += floats.Dot(g.terms[i], g.terms[j])
			pair++
		}
		row[i] = amplitude + floats.Dot(g.terms[i], g.terms[i]) + g.noise + alwaysUncertain
	}
	if !factorise(g.chol, n) {
		return false
	}
	g.alpha = append(g.alpha[:0], g.values...)
	solveLower(g.chol, g.alpha)
	solveUpper(g.chol, g.alpha)
	return true
}

// surprise is the negative logarithm of the posterior density of a setting, up to a constant.
func (g *process) surprise(setting, gradient []float64) float64 {
	clear(gradient)
	if !g.set(setting) {
		return 1e10
	}
	n, dims := len(g.points), len(g.space)
	value := 0.0
	for i := range n {
		value += 0.5*g.values[i]*g.alpha[i] + math.Log(g.chol[i*n+i])
	}
	// slopes has the derivative by each covariance, and falls the part of it that goes through the distances.
	slopes, pair := invert(g.chol, n), 0
	falls := make([]float64, n*n)
	for i := range n {
		for j := range i {
			slope := slopes[i*n+j] - g.alpha[i]*g.alpha[j]
			slopes[i*n+j], slopes[j*n+i] = slope, slope
			falls[i*n+j], falls[j*n+i] = slope*g.falls[pair], slope*g.falls[pair]
			pair++
		}
		slopes[i*n+i] -= g.alpha[i] * g.alpha[i]
		gradient[dims] += 0.5 * slopes[i*n+i] * g.noise
	}
	x, square := make([]float64, n), make([]float64, n)
	for d, w := range g.weight {
		for i, p := range g.bent {
			x[i] = p[d]
		}
		if g.space[d].Choices > 0 {
			for i := range n {
				for j, fall := range falls[i*n : i*n+i] {
					gradient[d] += fall * w * g.space[d].apart(x[i], x[j])
				}
			}
			continue
		}
		// Half of the sum of fall·(x-y)² over all pairs is the sum of x²·Σfall - x·Σfall·y.
		bends := len(setting) > dims+1
		for i := range n {
			square[i] = (2*x[i] - 1) * (2*x[i] - 1)
		}
		for i, v := range x {
			row := falls[i*n : i*n+n]
			away := w * (v*floats.Sum(row) - floats.Dot(row, x))
			gradient[d] += v * away
			if bends {
				row = slopes[i*n : i*n+n]
				// The slopes of the parabolas at v, summed; see parabolaSlope.
				pull := 2*curvature*(2*floats.Dot(row, x)-floats.Sum(row)+2*(2*v-1)*floats.Dot(row, square)) - away
				low, high := g.bends[d].slopes(g.points[i][d])
				gradient[dims+1+2*d] += pull * low
				gradient[dims+2+2*d] += pull * high
			}
		}
	}
	centre := lengthCentre + math.Log(float64(dims))/2
	for d := range dims {
		z := (setting[d] - centre) / lengthDeviation
		value += 0.5*z*z + setting[d] // the density of the length, not of its logarithm
		gradient[d] += z/lengthDeviation + 1
	}
	z := (setting[dims] - noiseCentre) / noiseDeviation
	gradient[dims] += z / noiseDeviation
	value += 0.5 * z * z
	for i := dims + 1; i < len(setting); i++ {
		z := (setting[i] - g.space[(i-dims-1)/2].bendCentre()) / bendDeviation
		gradient[i] += z / bendDeviation
		value += 0.5 * z * z
	}
	return value
}

// predict returns the mean and the standard deviation at features x. It leaves the covariances with the known points
// in g.near. g.solved is then the solution of the lower triangular system for g.near. g.place is x on the model's scales.
func (g *process) predict(x []float64) (mean, deviation float64) {
	at := g.scaled(x, g.place)
	terms := g.space.parabolas(at, g.here)
	for i, p := range g.bent {
		g.near[i], g.nearFalls[i] = matern(g.distance(p, at))
		g.near[i] += floats.Dot(terms, g.terms[i])
	}
	copy(g.solved, g.near)
	solveLower(g.chol, g.solved)
	variance := amplitude + floats.Dot(terms, terms) - floats.Dot(g.solved, g.solved)
	return floats.Dot(g.near, g.alpha), math.Sqrt(max(1e-12, variance))
}

// factorise replaces the lower triangle of a symmetric matrix by its Cholesky factor. It returns false if there is
// none.
func factorise(a []float64, n int) bool {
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

// invert returns the inverse of the matrix whose Cholesky factor is l.
func invert(l []float64, n int) []float64 {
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
