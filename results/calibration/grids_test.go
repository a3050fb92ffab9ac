package calibration

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/results/analysis"
)

// The columns of the table of grids.
const (
	bestCovered   = "the best configuration's interval covers"
	meansCovered  = "other means' intervals cover"
	gapsCovered   = "gaps' intervals cover"
	effectCovered = "effects' intervals cover"
	bestKept      = "the true best is not called worse"
	falseBetter   = "a false effect is stated"
	falseGroup    = "an equal group is called worse"
	falseWorse    = "a configuration as good as the leader is called worse"
	powerWorse    = "configurations 3σ behind are called worse"
	powerEffect   = "real effects are stated"
)

var gridColumns = []string{bestCovered, meansCovered, gapsCovered, effectCovered, bestKept, falseBetter, falseGroup, falseWorse, powerWorse, powerEffect}

// promised are the bounds of all scenarios, except the limits that docs/how-it-works/statistics.md names.
var promised = bounds{
	bestCovered: atLeast(92), meansCovered: atLeast(92), gapsCovered: atLeast(92), effectCovered: atLeast(92), bestKept: atLeast(92),
	falseBetter: atMost(7), falseGroup: atMost(7), falseWorse: atMost(7),
}

// ties is the bound for the limit that among many equal configurations, the unluckiest may be called worse than the luckiest.
func ties(percent float64) bounds { return bounds{falseWorse: atMost(percent)} }

// unbounded marks a rate that a limit makes meaningless.
var unbounded = bound{0, 100}

