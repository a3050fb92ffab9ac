package search

import (
	"fmt"
	"math"
	"slices"
)

// Population trains many members side by side, as Jaderberg et al. do (2017, "Population Based Training of Neural
// Networks", arXiv 1711.09846). Each generation is a rung. After a generation, a member among the worst quarter
// continues from the state of a member among the best quarter, with changed parameters. All other members continue
// unchanged.
type Population struct {
	Members     int
	Generations int
	Seed        uint64
}

// Next implements [Promoter]. The members that are behind go first, so that there are others to compare with.
func (p Population) Next(runs []Run, hasNewPoints bool) (Decision, bool) {
	isPromoted := promotedRuns(runs)
	generations := groupByRung(runs, p.Generations, func(i int) int { return runs[i].Rung })
	if members := generations[0].startedCount; hasNewPoints && members < p.Members {
		return newPointDecision(0, fmt.Sprintf("member %d of %d", members+1, p.Members)), true
	}
	for rung, g := range generations[:p.Generations-1] {
		peers := g.endedRuns
		ready := slices.DeleteFunc(slices.Clone(peers), func(i int) bool { return isPromoted[i] })
		slices.Sort(ready) // in order of start: the order of the ends is not known, and this one is as good
		for _, i := range ready {
			quarter := len(peers) / 4
			rank := slices.Index(peers, i)
			decision := Decision{Rung: rung + 1, LineageRun: i, SourceRun: i, Reason: fmt.Sprintf("rank %d of %d", rank+1, len(peers))}
			if rank < len(peers)-quarter && !runs[i].hasFailed() {
				return decision, true
			}
			best := slices.DeleteFunc(slices.Clone(peers[:max(quarter, 1)]), func(j int) bool { return j == i || runs[j].hasFailed() })
			if len(best) == 0 {
				continue // it failed, and so did all others that have ended
			}
			decision.SourceRun = best[newRand(p.Seed, len(runs), 'p').IntN(len(best))]
			decision.Explore = true
			return decision, true
		}
	}
	return Decision{}, false
}

// Perturb returns a point near p, as population based training explores. Each number becomes a fifth larger or
// smaller, and one value in four is drawn anew. number is the number of the decision.
func (s Space) Perturb(p Point, seed uint64, number int) Point {
	r := newRand(seed, number, 'x')
	q := slices.Clone(p)
	for i := range s {
		d := &s[i]
		anew, up := r.IntN(4) == 0, r.IntN(2) == 0
		switch {
		case anew || math.IsNaN(p[i]): // the dimension may exist after another change
			q[i] = d.randomValue(r)
		case d.Choices > 0: // a choice has no neighbors, so it stays
		default:
			step := math.Abs(p[i]) / 5
			if !d.Log { // the range may include zero, and a fifth of zero is no step
				step = max(step, (d.High-d.Low)/50)
			}
			if d.Integer {
				step = max(step, 1)
			}
			if !up {
				step = -step
			}
			q[i] = d.nearestValue(p[i] + step)
		}
	}
	return s.applyConditions(q)
}
