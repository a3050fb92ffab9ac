package smoke

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"swath/sweeps/spec"
)

// This file ranks the trials of a contest by the rules in the manual. It shares no code with the product's ranking.

// contestRules are the features of a generated sweep, and the values that its script reports.
type contestRules struct {
	repeat, folds, datasets, constraint, twoGoals, pruner, asha, settle bool
	bayes, diverges, target, claims, reuse                              bool

	keepBest, renamedSeed, followsAdvice bool

	// unchecked has the trials that the summary holds behind checked leaders. Its significance test is not repeated here.
	unchecked []int64
	last      int
	values    map[string][]contestStep // by curveKey
}

type contestStep struct{ acc, size, cost float64 }

// maxSize is the bound of the metric constraint.
const maxSize = 8

type contestParams struct {
	X, Fold, Epochs int
	Seed            int64
	Dataset         string
}

func (p contestParams) dataset() string { return cmp.Or(p.Dataset, "a") }
func (p contestParams) curveKey() string {
	return fmt.Sprint(p.X, " ", p.dataset(), " ", p.Fold, " ", p.Seed%5)
}

type contestTrial struct {
	Index        int64
	State, Class string
	Params       contestParams

	reached  int
	result   [2]float64 // acc and cost
	feasible bool
	// recovered is true if the trial is feasible, but was not at an earlier step.
	recovered bool
}

// drawValues draws the curves, and returns them as the script's table. The noise is large enough that a lucky seed often has the best value.
func (r *contestRules) drawValues(rng *rand.Rand) string {
	var table strings.Builder
	r.values = map[string][]contestStep{}
	for n := range 8 * 2 {
		level, violates := rng.Float64()*30, rng.IntN(3) == 0
		for k := range 2 * 5 {
			p := contestParams{X: n / 2, Dataset: []string{"a", "b"}[n%2], Fold: k % 2, Seed: int64(k / 2)}
			key := p.curveKey()
			for epoch := 1; epoch <= 7; epoch++ {
				s := contestStep{math.Round(1000*(10+level+rng.Float64()*40)) / 1000, float64(rng.IntN(maxSize + 4)), float64(rng.IntN(1000))}
				if !violates && epoch >= 4 {
					s.size = min(s.size, maxSize)
				}
				r.mislead(p, epoch, &s)
				r.values[key] = append(r.values[key], s)
				fmt.Fprintln(&table, key, epoch, s.acc, s.size, s.cost)
			}
		}
	}
	return table.String()
}

// score computes a trial's result from its curve.
func (r *contestRules) score(t *contestTrial) {
	curve := r.values[t.Params.curveKey()][:t.reached]
	final := curve[len(curve)-1]
	t.feasible, t.result = !r.constraint || final.size <= maxSize, [2]float64{final.acc, final.cost}
	t.recovered = t.feasible && slices.ContainsFunc(curve, func(s contestStep) bool { return s.size > maxSize })
	switch {
	case r.last > 0:
		t.result[0] = 0
		tail := curve[max(0, len(curve)-r.last):]
		for _, s := range tail {
			t.result[0] += s.acc / float64(len(tail))
		}
	case !r.twoGoals:
		for _, s := range curve {
			if !r.constraint || !t.feasible || s.size <= maxSize {
				t.result[0] = max(t.result[0], s.acc)
			}
		}
	}
}

// contestant is a feasible configuration.
type contestant struct {
	trials []int64
	best   contestTrial
	means  [2]float64
	biased bool // its mean omits stopped or diverged seeds
}

// contestPart has the winner, or the Pareto front, for one dataset.
type contestPart struct {
	dataset string
	winners []contestant
}

// average returns the configuration that has these trials. It is false if there are none, or one is infeasible.
func average(trials []contestTrial) (c contestant, ok bool) {
	for i, t := range trials {
		if !t.feasible {
			return c, false
		}
		if i == 0 || t.result[0] > c.best.result[0] {
			c.best = t
		}
		c.trials = append(c.trials, t.Index)
		for goal := range c.means {
			c.means[goal] += t.result[goal] / float64(len(trials))
		}
	}
	return c, len(trials) > 0
}

func near(a, b float64) bool { return math.Abs(a-b) < 1e-9 }

// isAsGood reports whether a is at least as good as b in all objectives.
func (r *contestRules) isAsGood(a, b contestant) bool {
	return (a.means[0] > b.means[0] || near(a.means[0], b.means[0])) && (!r.twoGoals || a.means[1] <= b.means[1])
}

func (r *contestRules) beats(a, b contestant) bool {
	if a.biased != b.biased && (a.biased || !r.twoGoals) {
		return b.biased
	}
	return r.isAsGood(a, b) && !r.isAsGood(b, a)
}

