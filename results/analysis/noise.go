package analysis

import (
	"math"
	"strconv"
	"strings"

	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat/distuv"

	"swath/results"
)

// In this file, "freedom" is a number of degrees of freedom, and "squares" a sum of squared errors.

// significanceLevel is the significance level of the tests that choose the model.
const significanceLevel = 0.01

// noiseModel models how the trials of a configuration vary: a value is the configuration's mean, plus the shift of its seed, plus an error.
type noiseModel struct {
	pooledVariance, freedom float64 // the variance of the errors over all configurations, and its degrees of freedom
	// moderated is true if the variances differ. Then each is a mix of the configuration's own and its prior, as in Smyth (2004).
	moderated bool
	// minVariance is the variance that rounding alone causes. Rounded values are often equal by chance, which does not make them certain.
	minVariance float64
	seedShifts  *seedShifts // nil unless the seeds shift all configurations alike
}

// fitNoise fits the model to configurations that have a result, the best first, and attaches it to them. seeds is the number of distinct seeds.
func fitNoise(list []*Configuration, seeds int) *noiseModel {
	n := &noiseModel{minVariance: roundingVariance(list)}
	squares := 0.0
	for _, s := range list {
		s.noise = n
		s.squares = 0
		s.freedom = float64(len(s.values) - 1)
		if _, sd, _ := results.MeanWithInterval(s.values); s.freedom > 0 {
			s.squares = sd * sd * s.freedom
		}
		squares += s.squares
		n.freedom += s.freedom
	}
	n.pooledVariance = squares / n.freedom
	n.fitSeedShifts(list, seeds)
	n.moderateVariances(list)
	return n
}

// minBorrowedFreedom is how many degrees of freedom the noise needs before it gives an interval to a configuration with one seed. A search that draws
// one configuration twice would otherwise give all of them an interval of thirteen standard deviations.
const minBorrowedFreedom = 3

// givesInterval reports whether there is enough evidence for an interval of a configuration's mean.
func (n *noiseModel) givesInterval(s *Configuration) bool {
	return n.freedom >= minBorrowedFreedom || (n.freedom > 0 && len(s.values) > 1)
}

// hasIdenticalSeeds reports whether configurations were repeated, and every repetition gave the same value.
func (n *noiseModel) hasIdenticalSeeds() bool {
	return n != nil && n.freedom > 0 && n.pooledVariance == 0 && n.seedShifts == nil
}

// priorWeight is the number of degrees of freedom for which the prior of a moderated variance counts.
const priorWeight = 2

// varianceOf returns the variance of one trial of a configuration, and its degrees of freedom.
func (n *noiseModel) varianceOf(s *Configuration) (variance, freedom float64) {
	switch {
	case !n.moderated:
		return max(n.pooledVariance, n.minVariance), n.freedom
	case s.freedom == 0: // a single trial may be of the noisy kind
		return max(n.pooledVariance, n.minVariance), priorWeight
	}
	// Seeds that agree may have missed a bad run, but seeds that disagree prove the noise. So the prior can only raise a variance.
	return max((priorWeight*s.prior+s.squares)/(priorWeight+s.freedom), s.squares/s.freedom, n.minVariance), priorWeight + s.freedom
}

// roundingVariance returns the variance of the rounding error of numbers with as many decimals as the values have.
func roundingVariance(list []*Configuration) float64 {
	const maxPlaces = 15
	places := 0
	for _, s := range list {
		for _, v := range s.values {
			_, decimals, _ := strings.Cut(strconv.FormatFloat(v, 'f', -1, 64), ".")
			places = max(places, len(decimals))
		}
	}
	step := max(math.Pow10(-places), math.Pow10(-maxPlaces)*math.Abs(float64(list[0].Mean)))
	return step * step / 12
}

// moderateVariances gives each configuration its own variance if Bartlett's test rejects equal variances.
//
// The prior is a pooled variance. A mean of log variances would be far too small, because in real sweeps, all seeds of some configurations
// fail alike or reach the maximum. The worst quarter of the configurations is left out of the prior of the others, so that an unstable
// configuration far behind does not hide the differences among the best.
func (n *noiseModel) moderateVariances(list []*Configuration) {
	var repeated []*Configuration
	var weighted, inverse float64
	for _, s := range list {
		if s.freedom > 0 {
			repeated = append(repeated, s)
			inverse += 1 / s.freedom
			weighted += s.freedom * math.Log(max(s.squares/s.freedom, n.minVariance))
		}
	}
	k := float64(len(repeated) - 1)
	bartlett := (n.freedom*math.Log(n.pooledVariance) - weighted) / (1 + (inverse-1/n.freedom)/3/k)
	if k < 1 || !(bartlett > 0) || (distuv.ChiSquared{K: k}).Survival(bartlett) > significanceLevel {
		return
	}
	n.moderated = true
	better := repeated[:len(repeated)-(len(repeated)+1)/4]
	var squares, freedom float64
	for _, s := range better {
		squares += s.squares
		freedom += s.freedom
	}
	for i, s := range repeated {
		s.prior = n.pooledVariance
		if i < len(better) {
			s.prior = squares / freedom
		}
	}
}

