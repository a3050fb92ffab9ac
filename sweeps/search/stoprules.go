package search

import (
	"fmt"
	"math"
	"slices"

	"swath/sweeps"
)

// Rule is an early-stopping rule. A [Pruner] applies it.
type Rule interface {
	// MinValues is the number of values that a trial must report before the rule can stop it.
	MinValues() int
	// judge decides about a trial that has just reported a finite value.
	judge(p *Pruner, t *trialCurve) Verdict
}

// Verdict says whether to stop a trial.
type Verdict struct {
	Stop   bool
	Kind   sweeps.StopKind
	format string
	args   []any // of format; a cost is shown as the original value of the metric
}

// cost is a value on the scale where smaller is better.
type cost float64

func stopVerdict(format string, args ...any) Verdict { return stopVerdictOfKind("", format, args...) }

func stopVerdictOfKind(kind sweeps.StopKind, format string, args ...any) Verdict {
	return Verdict{true, kind, format, args}
}

// Reason explains why the trial is stopped. It is empty if the trial continues.
func (v Verdict) Reason(goal sweeps.Goal) string {
	if !v.Stop {
		return ""
	}
	args := slices.Clone(v.args)
	for i, a := range args {
		if c, ok := a.(cost); ok {
			args[i] = goal.Cost(float64(c))
		}
	}
	return fmt.Sprintf(v.format, args...)
}

// Hyperband keeps the best 1/Eta of the trials at each band. A band is a number of reported values.
type Hyperband struct {
	// ASHA compares a trial with the other trials' values at the same step. Otherwise the rule is W&B's, which compares
	// the n-th values, whatever their steps.
	ASHA    bool
	MinIter int     // the first band; each further one is Eta times the previous one
	MaxIter int     // overrides MinIter: the bands are MaxIter/Eta, MaxIter/Eta², … S times
	S       int     // see MaxIter
	Eta     float64 // the reduction factor
	// Strict compares the value at the band; otherwise the trial's best value so far is compared.
	Strict bool
	Guard  bool // see guard.go
}

// Bands returns the numbers of values after which trials are compared, in ascending order.
func (h Hyperband) Bands() []int {
	var bands []int
	if h.MaxIter > 0 {
		for i, at := 0, float64(h.MaxIter); i < h.S; i++ {
			at /= h.Eta
			if at < 1 {
				break
			}
			bands = append(bands, int(at))
		}
		slices.Reverse(bands)
		return slices.Compact(bands)
	}
	for at := float64(h.MinIter); at >= 1 && at < math.MaxInt32; at *= h.Eta {
		bands = append(bands, int(at))
	}
	return slices.Compact(bands)
}

// MinValues implements [Rule].
func (h Hyperband) MinValues() int { return h.Bands()[0] }

// judge compares a trial at the last band that it has reached.
func (h Hyperband) judge(p *Pruner, t *trialCurve) Verdict {
	if t.band.n == 0 {
		return Verdict{}
	}
	own := t.latest.best
	if h.Strict {
		own = t.band.value
	}
	at := p.position(t.band)
	s, behind := p.isBehind(t, at, own, func(values []float64) float64 {
		return values[min(int(1/h.Eta*float64(len(values))), len(values)-1)]
	})
	if !behind {
		return Verdict{}
	}
	name := "hyperband"
	if h.ASHA {
		name = "asha"
	}
	return stopVerdict("%s: at %s, %.6g ranks %d of %d; only the best 1/%g continue, with %.6g or better",
		name, p.describePosition(t, at), cost(s.trialValue), s.rank()+1, len(s.values), h.Eta, cost(s.threshold))
}

// Median stops a trial whose best value is worse than the median of all trials at the same step.
type Median struct {
	MinIter   int  // values before a trial may be stopped
	MinTrials int  // how many other trials must have reached the step
	Guard     bool // see guard.go
}

// MinValues implements [Rule].
func (m Median) MinValues() int { return m.MinIter }

func (m Median) judge(p *Pruner, t *trialCurve) Verdict {
	if t.latest.n < m.MinIter || !t.isLatestSampled {
		return Verdict{}
	}
	at := p.position(t.latest)
	s, behind := p.isBehind(t, at, t.latest.best, func(values []float64) float64 {
		if len(values)-1 < max(m.MinTrials, 1) {
			return math.Inf(1)
		}
		return values[(len(values)-1)/2]
	})
	if !behind {
		return Verdict{}
	}
	return stopVerdict("median: at %s, the best value so far is %.6g, and the median of %d trials is %.6g",
		p.describePosition(t, at), cost(s.trialValue), len(s.values), cost(s.threshold))
}

// Threshold stops a trial whose value is worse than a limit.
type Threshold struct {
	Limit   float64
	MinIter int // values before a trial may be stopped
}

// MinValues implements [Rule].
func (r Threshold) MinValues() int { return r.MinIter }

func (r Threshold) judge(p *Pruner, t *trialCurve) Verdict {
	if t.latest.n < r.MinIter || t.latest.value <= r.Limit {
		return Verdict{}
	}
	return stopVerdict("threshold: at %s, %.6g is worse than the threshold of %.6g", p.describePosition(t, p.position(t.latest)), cost(t.latest.value), cost(r.Limit))
}

// Plateau stops a trial that no longer improves.
type Plateau struct {
	Patience int     // values without improvement
	MinDelta float64 // a smaller change is no improvement
}

// MinValues implements [Rule].
func (r Plateau) MinValues() int { return r.Patience + 1 }

func (r Plateau) judge(_ *Pruner, t *trialCurve) Verdict {
	since := t.latest.n - t.lastImprovement.n
	if since < r.Patience {
		return Verdict{}
	}
	return stopVerdictOfKind(sweeps.StopAtPlateau, "plateau: no improvement on %.6g for %d iterations", cost(t.lastImprovement.value), since)
}