var grids = []world{
	{name: "no effect, 2 configurations", levels: []int{2}, repeat: 3},
	{name: "no effect, 6 configurations", levels: []int{3, 2}, repeat: 3, bounds: ties(12)},
	{name: "no effect, 24 configurations", levels: []int{4, 3, 2}, repeat: 3, bounds: ties(25)},
	{name: "no effect, 96 configurations", levels: []int{4, 4, 3, 2}, repeat: 3, bounds: ties(55)},
	{name: "no effect, one seed", levels: []int{4, 3, 2}, repeat: 1},
	{name: "one clear winner of 6", levels: []int{6}, repeat: 3, truth: byA(0, 6, 0, 0, 0, 0)},
	{name: "typical", levels: []int{4, 3, 2}, repeat: 3, truth: typical, bounds: bounds{powerWorse: atLeast(96.5), powerEffect: atLeast(86)}},
	{name: "typical, one seed", levels: []int{4, 3, 2}, repeat: 1, truth: typical, bounds: bounds{powerEffect: atLeast(54)}},
	{name: "small effects", levels: []int{6, 3, 2}, repeat: 3, truth: byA(0, 0, 0, 0.8, 0.8, 0.8), bounds: ties(14)},
	{name: "crossed effects", levels: []int{2, 4}, repeat: 3, truth: crossed},
	{name: "clear winner, the worst value 20 times as noisy", levels: []int{4}, repeat: 3, truth: byA(-12, -6, 0, -40), noise: deviations(1, 1, 1, 20),
		bounds: bounds{powerWorse: atLeast(70), powerEffect: atLeast(98)}},
	// As in reinforcement learning, all seeds of some values fail alike, and the others end at one of a few levels.
	{name: "a third of the values always fail, the others' seeds often agree", levels: []int{6, 2}, repeat: 3,
		truth: byA(-9, -9, -3, -1, 0, 3), noise: func(x []int, r *rand.Rand) float64 {
			if x[0] < 2 {
				return 0
			}
			return 2 * float64(r.IntN(3)-1)
		}},
	{name: "no effect, heavy tails", levels: []int{4, 3, 2}, repeat: 3, noise: heavy, bounds: ties(30)},
	{name: "typical, heavy tails", levels: []int{4, 3, 2}, repeat: 3, truth: typical, noise: heavy},
	{name: "no effect, results rounded to 2σ", levels: []int{3, 2}, repeat: 3, step: 0.02},
	{name: "no effect, shared seeds", levels: []int{3, 2}, repeat: 3, shared: 3, bounds: ties(12)},
	{name: "typical, shared seeds", levels: []int{4, 3, 2}, repeat: 3, truth: typical, shared: 3, bounds: bounds{powerWorse: atLeast(94), powerEffect: atLeast(82)}},
	{name: "typical, shared seeds, the best 3 extended to 8 seeds", levels: []int{4, 3, 2}, repeat: 3, truth: typical, shared: 3, extend: 8},
	{name: "no effect, one seed, the best 3 extended to 5 seeds", levels: []int{4, 3, 2}, repeat: 1, extend: 5, bounds: ties(15)},
	{name: "typical, one seed, the best 3 extended to 5 seeds", levels: []int{4, 3, 2}, repeat: 1, truth: typical, extend: 5},
	{name: "large a and b together run out of memory", levels: []int{3, 3}, repeat: 3, truth: func(x []int) float64 { return 4 * float64(x[1]) },
		noise: func(x []int, r *rand.Rand) float64 {
			if x[0]+x[1] > 2 {
				return math.Inf(-1)
			}
			return r.NormFloat64()
		}},
	{name: "one value jitters, mean of the last 10 epochs", levels: []int{3, 2}, repeat: 3, curve: plateau(0.5, 0.5, 2), window: 10, bounds: ties(12)},

	// The limits. Their bounds keep them from getting worse.
	{name: "one value jitters, best epoch", levels: []int{3, 2}, repeat: 3, curve: plateau(0.5, 0.5, 2), bounds: bounds{
		bestCovered: unbounded, meansCovered: unbounded, gapsCovered: unbounded, bestKept: unbounded, falseGroup: unbounded, falseWorse: unbounded, falseBetter: atMost(9)}},
	{name: "no effect, one value 5 times as noisy", levels: []int{4, 2}, repeat: 3, noise: deviations(1, 1, 1, 5), bounds: bounds{
		bestCovered: atLeast(88), falseBetter: atMost(15), falseGroup: atMost(15), falseWorse: atMost(22)}},
	{name: "the same with 5 seeds", levels: []int{4, 2}, repeat: 5, noise: deviations(1, 1, 1, 5), bounds: bounds{
		falseBetter: atMost(10), falseGroup: atMost(10), falseWorse: atMost(14)}},
	{name: "a fifth of one value's seeds collapse", levels: []int{4}, repeat: 3, truth: byA(-12, -6, 0, 4-14), noise: func(x []int, r *rand.Rand) float64 {
		if x[0] < 3 {
			return r.NormFloat64()
		}
		return 14 + sometimes(3, 0.2, -70)(x, r)
	}, bounds: bounds{bestCovered: atLeast(42), gapsCovered: atLeast(42), effectCovered: atLeast(42), bestKept: atLeast(45), falseWorse: atMost(58)}},
	{name: "the worse half of one value's seeds diverge", levels: []int{3, 4}, repeat: 4, noise: func(x []int, r *rand.Rand) float64 {
		if v := r.NormFloat64(); x[0] < 2 || v > 0 {
			return v
		}
		return math.NaN()
	}, bounds: bounds{falseBetter: atMost(11), falseWorse: atMost(17)}}, // this and the next have 12 equal configurations; see ties
	{name: "no effect, early stopping of single seeds", levels: []int{4, 3}, repeat: 3, curve: rising(flat, 3, 3, 3, 3), stopAt: 3, bounds: bounds{
		bestCovered: atLeast(87), meansCovered: atLeast(84), falseWorse: atMost(11)}},
	{name: "the best starts slowly and is stopped", levels: []int{4, 3}, repeat: 3, truth: byA(-4, -2, 0, 3), curve: rising(byA(-4, -2, 0, 3), 2, 2.5, 3, 6), stopAt: 3,
		bounds: bounds{bestCovered: atLeast(78), meansCovered: atLeast(78), bestKept: unbounded, falseBetter: unbounded}},
}

