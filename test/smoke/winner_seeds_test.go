package smoke

import "slices"

// checkSettleAndTrainLonger adds seeds to the leaders, settles the winner and trains it longer. It checks all commands after each step.
func (c *contest) checkSettleAndTrainLonger() {
	if len(c.bruteForce(c.trials())) == 0 {
		return
	}
	extend := func(args ...string) []contestTrial {
		before := len(c.trials())
		c.swath(slices.Concat([]string{"extend"}, args, []string{"--slots", "2", "--http", "off"})...).Want(c.t, 0)
		c.check(c.swath("watch", "s").Out, true)
		return c.trials()[before:]
	}
	if !c.settle {
		c.checkAddedSeeds(extend("s", "--best", "2", "--seeds", "3"))
		c.settle = true
		c.checkAddedSeeds(extend("s", "--settle", "--max-seeds", "4"))
	}
	if len(c.bruteForce(c.trials())) == 0 { // the added seeds violated the constraint
		return
	}
	if added := extend("s/best", "epochs=7"); len(added) != 1 {
		c.t.Errorf("training the winner longer added %+v", added)
	}
}

// checkAddedSeeds checks that each trial has a new seed with all folds, and ran to its end.
func (c *contest) checkAddedSeeds(added []contestTrial) {
	folds := map[contestParams]int{}
	for _, t := range added {
		if !c.hasAddedSeed(t) || t.Class == "stopped" || slices.Contains(c.unchecked, t.Index) {
			c.t.Errorf("the added trial %+v repeats a seed, was stopped, or counts as unchecked", t)
		}
		t.Params.Fold = 0
		folds[t.Params]++
	}
	for params, n := range folds {
		if n != twiceIf(c.folds) {
			c.t.Errorf("%+v ran %d times", params, n)
		}
	}
}