// isExtension reports whether a trial is a longer run that the user added.
func (r *contestRules) isExtension(t contestTrial) bool { return !r.asha && t.Params.Epochs > 4 }

// hasAddedSeed reports whether a user or settling added the trial's seed.
func (r *contestRules) hasAddedSeed(t contestTrial) bool {
	return t.Params.Seed >= int64(twiceIf(r.repeat)) && !r.isExtension(t)
}

// bruteForce returns the parts that have a winner.
func (r *contestRules) bruteForce(trials []contestTrial) (parts []contestPart) {
	for _, dataset := range []string{"a", "b"} {
		own := slices.DeleteFunc(slices.Clone(trials), func(t contestTrial) bool { return t.Params.dataset() != dataset })
		field := slices.DeleteFunc(r.contestants(own), func(c contestant) bool { return slices.Contains(r.unchecked, c.best.Index) })
		part := contestPart{dataset: dataset}
		for _, c := range field {
			beaten := slices.ContainsFunc(field, func(other contestant) bool { return r.beats(other, c) })
			if !beaten && (r.twoGoals || part.winners == nil) {
				part.winners = append(part.winners, c)
			}
		}
		if part.winners != nil {
			parts = append(parts, part)
		}
	}
	return parts
}

// contestants returns the feasible configurations of one dataset.
func (r *contestRules) contestants(trials []contestTrial) (field []contestant) {
	phase := func(t contestTrial) spec.Phase {
		if r.isExtension(t) {
			return spec.Planned
		}
		return spec.Phase(t.Params.Seed / 100_000)
	}
	raced := r.settle && slices.ContainsFunc(trials, func(t contestTrial) bool { return phase(t) != spec.Planned })
	key := func(t contestTrial) [2]int {
		if r.asha {
			return [2]int{t.Params.X}
		}
		return [2]int{t.Params.X, t.Params.Epochs}
	}
	budget, anyComplete := 0, false
	for _, t := range trials {
		if t.State == "finished" && t.Class != "stopped" {
			budget, anyComplete = max(budget, t.Params.Epochs), true
		}
	}
	var keys [][2]int
	complete, stopped, all := map[[2]int][]contestTrial{}, map[[2]int][]contestTrial{}, map[[2]int][]contestTrial{}
	for _, t := range trials {
		k := key(t)
		if !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
		if t.State != "finished" || r.asha && t.Params.Epochs < budget {
			continue
		}
		r.score(&t)
		if t.feasible && t.Class != "stopped" {
			all[k] = append(all[k], t)
		}
		// A race counts a seed only with all of its folds, and fresh seeds only measure the winner.
		lacksFold := slices.ContainsFunc(trials, func(o contestTrial) bool {
			return key(o) == k && o.Params.Seed == t.Params.Seed && o.State != "finished"
		})
		switch {
		case raced && !r.isExtension(t) && (phase(t) == spec.Fresh || lacksFold && t.feasible):
		case raced && !r.isExtension(t) && (r.bayes || r.pruner) && phase(t) == spec.Planned && t.feasible: // it selected the finalists
		case t.Class == "stopped" && anyComplete:
			stopped[k] = append(stopped[k], t)
		default:
			complete[k] = append(complete[k], t)
		}
	}
	// A stopped seed that violates the constraint rules out its configuration, unless another seed has recovered from a violation.
	keys = slices.DeleteFunc(keys, func(k [2]int) bool {
		return slices.ContainsFunc(stopped[k], func(t contestTrial) bool { return !t.feasible }) &&
			!slices.ContainsFunc(slices.Concat(complete[k], stopped[k]), func(t contestTrial) bool { return t.recovered })
	})
	diverged := func(k [2]int) bool {
		return slices.ContainsFunc(trials, func(t contestTrial) bool { return key(t) == k && t.State == "diverged" })
	}
	var finishers, survivors []contestant
	for _, k := range keys {
		if c, ok := average(complete[k]); ok && stopped[k] == nil && !diverged(k) {
			finishers = append(finishers, c)
		} else if ok {
			survivors = append(survivors, c)
		}
	}
	if finishers == nil {
		finishers = survivors
	}
	for _, k := range keys {
		c, ok := average(slices.Concat(complete[k], stopped[k]))
		if !ok || r.last > 0 || slices.ContainsFunc(finishers, func(other contestant) bool { return r.isAsGood(other, c) }) {
			c, ok = average(complete[k])
			c.biased = stopped[k] != nil && slices.ContainsFunc(complete[k], func(t contestTrial) bool { return !r.hasAddedSeed(t) })
		}
		c.biased = c.biased || diverged(k)
		if ok && raced && all[k] != nil { // any of its trials may have the best model
			everything, _ := average(all[k])
			c.best = everything.best
		}
		if ok {
			field = append(field, c)
		}
	}
	return field
}
