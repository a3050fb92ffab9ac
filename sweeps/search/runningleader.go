package search

import (
	"cmp"
	"math"
	"time"
)

// Until a trial is complete, the guard does not know how long a training is, and no guess is safe. A sweep's time limit bounds the length,
// though. So with a limit, the best running configuration leads, and each trial is assumed to train for the whole limit.

// runningLeaderOf returns the running configuration that is best at a position and could replace a trial, as if its seeds were complete; or nil.
func (p *Pruner) runningLeaderOf(t *trialCurve, at position) (leader *seedGroup) {
	isCompetitor, lowest := p.competitorFilter(t), math.Inf(1)
	for _, group := range p.guard.configurations {
		if group == t.seeds || group.stopVerdict.Stop {
			continue
		}
		var seeds []*trialCurve
		var best, result runningMean
		for _, seed := range group.trials {
			if then := p.sampleAt(seed, at); !seed.ended && then.n > 0 && isCompetitor(seed) && !p.gainsInOtherObjective(t, seed, at) {
				seeds = append(seeds, seed)
				best.add(then.best)
				result.add(seed.result())
			}
		}
		if len(seeds) == 0 {
			continue
		}
		if leader == nil || cmp.Or(cmp.Compare(best.value(), lowest), cmp.Compare(seeds[0].index, leader.complete[0].index)) < 0 {
			leader, lowest = &seedGroup{complete: seeds, result: result.value()}, best.value()
		}
	}
	return leader
}

// measureSpeed updates timePerValue. It keeps the highest speed, because a pause or a slow start would understate how far the trial can get.
func (t *trialCurve) measureSpeed() {
	half := halfwaySample(t.samples, t.latest)
	if half.n == 0 || t.latest.reportedAt <= half.reportedAt { // values that were read together have the same time
		return
	}
	t.timePerValue = shorter(t.timePerValue, time.Duration(t.latest.reportedAt-half.reportedAt)/time.Duration(t.latest.n-half.n))
}

// shorter returns the shorter of two durations, of which 0 is unknown.
func shorter(a, b time.Duration) time.Duration { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// minGrowth is how many times longer than so far a trial may train in any case. It may still be in a slow start, as with a cold disk cache.
const minGrowth = 12

// lastStepInTime returns the step that a trial would reach within the whole time limit, at its own speed or that of the leader. It is infinite
// if the trial's speed is not known.
func (p *Pruner) lastStepInTime(t, leader *trialCurve, at position) float64 {
	if t.timePerValue == 0 {
		return math.Inf(1)
	}
	values := float64(p.criteria.TimeLimit) / float64(shorter(t.timePerValue, leader.timePerValue))
	return at.step * max(values/float64(t.latest.n), minGrowth)
}
