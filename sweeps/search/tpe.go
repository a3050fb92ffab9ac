package search

import (
	"math"
	"math/rand/v2"
	"slices"
)

// The constants of the tree-structured Parzen estimator (Watanabe 2023, arXiv 2304.11127). It has one kernel over all
// dimensions, so it learns which values are good together.
const (
	goodShare      = 0.1
	maxGoodResults = 25
	candidateDraws = 64
	widthFactor    = 0.7
	minBandwidth   = 0.005
)

// parzenEstimator is a density over the space: a kernel around each point, and a uniform part.
type parzenEstimator struct {
	space          Space
	points         [][]float64      // in units; NaN where a dimension does not exist
	weight         []float64        // of each kernel, then of the uniform part; their sum is 1
	width          []float64        // bandwidth of the kernels, for each number
	spread         float64          // share of a choice's kernel that is spread over all choices
	logWeights     []float64        // the logarithms of the weights
	numericKernels [][]normalKernel // by dimension and point; nil for a dimension with choices
}

// normalKernel is a point's kernel in one numeric dimension. The zero value is uniform, for a point that lacks the dimension.
type normalKernel struct {
	center        float64
	halfPrecision float64 // half of 1/width²
	logNormalizer float64 // allows for the part of the kernel beyond the bounds
}

// unitCoordinates returns the coordinates that a density sees. It does not see a dimension with a target budget.
func (s Space) unitCoordinates(p Point) []float64 {
	x := make([]float64, len(s))
	for i := range s {
		x[i] = s[i].toUnit(p[i])
		if s[i].Aim != 0 {
			x[i] = math.NaN()
		}
	}
	return x
}

// newParzenEstimator makes a density from points, each with its weight.
func newParzenEstimator(s Space, points [][]float64, weight []float64) *parzenEstimator {
	n := float64(len(points))
	e := &parzenEstimator{space: s, points: points, width: make([]float64, len(s)), spread: min(max(2/(n+1), 0.05), 0.8)}
	sum := 0.0
	for _, w := range weight {
		sum += w
	}
	uniform := 1.0
	if len(points) > 0 {
		uniform = sum / n // the uniform part weighs as much as one point
	}
	for _, w := range append(slices.Clone(weight), uniform) {
		e.weight = append(e.weight, w/(sum+uniform))
		e.logWeights = append(e.logWeights, math.Log(w/(sum+uniform)))
	}
	shrink := math.Pow(max(1, n), -1/(float64(len(s))+4))
	e.numericKernels = make([][]normalKernel, len(s))
	for d := range s {
		if s[d].Choices > 0 {
			continue
		}
		// The range of the dimension counts as one point in the middle.
		count := 1.0
		mean := 0.5
		square := 1.0 / 3
		for _, p := range points {
			if !math.IsNaN(p[d]) {
				count++
				mean += p[d]
				square += p[d] * p[d]
			}
		}
		mean /= count
		least := max(minBandwidth, minBandwidth*10/min(100, n+1))
		if s[d].Integer && !s[d].Log {
			least = max(least, 0.25/(s[d].High-s[d].Low+1))
		}
		width := max(widthFactor*shrink*math.Sqrt(max(1e-8, square/count-mean*mean)), least)
		e.width[d] = width
		e.numericKernels[d] = make([]normalKernel, len(points))
		for i, p := range points {
			if x := p[d]; !math.IsNaN(x) {
				inside := normalCDF((1-x)/width) - normalCDF(-x/width)
				e.numericKernels[d][i] = normalKernel{center: x, halfPrecision: 0.5 / (width * width), logNormalizer: math.Log(width*inside) + halfLog2Pi}
			}
		}
	}
	return e
}

