package smoke

import (
	"math"
	"slices"
)

// contestPruner is an early-stopping rule.
type contestPruner struct {
	yaml string
	// stops judges the last step of a curve. It is nil if the rule compares trials, so that its verdict depends on their order.
	stops func([]contestStep) bool
	// bySeeds says that a trial may be stopped for the values of another seed.
	bySeeds bool
}

// The number of rules is coprime with the period of rareContests, so that each of those meets every rule.
var contestPruners = []contestPruner{
	{yaml: "{type: asha, min_iter: 1, eta: 2}"},
	{yaml: "{type: threshold, min_iter: 2, value: 35}", stops: func(curve []contestStep) bool {
		return len(curve) >= 2 && curve[len(curve)-1].acc < 35
	}},
	{yaml: "{type: plateau, patience: 2}", stops: func(curve []contestStep) bool {
		n := len(curve) - 2
		return n > 0 && slices.ContainsFunc(curve[:n], func(s contestStep) bool { return s.acc >= max(curve[n].acc, curve[n+1].acc) })
	}},
	{yaml: "{type: median, min_iter: 1, min_trials: 2}"},
	{yaml: "{type: hyperband, min_iter: 1, eta: 2}"},
	{yaml: "{type: asha, min_iter: 1, eta: 2, guard: true}", bySeeds: true},
	{yaml: "{type: median, min_iter: 1, min_trials: 2, guard: true}", bySeeds: true},
}

func (c *contest) curve(t contestTrial) []contestStep {
	return c.values[t.Params.curveKey()][:t.reached]
}

// firstStop returns the first step at which the rule may stop a trial, or 0. A rule that compares trials needs a better one of the same
// dataset, whatever their order was.
func (c *contest) firstStop(t contestTrial, trials []contestTrial) int {
	for i, s := range c.curve(t) {
		isBetter := func(o contestTrial) bool {
			return o.Params.dataset() == t.Params.dataset() && o.reached > i && c.curve(o)[i].acc > s.acc
		}
		if hasDiverged := i > 0 && math.IsNaN(s.acc); hasDiverged {
			return i + 1
		}
		if own := c.stopRule.stops; own != nil && own(c.curve(t)[:i+1]) || own == nil && slices.ContainsFunc(trials, isBetter) {
			return i + 1
		}
	}
	return 0
}

// checkPruner checks that the script's values justify each stop, in the sweep and in a replay. Only a replay must stop at the exact
// step, because a script trains on until the signal arrives.
func (c *contest) checkPruner(trials []contestTrial) {
	if c.asha || c.stopRule.bySeeds && (c.repeat || c.folds) {
		return
	}
	type stop struct{ Index, Step int }
	out := c.swath("replay", "s", "--early-terminate", c.stopRule.yaml, "--json").Want(c.t, 0).Out
	replayed := map[int]int{}
	for _, s := range decodeLines[struct{ Stopped []stop }](c.t, out)[0].Stopped {
		replayed[s.Index] = s.Step
	}
	for i, t := range trials {
		first, got := c.firstStop(t, trials), replayed[i]
		if t.State == "finished" && t.Class == "stopped" && first == 0 && !c.target {
			c.t.Errorf("%s has stopped trial %d without a reason: %v", c.stopRule.yaml, i, c.curve(t))
		}
		hasDiverged := first > 0 && math.IsNaN(c.curve(t)[first-1].acc) // when it stops depends on the complete trials
		mustStop := c.stopRule.stops != nil && !hasDiverged && first < t.Params.Epochs && !c.reuse && !c.hasAddedSeed(t)
		if got > 0 && (first == 0 || got < first) || mustStop && got != first {
			c.t.Errorf("a replay of %s stops trial %d at step %d, but its first reason is at step %d: %v", c.stopRule.yaml, i, got, first, c.curve(t))
		}
	}
}