func TestGrids(t *testing.T) {
	t.Parallel()
	t.Log("| scenario | " + strings.Join(gridColumns, " | ") + " |")
	for _, w := range grids {
		t.Run(w.name, func(t *testing.T) {
			t.Parallel()
			file, r, score, points := w.file(t), generator(w.name), tally{}, w.points()
			for range *sweepCount {
				rows, early := w.run(file, r)
				c := analysis.Conclude(file, rows)
				if c.CommonStepColumn() != "" {
					c.CompareAtCommonStep(early)
				}
				w.scoreRanking(c, points, score)
				w.scoreEffects(c, points, score)
			}
			score.check(t, gridColumns, promised, w.bounds)
		})
	}
}

const tiny = 1e-12

// covers counts whether an interval covers the truth, if there is an interval.
func (t tally) covers(column string, value, half analysis.NullFloat, truth float64) {
	if half > 0 {
		t.count(column, math.Abs(float64(value)-truth) <= float64(half))
	}
}

func (w *world) scoreRanking(c *analysis.Conclusion, points [][]int, score tally) {
	if w.repeat == 1 && w.extend == 0 {
		return
	}
	leader := c.Configurations[0]
	truth := w.value(w.pointOf(leader))
	score.covers(bestCovered, leader.Mean, leader.CI, truth)
	top := slices.MaxFunc(points, func(a, b []int) int { return int(math.Round((w.value(a) - w.value(b)) * 1e9)) })
	wrong, kept := false, slices.Equal(w.pointOf(leader), top)
	for _, s := range c.Configurations[1:] {
		x := w.pointOf(s)
		if s.Count == 0 {
			kept = kept || slices.Equal(x, top) && w.value(top) == truth // it has no result, but the leader is as good
			continue
		}
		score.covers(meansCovered, s.Mean, s.CI, w.value(x))
		score.covers(gapsCovered, s.Gap, s.GapCI, truth-w.value(x))
		kept = kept || s.IsContender && slices.Equal(x, top)
		wrong = wrong || !s.IsContender && truth-w.value(x) < tiny
		if w.value(top)-w.value(x) >= 3*sigma-tiny {
			score.count(powerWorse, !s.IsContender)
		}
	}
	score.count(bestKept, kept)
	score.count(falseWorse, wrong)
	if len(w.levels) > 1 {
		groups := c.GroupBy([]string{"a"}).Configurations
		level := func(s *analysis.Configuration) int { return int(s.Params["a"].(int64)) }
		score.count(falseGroup, slices.ContainsFunc(groups[1:], func(s *analysis.Configuration) bool {
			return s.Count > 0 && !s.IsContender && w.difference(points, 0, level(groups[0]), level(s)) < tiny
		}))
	}
}

// difference returns by how much one value of a parameter is truly better than another, on average over the other parameters.
func (w *world) difference(points [][]int, parameter, better, worse int) (sum float64) {
	x := make([]int, len(w.levels))
	for _, point := range points {
		copy(x, point)
		x[parameter] = better
		sum += w.value(x)
		x[parameter] = worse
		sum -= w.value(x)
	}
	return sum / float64(len(points))
}

func (w *world) scoreEffects(c *analysis.Conclusion, points [][]int, score tally) {
	wrong := false
	for _, e := range c.Effects {
		parameter, right := int(e.Parameter[0]-'a'), false
		if e.Better != "" {
			better, _ := strconv.Atoi(e.Better)
			worse, _ := strconv.Atoi(e.Worse)
			truth := w.difference(points, parameter, better, worse)
			right = truth > tiny
			wrong = wrong || !right && !strings.Contains(e.Sentence, "not for last values")
			if right && e.Step == 0 {
				score.covers(effectCovered, e.Difference, e.CI, truth)
			}
		}
		for v := range w.levels[parameter] {
			if math.Abs(w.difference(points, parameter, 0, v)) > tiny {
				score.count(powerEffect, right)
				break
			}
		}
	}
	score.count(falseBetter, wrong)
}
