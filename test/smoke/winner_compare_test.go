package smoke

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
)

// TestEveryCommandNamesOneWinnerOfComparedValues runs the generated sweeps with role: compare in place of separate. Every other one gets the
// role only after it has finished.
func TestEveryCommandNamesOneWinnerOfComparedValues(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	for seed := *winnerFirst; seed < *winnerFirst+*winnerCount/5; seed++ {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			t.Parallel()
			c, afterward := newContest(t, seed), seed%2 == 1
			c.datasets, c.twoGoals = true, false
			c.bayes, c.target, c.reuse = false, false, false
			if seed%4 == 0 {
				c.settle, c.asha, c.pruner = true, false, false
			}
			file := c.sweepFile()
			if !afterward {
				file = strings.Replace(file, "role: separate", "role: compare", 1)
			}
			c.history = []string{file}
			c.write("s.yaml", file)
			printed := c.swath("run", "s.yaml", "--slots", "2", "--http", "off").Want(t, 0).Out
			if afterward {
				c.swath("edit", "s", "--role", "dataset=compare", "--yes").Want(t, 0)
				printed = c.swath("watch", "s").Out
			}
			c.checkCompared(printed)
		})
	}
}

// tunedMean returns the mean of the winner's fresh seeds, or its own mean if it has none.
func (c *contest) tunedMean(part contestPart, trials []contestTrial) float64 {
	sum, n := 0.0, 0.0
	for _, t := range trials {
		if p := t.Params; p.dataset() == part.dataset && p.X == part.winners[0].best.Params.X &&
			p.Seed > 200_000 && !c.isExtension(t) && !c.isExtension(part.winners[0].best) && t.State == "finished" {
			c.score(&t)
			sum, n = sum+t.result[0], n+1
		}
	}
	if n == 0 {
		return part.winners[0].means[0]
	}
	return sum / n
}

func (c *contest) checkCompared(printed string) {
	c.checkScores(printed)
	parts, status, comparable := c.expected()
	if !comparable || len(parts) == 0 {
		c.t.Skip("the means are adjusted, or no configuration is feasible")
	}
	trials, means := c.trials(), map[string]float64{}
	for _, part := range parts {
		means[part.dataset] = c.tunedMean(part, trials)
	}
	tuned := func(p contestPart) contestant {
		return contestant{means: [2]float64{means[p.dataset]}, biased: p.winners[0].biased}
	}
	if len(parts) == 2 && c.beats(tuned(parts[1]), tuned(parts[0])) {
		slices.Reverse(parts)
	}
	rows := decodeLines[struct {
		Mean, Difference float64
		BestTrial        int64 `json:"best_trial"`
	}](c.t, c.swath("compare", "s", "--format", "jsonl").Want(c.t, 0).Out)
	for i, part := range parts {
		best, mean := part.winners[0].best, means[part.dataset]
		if r := rows[i]; r.BestTrial != best.Index || !near(r.Mean, mean) || !near(r.Difference, mean-means[parts[0].dataset]) {
			c.t.Errorf("row %d is %+v, want trial %d of the means %v", i, r, best.Index, means)
		}
		c.checkModel("s/best:"+part.dataset, best, status, c.settle)
	}
	overall := parts[0].winners[0].best
	c.checkModel("s/best", overall, status, c.settle)
	for what, got := range map[string][]int64{
		"swath best":       numbersIn(c.swath("best", "s", "--json").Want(c.t, 0).Out, `"best_trial":(\d+)`, -1),
		"the final report": numbersIn(printed, `(?m)^best trial: (\d+)`, -1),
		"the final table":  numbersIn(printed, `(?m)^[ab]  .* x=\d+ +(\d+)`, 1),
		"the summary":      {status.Answer.Settings[0].BestTrial},
	} {
		if !slices.Equal(got, []int64{overall.Index}) {
			c.t.Errorf("%s names the trials %v, want %d\n%s", what, got, overall.Index, printed)
		}
	}
	c.checkListed(means[parts[0].dataset])
}

// checkComparedCost checks that compare --metric names the winners, with their mean cost at the steps that the objective selects.
func (c *contest) checkComparedCost(trials []contestTrial) {
	if c.twoGoals || len(c.winners) < twiceIf(c.datasets) {
		return
	}
	out := c.swath("compare", "s", "--metric", "cost", "--format", "jsonl").Want(c.t, 0).Out
	type row struct {
		Mean      float64
		BestTrial int64 `json:"best_trial"`
	}
	rows := decodeLines[row](c.t, out)
	for _, part := range c.winners {
		w, cost := part.winners[0], 0.0
		for _, index := range w.trials {
			t := trials[index]
			c.score(&t)
			curve := c.curve(t)
			step := len(curve) - 1
			if c.last == 0 {
				step = slices.IndexFunc(curve, func(s contestStep) bool { return s.acc == t.result[0] })
			}
			cost += curve[step].cost / float64(len(w.trials))
		}
		// After settling, the mean is that of other seeds.
		if !slices.ContainsFunc(rows, func(r row) bool { return r.BestTrial == w.best.Index && (c.settle || near(r.Mean, cost)) }) {
			c.t.Errorf("compare does not show trial %d with the cost %v:\n%s", w.best.Index, cost, out)
		}
	}
}

// checkComparedBy checks that compare --by names the winner of each dataset.
func (c *contest) checkComparedBy() {
	if c.twoGoals || !c.datasets || len(c.winners) < 2 {
		return
	}
	out := c.swath("compare", "s", "--by", "dataset", "--json").Want(c.t, 0).Out
	for _, part := range c.winners {
		if want := part.winners[0].best.Index; !slices.Contains(numbersIn(out, `"best_trial":(\d+)`, -1), want) {
			c.t.Errorf("compare --by does not show trial %d:\n%s", want, out)
		}
	}
}
