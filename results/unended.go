package results

import (
	"fmt"
	"math"
)

// mostUnended is how many settings have their curves examined.
const mostUnended = 20

// Deciding returns the settings whose curves decide which one is the best.
func (c *Conclusion) Deciding() []*Setting {
	if c.Goal == "" || len(c.Tradeoffs) > 0 {
		return nil
	}
	return c.compared[:min(len(c.compared), mostUnended)]
}

// CheckConvergence adds to the answer that the order may change, if a setting would overtake the best one in as many steps again. curves has the values
// of the objective in each trial.
func (c *Conclusion) CheckConvergence(curves map[int64][]float64) {
	list := c.Deciding()
	if len(list) < 2 {
		return
	}
	left := func(s *Setting) float64 {
		var each []float64
		for _, index := range s.Trials {
			if curve := curves[index]; len(curve) > 0 {
				costs := make([]float64, len(curve))
				for i, v := range curve {
					costs[i] = c.Goal.Cost(v)
				}
				each = append(each, further(costs))
			}
		}
		mean, _, _ := Interval(each)
		return mean
	}
	best := left(list[0])
	for _, s := range list[1:] {
		if left(s)-best > math.Abs(float64(s.Behind)) {
			c.moving = append(c.moving, s)
		}
	}
	c.say()
}

// unended says that the order may change; empty if no setting may overtake the best one.
func (c *Conclusion) unended() string {
	if len(c.moving) == 0 {
		return ""
	}
	others := ""
	if n := len(c.moving) - 1; n > 0 {
		others = fmt.Sprintf(" and %d others", n)
	}
	return fmt.Sprintf("This training had not ended: with %s%s, %s still gets better at the last step, so the order may change.", c.name(c.moving[0]), others, c.called(c.Metric))
}

// further estimates how much the cost would fall in as many steps again: from the means of the last three fifths of the curve, whose differences
// shrink by the same factor from fifth to fifth. It is 0 if the curve has levelled off, as far as its noise can tell.
func further(costs []float64) float64 {
	const parts = 5
	n := len(costs)
	if n < parts {
		return 0
	}
	var part [3]accumulator
	var all accumulator
	for i, v := range costs {
		if !finite(v) {
			return 0
		}
		all.add(v, false)
		if at := i*parts/n - (parts - len(part)); at >= 0 {
			part[at].add(v, false)
		}
	}
	before, last := part[0].mean()-part[1].mean(), part[1].mean()-part[2].mean()
	noise := 0.0
	for _, p := range part[1:] {
		if p.count > 1 {
			noise += p.sd() * p.sd() / float64(p.count)
		}
	}
	if last <= 2*math.Sqrt(noise) || last < 0.05*(all.high-all.low) {
		return 0
	}
	factor, sum, step := 1.0, 0.0, last
	if last < before {
		factor = last / before
	}
	for range parts {
		step *= factor
		sum += step
	}
	return sum
}
