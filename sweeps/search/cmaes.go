package search

import (
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// initialStepSize is the standard deviation with which CMA-ES begins, as a fraction of each range.
const initialStepSize = 0.2

// cmaDistribution is the distribution of CMA-ES: a normal distribution over the numbers in the unit cube, and a probability for
// each choice.
type cmaDistribution struct {
	space          Space
	numericDims    []int // the dimensions that are no choices
	generationSize int   // how many results update the distribution at a time

	mean                     []float64
	step                     float64
	covariance               []float64 // covariance, row by row
	cholesky                 []float64 // lower triangle of its Cholesky factor
	covariancePath, stepPath []float64 // evolution paths of the shape and of the step: decaying sums of the moves
	generations              int
	choices                  [][]float64 // the probabilities of each dimension with choices
}

// CMAES proposes points from a normal distribution whose mean and covariance follow the better results (Hansen 2016,
// arXiv 1604.00772). Each proposal computes the distribution anew from all results, in the order of the trials.
func CMAES(s Space, h History, seed uint64) Proposal {
	number := h.trialCount()
	if h.isInInitialPhase() {
		return ProposeInitial(s, h, seed, number)
	}
	c := newCMADistribution(s)
	values := penalizedValues(h.Results)
	begin := min(len(values), initialPointCount)
	c.centerOn(h.Results[floats.MinIdx(values[:begin])].Point)
	for at := begin; at+c.generationSize <= len(values); at += c.generationSize {
		if !c.update(h.Results[at:at+c.generationSize], values[at:at+c.generationSize]) {
			break
		}
	}
	r := newRand(seed, number, 'c')
	unavailable := h.unavailablePoints(s)
	for range candidateDraws {
		if p := c.draw(r); !unavailable.has(p) {
			return Proposal{Point: p, Reason: "sampled from the distribution that CMA-ES fitted to the better results"}
		}
	}
	return Proposal{Point: unavailable.findAvailable(s.Random(r), r), Reason: "random: all likely configurations were tried"}
}

func newCMADistribution(s Space) *cmaDistribution {
	c := &cmaDistribution{space: s, step: initialStepSize, choices: make([][]float64, len(s))}
	for i := range s {
		if s[i].Choices > 0 {
			c.choices[i] = slices.Repeat([]float64{1 / float64(s[i].Choices)}, s[i].Choices)
		} else {
			c.numericDims = append(c.numericDims, i)
		}
	}
	n := len(c.numericDims)
	c.generationSize = 4 + int(3*math.Log(float64(max(1, len(s)))))
	c.covariancePath, c.stepPath = make([]float64, n), make([]float64, n)
	c.covariance, c.cholesky = make([]float64, n*n), make([]float64, n*n)
	for i := range n {
		c.covariance[i*n+i], c.cholesky[i*n+i] = 1, 1
	}
	return c
}

// centerOn puts the mean on a point.
func (c *cmaDistribution) centerOn(p Point) {
	c.mean = slices.Repeat([]float64{0.5}, len(c.numericDims))
	for i, d := range c.numericDims {
		if !math.IsNaN(p[d]) {
			c.mean[i] = c.space[d].toUnit(p[d])
		}
	}
}

// update updates the distribution with some results. It returns false if the covariance is degenerate.
func (c *cmaDistribution) update(results []Result, values []float64) bool {
	order := sortedIndices(values)
	weights := make([]float64, len(results)/2)
	for i := range weights {
		weights[i] = math.Log(float64(len(results)+1)/2) - math.Log(float64(i+1))
	}
	floats.Scale(1/floats.Sum(weights), weights)
	c.updateChoiceProbabilities(results, order, weights)

	n := len(c.numericDims)
	if n == 0 {
		return true
	}
	steps := make([][]float64, len(weights))
	move := make([]float64, n)
	for i, w := range weights {
		steps[i] = c.stepTo(results[order[i]].Point)
		floats.AddScaled(move, w, steps[i])
	}
	// The names of the constants are those of the paper.
	dims := float64(n)
	mu := 1 / floats.Dot(weights, weights)
	cc, cs := (4+mu/dims)/(dims+4+2*mu/dims), (mu+2)/(dims+mu+5)
	c1 := 2 / ((dims+1.3)*(dims+1.3) + mu)
	cmu := min(1-c1, 2*(mu-2+1/mu)/((dims+2)*(dims+2)+mu))
	damping := 1 + 2*max(0, math.Sqrt((mu-1)/(dims+1))-1) + cs
	expectedLength := math.Sqrt(dims) * (1 - 1/(4*dims) + 1/(21*dims*dims))

	floats.AddScaled(c.mean, c.step, move)
	whitenedMove := slices.Clone(move)
	solveLower(c.cholesky, whitenedMove)
	floats.Scale(1-cs, c.stepPath)
	floats.AddScaled(c.stepPath, math.Sqrt(cs*(2-cs)*mu), whitenedMove)
	c.generations++
	length := floats.Norm(c.stepPath, 2)
	steady := length/math.Sqrt(1-math.Pow(1-cs, 2*float64(c.generations))) < (1.4+2/(dims+1))*expectedLength
	floats.Scale(1-cc, c.covariancePath)
	if steady {
		floats.AddScaled(c.covariancePath, math.Sqrt(cc*(2-cc)*mu), move)
	}
	for i := range n {
		for j := range n {
			v := (1-c1-cmu)*c.covariance[i*n+j] + c1*c.covariancePath[i]*c.covariancePath[j]
			for k, w := range weights {
				v += cmu * w * steps[k][i] * steps[k][j]
			}
			c.covariance[i*n+j] = v
		}
	}
	c.step = min(c.step*math.Exp(cs/damping*(length/expectedLength-1)), 0.5)
	copy(c.cholesky, c.covariance)
	return choleskyInPlace(c.cholesky, n)
}

// stepTo is the vector from the mean to a point, in steps. The point was drawn from an earlier distribution. If the
// present one would hardly have drawn it, the vector is shortened (Hansen 2011, arXiv 1110.4181).
func (c *cmaDistribution) stepTo(p Point) []float64 {
	offset := make([]float64, len(c.numericDims))
	for i, d := range c.numericDims {
		if !math.IsNaN(p[d]) {
			offset[i] = (c.space[d].toUnit(p[d]) - c.mean[i]) / c.step
		}
	}
	whitened := slices.Clone(offset)
	solveLower(c.cholesky, whitened)
	dims := float64(len(offset))
	if length, maxLength := floats.Norm(whitened, 2), math.Sqrt(dims)+2*dims/(dims+2); length > maxLength {
		floats.Scale(maxLength/length, offset)
	}
	return offset
}

// updateChoiceProbabilities moves the probabilities of the choices towards the choices of the better results.
func (c *cmaDistribution) updateChoiceProbabilities(results []Result, order []int, weights []float64) {
	const rate = 0.3
	for d, shares := range c.choices {
		for i, w := range weights {
			if v := results[order[i]].Point[d]; shares != nil && !math.IsNaN(v) {
				floats.Scale(1-rate*w, shares)
				shares[int(v)] += rate * w
			}
		}
	}
}

// minExplorationProbability is the minimum probability that an integer or a choice differs from the likeliest one. Without it the search
// would never leave a value once the distribution has collapsed to it (Hamano et al. 2022, arXiv 2205.13482).
func (c *cmaDistribution) minExplorationProbability() float64 {
	return 1 / float64(c.generationSize*len(c.space))
}

func (c *cmaDistribution) draw(r *rand.Rand) Point {
	p := make(Point, len(c.space))
	for d, shares := range c.choices {
		if shares == nil {
			continue
		}
		if r.Float64() < c.minExplorationProbability() {
			p[d] = c.space[d].randomValue(r)
			continue
		}
		u := r.Float64()
		for p[d] = 0; int(p[d]) < len(shares)-1 && u > shares[int(p[d])]; p[d]++ {
			u -= shares[int(p[d])]
		}
	}
	n := len(c.numericDims)
	normal := make([]float64, n)
	for i := range normal {
		normal[i] = r.NormFloat64()
	}
	marginQuantile := normalQuantile(1 - c.minExplorationProbability()/2)
	for i, d := range c.numericDims {
		offset := c.step * floats.Dot(c.cholesky[i*n:i*n+i+1], normal[:i+1])
		if dim := &c.space[d]; dim.Integer {
			// A narrow distribution is widened, so that it leaves the integer at its mean with the probability of the margin.
			value := dim.fromUnit(c.mean[i])
			low, high := dim.toUnit(value-0.5), dim.toUnit(value+0.5)
			if deviation := c.step * math.Sqrt(c.covariance[i*n+i]); deviation*marginQuantile < (high-low)/2 {
				offset *= (high - low) / 2 / marginQuantile / deviation
			}
		}
		p[d] = c.space[d].fromUnit(c.mean[i] + offset)
	}
	return c.space.applyConditions(p)
}
