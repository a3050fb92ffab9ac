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
func Run(p *Problem, propose Method, trials, parallel int, seed uint64) []float64 {
	var h search.History
	regret := make([]float64, 0, trials)
	best, distance := math.Inf(1), math.Inf(1)
	for n := 0; len(h.Finished) < trials; n++ {
		h.Running = append(h.Running, propose(p.Space, h, seed).Point)
		if len(h.Running) < parallel {
			continue
		}
		at := h.Running[0]
		h.Running = h.Running[1:]
		measured, loss := p.measureWithNoise(at, seed, len(h.Finished))
		h.Finished = append(h.Finished, search.Result{Point: at, Value: measured})
		if measured < best {
			best, distance = measured, loss-p.Best
		}
		regret = append(regret, distance)
	}
	return regret
}
