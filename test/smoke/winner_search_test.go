package smoke

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file checks that what decides which trials run, and what judges claims, agrees with the winner of a contest.

// rareContests are combinations that random draws seldom give. Each runs among the default seeds.
var rareContests = []contestRules{
	{diverges: true, asha: true},
	{diverges: true, bayes: true, repeat: true},
	{diverges: true, target: true},
	{target: true, reuse: true},
	{target: true, bayes: true, folds: true},
	{claims: true, constraint: true, repeat: true, folds: true},
	{followsAdvice: true, bayes: true},
	{followsAdvice: true, pruner: true},
	{followsAdvice: true, repeat: true, renamedSeed: true, folds: true},
	{keepBest: true, repeat: true},
}

const (
	// decoy is the value of x that looks best by far, but must not win.
	decoy = 1
	// contestTarget is reached by some configurations, and by single trials of others.
	contestTarget = 65
)

// mislead changes a step of the decoy's curves, so that it diverges, or violates the constraint in a single trial. With a target, it
// also makes the first fold easy.
func (r *contestRules) mislead(p contestParams, epoch int, s *contestStep) {
	switch {
	case r.diverges && (p.X == decoy || p.X >= 6): // bayes has more values, and does not try all
		s.acc += 200
		survives := r.repeat && p.Seed == 1 // the mean of such seeds must not win either
		if epoch > 1 && !survives {
			s.acc = math.NaN()
		}
	case p.X == decoy && r.claims && r.constraint:
		s.acc += 200
		s.size = maxSize
		if p.Seed == 0 && p.Fold == 0 {
			s.size++
		}
	case r.target && r.reuse && p.X == 3: // only a reused configuration reaches the target
		s.acc += contestTarget
	case r.target && r.reuse:
		s.acc /= 2
	case r.target && r.folds && p.Fold == 0:
		s.acc += 20
	case r.target && r.folds:
		s.acc = math.Round(100*s.acc) / 1000
	}
}

func twiceIf(conditions ...bool) int {
	n := 1
	for _, c := range conditions {
		if c {
			n *= 2
		}
	}
	return n
}

// runEarlierSweep runs some of the configurations, for the contest to reuse. It keeps all their models.
func (c *contest) runEarlierSweep() {
	earlier := *c
	earlier.target, earlier.claims, earlier.settle = false, false, false
	c.write("earlier.yaml", strings.Replace(earlier.sweepFile(), "[0, 1, 2, 3]", "[0, 2, 3]", 1)+"checkpoints: {keep_last: 1}\n")
	c.swath("run", filepath.Join(c.dir, "earlier.yaml"), "--name", "earlier", "--slots", "2", "--http", "off").Want(c.t, 0)
}

// checkTarget checks that only a complete, feasible configuration has ended the sweep.
func (c *contest) checkTarget() {
	if !c.target || c.asha { // a trial that was still running may have raised the budget that counts
		return
	}
	trials, reached := c.trials(), true
	for _, dataset := range []string{"a", "b"}[:twiceIf(c.datasets)] {
		own := slices.DeleteFunc(slices.Clone(trials), func(t contestTrial) bool { return t.Params.dataset() != dataset })
		reached = reached && slices.ContainsFunc(c.contestants(own), func(w contestant) bool {
			return len(w.trials) == twiceIf(c.repeat, c.folds) && w.means[0] >= contestTarget
		})
	}
	reason := decodeLines[struct{ Reason string }](c.t, c.swath("status", "s", "--json").Want(c.t, 0).Out)[0].Reason
	ended := strings.Contains(reason, "target")
	// The ranking runs in the background, so the sweep may run out of trials first.
	needsRanking := c.repeat || c.folds || c.datasets || c.constraint || c.derived || c.last > 0
	if (ended && !reached) || (reached && !ended && !needsRanking) {
		c.t.Errorf("the sweep ended with the reason %q; a configuration has reached the target: %t", reason, reached)
	}
}

// checkClaims checks that the report supports only the winner as the best, and does not reject it.
func (c *contest) checkClaims() {
	if !c.claims {
		return
	}
	parts, _, comparable := c.expected()
	if !comparable {
		return
	}
	path := filepath.Join(c.dir, "claims.md")
	c.swath("report", "s", "-o", path).Want(c.t, 0)
	report, _ := os.ReadFile(path)
	for x := range 4 {
		wrong := "not supported"
		if len(parts) == 0 || slices.ContainsFunc(parts, func(p contestPart) bool { return p.winners[0].best.Params.X != x }) {
			wrong = "supported"
		}
		if _, verdict, found := strings.Cut(string(report), fmt.Sprintf("| x%d wins | ", x)); !found || strings.HasPrefix(verdict, wrong) {
			c.t.Errorf("the claim that x=%d wins is missing or %s:\n%s", x, wrong, report)
		}
	}
}

// checkDivergenceSteersLikeFailure runs a search twice with one slot. In one run, the script fails after its final NaN.
func (c *contest) checkDivergenceSteersLikeFailure() {
	if searches := c.asha || c.bayes; !searches || !c.diverges {
		return
	}
	var tried [2][]contestParams
	for status := range tried {
		twin := *c
		twin.pruner, twin.target, twin.settle = false, false, false // they depend on timing, or add trials
		file := strings.Replace(twin.sweepFile(), "env: {", fmt.Sprintf("retries: 0\nenv: {NAN_STATUS: '%d', ", status), 1)
		twin.dir = c.t.TempDir()
		twin.write("train.sh", contestTrainer)
		twin.write("s.yaml", file)
		twin.swath("run", "s.yaml", "--slots", "1", "--http", "off")
		for _, t := range twin.trials() {
			tried[status] = append(tried[status], t.Params)
		}
	}
	if len(tried[0]) == 0 || !slices.Equal(tried[0], tried[1]) {
		c.t.Errorf("after final NaNs, the search tried\n%v, but after failures\n%v", tried[0], tried[1])
	}
}