// seedShifts describes seeds that shift all configurations alike, as when the seed also selects the data split. The shifts cancel in differences.
type seedShifts struct {
	halfWidth float64 // of the confidence interval of the mean shift
	// covariance is that of the estimated shifts, in units of the error variance. It is nil if all configurations ran with all seeds.
	covariance *mat.SymDense
}

// maxBlocks limits the number of seeds for which shifts are estimated, because the cost is cubic.
const maxBlocks = 128

// fitSeedShifts fits a two-way analysis of variance with seeds as blocks, and adopts it if the F-test finds the shifts significant. It then
// replaces the means by least-squares means, which differ only for configurations that lack some seeds.
func (n *noiseModel) fitSeedShifts(list []*Configuration, seeds int) {
	freedom := n.freedom - float64(seeds-1)
	if seeds < 2 || seeds > maxBlocks || freedom < 1 || n.pooledVariance == 0 {
		return
	}
	// These are the normal equations of the shifts after the means are eliminated. Adding 1 to each entry makes the shifts sum to zero.
	normal := make([]float64, seeds*seeds)
	totals := make([]float64, seeds)
	sizes := make([]float64, seeds)
	for i := range normal {
		normal[i] = 1
	}
	balanced := true
	for _, s := range list {
		balanced = balanced && len(s.seeds) == seeds
		for i, a := range s.seeds {
			normal[a*seeds+a]++
			totals[a] = totals[a] + s.values[i] - float64(s.Mean)
			sizes[a]++
			for _, b := range s.seeds {
				normal[a*seeds+b] -= 1 / float64(len(s.seeds))
			}
		}
	}
	var factors mat.Cholesky
	var shifts mat.VecDense
	if !factors.Factorize(mat.NewSymDense(seeds, normal)) || factors.Cond() > 1e9 || factors.SolveVecTo(&shifts, mat.NewVecDense(seeds, totals)) != nil {
		return // some configurations share no seed with the others
	}

	explained := mat.Dot(&shifts, mat.NewVecDense(seeds, totals))
	residual := max(n.pooledVariance*n.freedom-explained, 0) / freedom
	fStatistic := explained / float64(seeds-1) / max(residual, n.minVariance)
	if !(fStatistic > 1) || !isFinite(fStatistic) || (distuv.F{D1: float64(seeds - 1), D2: freedom}).Survival(fStatistic) > significanceLevel {
		return
	}
	b := &seedShifts{halfWidth: MeanOf(shifts.RawVector().Data, "").HalfWidth(1)}
	if !balanced {
		b.covariance = &mat.SymDense{}
		if factors.InverseTo(b.covariance) != nil {
			return
		}
	}
	n.seedShifts = b
	n.pooledVariance = residual
	n.freedom = freedom

	// Take the shifts out of each configuration, and divide the degrees of freedom among the configurations.
	totalFreedom := 0.0
	for _, s := range list {
		shift := 0.0
		count := float64(len(s.seeds))
		for _, a := range s.seeds {
			shift += shifts.AtVec(a) / count
		}
		if len(s.seeds) != seeds {
			s.Mean -= NullFloat(shift)
			s.lastMean -= shift
		}
		s.squares, s.freedom = 0, 0
		for i, a := range s.seeds {
			off := s.values[i] - float64(s.Mean) - shifts.AtVec(a)
			s.squares += off * off
			s.freedom += (1 - 1/sizes[a]) * (1 - 1/count)
		}
		totalFreedom += s.freedom
	}
	for _, s := range list {
		s.freedom *= freedom / totalFreedom
	}
}

// leverage returns what the estimated shifts add to the variance of a sum, in units of the error variance.
func (b *seedShifts) leverage(n *noiseModel, terms []term) float64 {
	if b.covariance == nil {
		return 0
	}
	seeds := b.covariance.SymmetricDim()
	weights := make([]float64, seeds)
	for _, t := range terms {
		if t.noise != n {
			continue
		}
		for a := range weights {
			weights[a] -= t.weight / float64(seeds)
		}
		for _, a := range t.seeds {
			weights[a] += t.weight / float64(len(t.seeds))
		}
	}
	v := mat.NewVecDense(seeds, weights)
	return mat.Inner(v, b.covariance, v)
}
