package analysis

import (
	"math"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

// searchWithBaseline runs a grid whose first seed gives a loss of x/100, so that the baseline, x=9, is the last. With other seeds, it has
// baselineLoss and the others have 1, with noise.
func searchWithBaseline(t *testing.T, keys string, baselineLoss float64) *settlingSweep {
	return newSettlingSweep(t, keys+"method: grid\nbaseline: {x: 9}\nparameters: {x: {values: [0, 1, 2, 3]}}").run(func(p sweeps.Params) float64 {
		x, seed := numberOf(p, "x"), numberOf(p, "seed")
		noise := 0.1 * math.Cos(math.Pi*(seed+x))
		switch {
		case seed == 0:
			return 1 + x/100
		case x == 9:
			return baselineLoss + noise
		}
		return 1 + noise
	})
}

func (s *settlingSweep) runSuggestedCheck() *SeedCheck {
	s.t.Helper()
	check := Rank(s.file, s.rows).SuggestSeedCheck()
	if n := s.addSeeds(check.Seeds, check.Indices...); n != check.Trials {
		s.t.Errorf("the check %+v added %d trials", check, n)
	}
	return check
}

func TestACheckComparesWithTheBaseline(t *testing.T) {
	for _, c := range []struct {
		baselineLoss, gain float64
		want               string
	}{
		{2, 1, "On the added seeds, the winner has loss 1 and the baseline (trial 0) has 2, so the winner is 1.0 ± 0.2 better."},
		{1.001, 0.001, "is not significant, and may be luck."},
		{0.99, -0.01, "is not significant, and may be luck."},
		{0.5, 0, "No configuration beat the baseline (mean loss 0.618; its best trial is "},
	} {
		s := searchWithBaseline(t, "", c.baselineLoss)
		s.wantSummary("The winner has loss 1 and the baseline (trial 0) has 1.09, but the best of 5 configurations may be ahead by luck.")
		if check := s.runSuggestedCheck(); !check.Baseline || check.Best != 3 || check.Trials != 16 {
			t.Errorf("the check is %+v", check)
		}
		got := Conclude(s.file, s.rows)
		if math.Abs(float64(got.Baseline.Gain)-c.gain) > 1e-9 || strings.Contains(got.Answer, " better.") != (c.gain == 1) {
			t.Errorf("a baseline of %v gives %+v: %s", c.baselineLoss, got.Baseline, got.Answer)
		}
		s.wantSummary(c.want)
	}
}

func TestACheckLeavesOutABaselineThatCannotWin(t *testing.T) {
	s := searchWithBaseline(t, "", 2)
	s.rows[0].State, s.rows[0].Best, s.rows[0].Metrics = sweeps.TrialFailed, nil, nil
	if check := s.runSuggestedCheck(); check.Baseline || slices.Contains(check.Indices, 0) || check.Trials != 12 {
		t.Errorf("the check is %+v", check)
	}
}

func TestPlannedSeedsCountForTheGain(t *testing.T) {
	s := searchWithBaseline(t, "repeat: 4\n", 2)
	indices, _ := Rank(s.file, s.rows).WithBaselineTrials(Rank(s.file, s.rows).TopTrials(3))
	s.addSeeds(5, indices...)
	got := Conclude(s.file, s.rows)
	if b := got.Baseline; len(b.Trials) != 5 || b.Gain != b.Mean-got.Configurations[0].Mean || !(b.GainCI > 0) {
		t.Errorf("one added seed has replaced four planned ones: %+v", b)
	}
}

func TestIgnoredSeedsProveNoGain(t *testing.T) {
	s := newSettlingSweep(t, "method: grid\nbaseline: {x: 9}\nparameters: {x: {values: [0, 1]}}").run(func(p sweeps.Params) float64 { return numberOf(p, "x") })
	s.runSuggestedCheck()
	s.wantSummary("the winner has loss 0 and the baseline (trial 0) has 9. ", "identical results")
}

func TestTheEdgeOfAnIntegerRangeOnALogScale(t *testing.T) {
	for best, want := range map[int64]string{2: "", 100: "n=100 (upper end)"} {
		s := newSettlingSweep(t, "method: random\nparameters: {n: {min: 1, max: 100, distribution: q_log_uniform_values, q: 1}}")
		s.result = func(p sweeps.Params) float64 { return math.Abs(numberOf(p, "n") - float64(best)) }
		for i, n := range []int64{2, 9, 40, 100} {
			s.add(sweeps.PlannedTrial{Index: int64(i), Params: sweeps.Params{"n": n}}, nil)
		}
		if got := Conclude(s.file, s.rows).formatRangeEdges(); got != want {
			t.Errorf("with a best value of %d, the advice is %q, want %q", best, got, want)
		}
	}
}
