package search

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"swath/sweeps"
)

// Pruner decides which trials to stop early. It sees every value of the objective, in the order in which a trial
// reports them. Values of stopped and ended trials still count.
type Pruner interface {
	// Report records a trial's next value (smaller is better) and decides whether to stop the trial.
	// It ignores NaN and infinite values.
	Report(trial int64, value float64) Verdict
	// Restart removes the values of a trial that starts from scratch.
	Restart(trial int64)
}

// Repeats reports whether p only repeats the value before it, and so must not reach the pruner. Several processes of a trial may print each step.
func Repeats(p, before sweeps.Point) bool {
	return p.Step == before.Step && (p.Step > 0 || p.Value == before.Value)
}

// Verdict says whether to stop a trial.
type Verdict struct {
	Stop   bool
	format string
	args   []any // of format; a cost is shown as the original value of the metric
}

// cost is a value on the scale where smaller is better.
type cost float64

func stop(format string, args ...any) Verdict { return Verdict{true, format, args} }

// Why explains to people why the trial is stopped; empty if it goes on.
func (v Verdict) Why(goal sweeps.Goal) string {
	args := slices.Clone(v.args)
	for i, a := range args {
		if c, is := a.(cost); is {
			args[i] = goal.Cost(float64(c))
		}
	}
	if !v.Stop {
		return ""
	}
	return fmt.Sprintf(v.format, args...)
}

// curve is a pruner's state for one trial.
type curve struct {
	count int       // how many values so far
	best  float64   // the best of these values
	at    []float64 // the value at each rung that the trial has reached
}

// rungs compares trials after certain numbers of values. counts has the number of values at each rung. values has,
// for each rung, the sorted values of all trials that have reached it.
type rungs struct {
	counts []int
	values [][]float64
	trials map[int64]*curve
}

func newRungs(counts []int) rungs {
	return rungs{counts: counts, values: make([][]float64, len(counts)), trials: map[int64]*curve{}}
}

// add records a value and returns the trial's curve; nil for NaN and the infinities.
func (r *rungs) add(trial int64, value float64) *curve {
	if !usable(value) {
		return nil
	}
	c := r.trials[trial]
	if c == nil {
		c = &curve{best: math.Inf(1)}
		r.trials[trial] = c
	}
	c.count++
	c.best = min(c.best, value)
	if next := len(c.at); next < len(r.counts) && r.counts[next] == c.count {
		i, _ := slices.BinarySearch(r.values[next], value)
		r.values[next] = slices.Insert(r.values[next], i, value)
		c.at = append(c.at, value)
	}
	return c
}

// Restart implements [Pruner].
func (r *rungs) Restart(trial int64) {
	c := r.trials[trial]
	if c == nil {
		return
	}
	for rung, value := range c.at {
		i, _ := slices.BinarySearch(r.values[rung], value)
		r.values[rung] = slices.Delete(r.values[rung], i, i+1)
	}
	delete(r.trials, trial)
}

// Hyperband stops trials as W&B's engine does. Its bands are numbers of reported values.
type Hyperband struct {
	Name    string  // the rule's name in reasons; empty for hyperband
	MinIter int     // the first band; each further one is Eta times the one before
	MaxIter int     // wins over MinIter: the bands are MaxIter/Eta, MaxIter/Eta², … S times
	S       int     // see MaxIter
	Eta     float64 // the best 1/Eta of each band continue
	// Strict compares the value at the band; otherwise the trial's best value so far is compared.
	Strict bool
}

