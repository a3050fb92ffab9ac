package search

import (
	"math"

	"swath/sweeps/search"
)

// Method proposes the next point.
type Method func(s search.Space, h search.History, seed uint64) search.Proposal

// Run lets a method search with the given number of trials at a time, and returns the regret
// after each finished trial. The regret is how far the true value of the trial with the best
// measured value is from the lowest true value.
func Run(p *Problem, propose Method, trials, parallel int, seed uint64) (regret []float64) {
	var h search.History
	regret = make([]float64, 0, trials)
	bestMeasured, regretOfBest := math.Inf(1), math.Inf(1)
	for n := 0; len(h.Results) < trials; n++ {
		h.RunningPoints = append(h.RunningPoints, propose(p.Space, h, seed).Point)
		if len(h.RunningPoints) < parallel {
			continue
		}
		at := h.RunningPoints[0]
		h.RunningPoints = h.RunningPoints[1:]
		measured, loss := p.measureWithNoise(at, seed, len(h.Results))
		h.Results = append(h.Results, search.Result{Point: at, Value: measured})
		if measured < bestMeasured {
			bestMeasured, regretOfBest = measured, loss-p.Best
		}
		regret = append(regret, regretOfBest)
	}
	return regret
}