// logDensity is the logarithm of the density at a point in units. A dimension that only one of point and
// kernel has counts as uniform.
func (e *parzenEstimator) logDensity(x []float64) float64 {
	logs := slices.Clone(e.logWeights)
	kernels := logs[:len(e.points)]
	for d, v := range x {
		switch choices := float64(e.space[d].Choices); {
		case math.IsNaN(v): // the point lacks this dimension
		case choices == 0:
			for i, k := range e.numericKernels[d] {
				kernels[i] -= (v-k.center)*(v-k.center)*k.halfPrecision + k.logNormalizer
			}
		default:
			uniform := -math.Log(choices)
			same := math.Log(1 - e.spread + e.spread/choices)
			other := math.Log(e.spread / choices)
			for i, p := range e.points {
				switch {
				case math.IsNaN(p[d]):
					kernels[i] += uniform
				case p[d] == v:
					kernels[i] += same
				default:
					kernels[i] += other
				}
			}
			logs[len(kernels)] += uniform
		}
	}
	top := slices.Max(logs)
	sum := 0.0
	for _, v := range logs {
		if v > top-40 { // the others add nothing
			sum += math.Exp(v - top)
		}
	}
	return top + math.Log(sum)
}

// draw draws a random point from the density.
func (e *parzenEstimator) draw(r *rand.Rand) Point {
	kernel := 0
	u := r.Float64()
	for kernel < len(e.points) && u > e.weight[kernel] {
		u -= e.weight[kernel]
		kernel++
	}
	p := make(Point, len(e.space))
	for d := range e.space {
		dim := &e.space[d]
		center := math.NaN()
		if kernel < len(e.points) {
			center = e.points[kernel][d]
		}
		switch {
		case math.IsNaN(center), dim.Choices > 0 && r.Float64() < e.spread:
			p[d] = dim.randomValue(r)
		case dim.Choices > 0:
			p[d] = center
		default:
			low, high := normalCDF(-center/e.width[d]), normalCDF((1-center)/e.width[d])
			p[d] = dim.fromUnit(center + e.width[d]*normalQuantile(low+(high-low)*r.Float64()))
		}
	}
	return e.space.applyConditions(p)
}

// resultsOfOneBudget returns the results whose budgets are equal, where the space has a target budget. A density cannot tell a good point from
// a long training. It takes the largest budget that enough results have.
func (s Space) resultsOfOneBudget(results []Result) []Result {
	budget := slices.IndexFunc(s, func(d Dimension) bool { return d.Aim != 0 })
	if budget < 0 {
		return results
	}
	groups := map[float64][]Result{}
	least := math.Inf(1)
	for _, r := range results {
		at := r.Point[budget]
		groups[at] = append(groups[at], r)
		least = min(least, at)
	}
	longest := least
	for at, group := range groups {
		if len(group) >= max(len(s)+2, initialPointCount) {
			longest = max(longest, at)
		}
	}
	return groups[longest]
}

// TPE proposes a point that is likely among the good results and unlikely among the others.
func TPE(s Space, h History, seed uint64) Proposal {
	if h.isInInitialPhase() {
		return ProposeInitial(s, h, seed, h.trialCount())
	}
	r := newRand(seed, h.trialCount(), 't')
	unavailable := h.unavailablePoints(s)
	h.Results = s.resultsOfOneBudget(h.Results)
	values := penalizedValues(h.Results)
	order := sortedIndices(values)
	goodCount := min(maxGoodResults, int(math.Ceil(goodShare*float64(len(order)))))
	var good, bad [][]float64
	var goodWeight, badWeight []float64
	for rank, i := range order {
		x := s.unitCoordinates(h.Results[i].Point)
		if rank < goodCount {
			good = append(good, x)
			goodWeight = append(goodWeight, math.Log(float64(goodCount)+1)-math.Log(float64(rank)+1))
		} else {
			bad = append(bad, x)
			badWeight = append(badWeight, 1)
		}
	}
	for _, p := range h.RunningPoints { // so that parallel workers get different points
		bad = append(bad, s.unitCoordinates(p))
		badWeight = append(badWeight, 1)
	}
	likely, unlikely := newParzenEstimator(s, good, goodWeight), newParzenEstimator(s, bad, badWeight)
	var best Point
	bestScore := math.Inf(-1)
	for range candidateDraws {
		p := likely.draw(r)
		if unavailable.has(p) {
			continue
		}
		x := s.unitCoordinates(p)
		if score := likely.logDensity(x) - unlikely.logDensity(x); score > bestScore {
			best, bestScore = p, score
		}
	}
	if best == nil {
		return Proposal{Point: unavailable.findAvailable(s.Random(r), r), Reason: "random: all likely configurations were tried"}
	}
	return Proposal{Point: best, Reason: "density of the best results"}
}