// Bands are the numbers of values after which trials are compared, ascending.
func (h Hyperband) Bands() []int {
	var bands []int
	if h.MaxIter > 0 {
		for i, at := 0, float64(h.MaxIter); i < h.S; i++ {
			if at /= h.Eta; at < 1 {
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

// NewPruner returns a pruner that applies this rule.
func (h Hyperband) NewPruner() Pruner { return &hyperband{newRungs(h.Bands()), h} }

type hyperband struct {
	rungs
	rule Hyperband
}

func (h *hyperband) Report(trial int64, value float64) Verdict {
	if c := h.add(trial, value); c != nil {
		return h.verdict(c)
	}
	return Verdict{}
}

// verdict compares a trial at the last band that it has reached.
func (h *hyperband) verdict(c *curve) Verdict {
	if len(c.at) == 0 {
		return Verdict{}
	}
	band := len(c.at) - 1
	values := h.values[band]
	threshold := values[min(int(1/h.rule.Eta*float64(len(values))), len(values)-1)]
	own := c.best
	if h.rule.Strict {
		own = c.at[band]
	}
	if own <= threshold {
		return Verdict{}
	}
	rank, _ := slices.BinarySearch(values, own)
	return stop("%s: at value %d, %.6g is rank %d of %d; only the best 1/%g continue, with values of %.6g or better",
		cmp.Or(h.rule.Name, "hyperband"), h.counts[band], cost(own), rank+1, len(values), h.rule.Eta, cost(threshold))
}

// Median stops a trial whose best value is worse than the median of the other trials after the same number of values.
type Median struct {
	MinIter   int // values before a trial may be stopped
	MinTrials int // how many other trials must have reported as many values
}

// NewPruner returns a pruner that applies this rule.
func (m Median) NewPruner() Pruner {
	// Every count up to 20, then steps of 5 %, so that the records of long trainings stay small.
	var counts []int
	for at := 1; at < math.MaxInt32; at += max(1, at/20) {
		if at >= m.MinIter {
			counts = append(counts, at)
		}
	}
	return &median{newRungs(counts), m}
}

type median struct {
	rungs
	rule Median
}

func (m *median) Report(trial int64, value float64) Verdict {
	c := m.add(trial, value)
	if c == nil || len(c.at) == 0 {
		return Verdict{}
	}
	rung := len(c.at) - 1
	values := m.values[rung]
	if len(values)-1 < max(m.rule.MinTrials, 1) || m.counts[rung] != c.count {
		return Verdict{}
	}
	middle := values[(len(values)-1)/2]
	if c.best <= middle {
		return Verdict{}
	}
	return stop("median: at value %d the best is %.6g, the median of %d trials %.6g", c.count, cost(c.best), len(values), cost(middle))
}

// Threshold stops a trial whose value is worse than a limit, or whose training diverged.
type Threshold struct {
	Limit   float64
	MinIter int // values before a trial may be stopped
}

// NewPruner returns a pruner that applies this rule.
func (t Threshold) NewPruner() Pruner { return &threshold{newRungs(nil), t} }

type threshold struct {
	rungs
	rule Threshold
}

func (t *threshold) Report(trial int64, value float64) Verdict {
	c := t.add(trial, value)
	if c == nil || c.count < t.rule.MinIter || value <= t.rule.Limit {
		return Verdict{}
	}
	return stop("threshold: value %d is %.6g, beyond the limit of %.6g", c.count, cost(value), cost(t.rule.Limit))
}

// Plateau stops a trial that no longer improves.
type Plateau struct {
	Patience int     // values without an improvement
	MinDelta float64 // a smaller improvement is none
}

// NewPruner returns a pruner that applies this rule.
func (p Plateau) NewPruner() Pruner { return &plateau{map[int64]*stall{}, p} }

// stall counts the values since a trial last improved.
type stall struct {
	best  float64
	count int
}

type plateau struct {
	trials map[int64]*stall
	rule   Plateau
}

func (p *plateau) Restart(trial int64) { delete(p.trials, trial) }

func (p *plateau) Report(trial int64, value float64) Verdict {
	if !usable(value) {
		return Verdict{}
	}
	r := p.trials[trial]
	if r == nil || value < r.best-p.rule.MinDelta {
		p.trials[trial] = &stall{best: value}
		return Verdict{}
	}
	r.count++
	if r.count < p.rule.Patience {
		return Verdict{}
	}
	return stop("plateau: %d values without an improvement on %.6g", r.count, cost(r.best))
}
