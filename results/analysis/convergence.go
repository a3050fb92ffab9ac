package analysis

import (
	"fmt"
	"math"
	"slices"

	"swath/results"
	"swath/sweeps/search"
)

// maxConvergenceChecks limits the number of configurations whose curves are examined.
const maxConvergenceChecks = 20

// ConvergenceCandidates returns the configurations whose curves decide which one is the best.
func (c *Conclusion) ConvergenceCandidates() []*Configuration {
	if c.Goal == "" || len(c.ParetoFront) > 0 || c.Parts != nil {
		return nil
	}
	return c.feasible[:min(len(c.feasible), maxConvergenceChecks)]
}

// CheckConvergence adds a warning to the conclusion if a configuration would overtake the best one after training for twice as long.
// curves has the objective's values by trial index, for the configurations of [Conclusion.ConvergenceCandidates].
func (c *Conclusion) CheckConvergence(curves map[int64][]float64) {
	list := c.ConvergenceCandidates()
	if len(list) < 2 {
		return
	}
	remainingGain := func(s *Configuration) float64 {
		var gains []float64
		for _, index := range s.Trials {
			if curve := curves[index]; len(curve) > 0 {
				costs := make([]float64, len(curve))
				for i, v := range curve {
					costs[i] = c.Goal.Cost(v)
				}
				gains = append(gains, extrapolateImprovement(costs))
			}
		}
		mean, _, _ := results.MeanWithInterval(gains)
		return mean
	}
	best := remainingGain(list[0])
	for _, s := range list[1:] {
		if remainingGain(s)-best > math.Abs(float64(s.Gap)) && !c.wasTrainedLonger(s) {
			c.mayOvertake = append(c.mayOvertake, s)
		}
	}
	c.composeText()
}

// wasTrainedLonger reports whether another configuration differs from s only by a longer training, whose result needs no extrapolation.
func (c *Conclusion) wasTrainedLonger(s *Configuration) bool {
	return slices.ContainsFunc(c.feasible, func(other *Configuration) bool {
		longer := false
		for _, name := range c.VaryingParams {
			own, _ := s.Params.Get(name)
			its, _ := other.Params.Get(name)
			switch order := results.CompareValues(its, own); {
			case order > 0 && c.isTrainingLength(name, s):
				longer = true
			case order != 0:
				return false
			}
		}
		return longer
	})
}

// isTrainingLength reports whether a parameter sets how long a configuration trains.
func (c *Conclusion) isTrainingLength(name string, s *Configuration) bool {
	return name == c.file.Continue || search.LengthParameters(s.Params)[name] > 0
}

// convergenceWarning says that the ranking may change. It is empty if no configuration may overtake the best one.
func (c *Conclusion) convergenceWarning() string {
	if len(c.mayOvertake) == 0 {
		return ""
	}
	others := ""
	if n := len(c.mayOvertake) - 1; n > 0 {
		others = fmt.Sprintf(" and %d others", n)
	}
	return fmt.Sprintf("Training has not converged. With %s%s, %s still improves at the last step, so the ranking may change.", c.configurationLabel(c.mayOvertake[0]), others, c.namer.displayName(c.Metric))
}

// extrapolateImprovement estimates how much the cost would fall in as many steps again: from the means of the last three fifths of the curve, whose differences
// shrink by the same factor from fifth to fifth. It is 0 if the curve has leveled off, as far as its noise can tell.
func extrapolateImprovement(costs []float64) float64 {
	const parts = 5
	n := len(costs)
	if n < parts {
		return 0
	}
	var tail [3][]float64 // the last three fifths
	for i, v := range costs {
		if !isFinite(v) {
			return 0
		}
		if at := i*parts/n - (parts - len(tail)); at >= 0 {
			tail[at] = append(tail[at], v)
		}
	}
	var means [len(tail)]float64
	noise := 0.0
	for i, part := range tail {
		mean, sd, _ := results.MeanWithInterval(part)
		means[i] = mean
		if i > 0 && len(part) > 1 {
			noise += sd * sd / float64(len(part))
		}
	}
	before, last := means[0]-means[1], means[1]-means[2]
	if last <= 2*math.Sqrt(noise) || last < 0.05*(slices.Max(costs)-slices.Min(costs)) {
		return 0
	}

	// Sum the geometric series of the next five fifths.
	factor := 1.0
	if last < before {
		factor = last / before
	}
	sum := 0.0
	step := last
	for range parts {
		step *= factor
		sum += step
	}
	return sum
}
