package analysis

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

var settleSweeps = flag.Int("settle.sweeps", 0, "simulate this many sweeps of each scenario of settle, and compare with repeat; 0 for a quick run")

// settlingSweep runs a sweep to its end without a coordinator.
type settlingSweep struct {
	t    *testing.T
	file *spec.Spec
	plan *spec.Plan
	rows []results.Row
	// result returns a trial's loss: NaN if it diverges, and infinity if it fails.
	result func(sweeps.Params) float64
}

func newSettlingSweep(t *testing.T, source string) settlingSweep {
	t.Helper()
	file, plan, err := spec.Read([]byte("program: t.py\nmetric: {name: loss, goal: minimize}\n"+source), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return settlingSweep{t: t, file: file, plan: plan}
}

func (s *settlingSweep) add(p sweeps.PlannedTrial, err error) {
	if err != nil {
		s.t.Fatal(err)
	}
	row := results.Row{Index: p.Index, Trial: p.ID, Params: p.Params, Origin: p.Origin.Kind, State: sweeps.TrialFailed}
	if v := s.result(p.Params); !math.IsInf(v, 0) {
		row.State, row.Class, row.Metrics = sweeps.TrialFinished, sweeps.ClassOK, map[string]float64{"loss": v}
		row.Best = row.Metrics
	}
	s.rows = append(s.rows, row)
}

func (s settlingSweep) run(result func(sweeps.Params) float64) *settlingSweep {
	s.result = result
	for i := range s.plan.Size() {
		s.add(s.plan.At(i))
	}
	for next := NextSettleRound(s.file, s.rows); len(next) > 0; next = NextSettleRound(s.file, s.rows) {
		if len(s.rows) > 5000 {
			s.t.Fatal("settling does not end")
		}
		for _, r := range next {
			s.add(s.plan.Repeat(int64(len(s.rows)), r))
		}
	}
	return &s
}

func (s *settlingSweep) wantSummary(texts ...string) {
	s.t.Helper()
	got := Conclude(s.file, s.rows).Answer
	for _, want := range texts {
		if !strings.Contains(got, want) {
			s.t.Errorf("the summary lacks %q:\n%s", want, got)
		}
	}
}

func numberOf(p sweeps.Params, name string) float64 {
	v, _ := p.Get(name)
	if i, is := v.(int64); is {
		return float64(i)
	}
	f, _ := v.(float64)
	return f
}

func TestSettle(t *testing.T) {
	const grid = "method: grid\nparameters: {x: {values: [0, 1, 2]}}\n"
	noisy := func(mean func(sweeps.Params) float64) func(sweeps.Params) float64 {
		rng := rand.New(rand.NewPCG(1, 2))
		return func(p sweeps.Params) float64 { return mean(p) + 0.1*rng.NormFloat64() }
	}
	x := func(p sweeps.Params) float64 { return numberOf(p, "x") }

	t.Run("a clear winner needs only fresh seeds, which alone give its value", func(t *testing.T) {
		s := newSettlingSweep(t, grid+"repeat: 3\nsettle: {within: 0.1}").run(func(p sweeps.Params) float64 {
			if seed := numberOf(p, "seed"); seed > 200_000 {
				return 5 + (seed-200_002)/10
			}
			return x(p) + 0.01*math.Sin(numberOf(p, "seed")*(3+x(p)))
		})
		if len(s.rows) != 12 {
			t.Errorf("%d trials, want 12", len(s.rows))
		}
		s.wantSummary("The best configuration is x=0", "Settled after 3 seeds", "better by more than 0.1", "similar noise", "from 3 fresh seeds, is 5.00 ± 0.16")
		if best := Conclude(s.file, s.rows).Configurations[0]; x(best.Params) != 0 {
			t.Errorf("the fresh seeds made %v the best", best.Params)
		}
	})
	t.Run("max_seeds ends a tie", func(t *testing.T) {
		s := newSettlingSweep(t, grid+"settle: {within: 0.0001, max_seeds: 5}").run(noisy(func(sweeps.Params) float64 { return 1 }))
		if len(s.rows) > 3*5+3 {
			t.Errorf("%d trials", len(s.rows))
		}
		s.wantSummary("Not settled after 5 seeds", "max_seeds is 5", "may be better by more than 0.0001", "3 fresh seeds")
	})
	t.Run("a diverged seed rules a configuration out", func(t *testing.T) {
		s := newSettlingSweep(t, grid+"settle: true").run(noisy(func(p sweeps.Params) float64 {
			if x(p) == 0 && numberOf(p, "seed") == 100_001 {
				return math.NaN()
			}
			return x(p)
		}))
		s.wantSummary("The best configuration is x=1", "the standard deviation between seeds", "1 configuration cannot win")
	})
	t.Run("the script ignores its seed", func(t *testing.T) {
		newSettlingSweep(t, grid+"settle: true").run(x).wantSummary("Not settled: the added seeds do not change the results")
	})
	t.Run("the script rejects a seed", func(t *testing.T) {
		s := newSettlingSweep(t, grid+"settle: true").run(func(p sweeps.Params) float64 {
			if p["seed"] != nil {
				return math.Inf(1)
			}
			return x(p)
		})
		if len(s.rows) != 6 {
			t.Errorf("%d trials, want one failed round", len(s.rows))
		}
		s.wantSummary("Not settled: the trials with added seeds ended without a result")
	})
	t.Run("only the finalists of a search race, on new seeds", func(t *testing.T) {
		s := newSettlingSweep(t, "method: random\nrun_cap: 30\nsettle: {within: 0.1}\nparameters: {x: {min: 0.0, max: 0.3}}").run(noisy(x))
		raced := map[float64]bool{}
		for _, r := range s.rows[30:] {
			raced[x(r.Params)] = true
		}
		winner := s.rows[len(s.rows)-1]
		if best := Conclude(s.file, s.rows).Configurations[0]; len(raced) != maxFinalists || x(best.Params) != x(winner.Params) {
			t.Errorf("%d configurations raced, %v won, and the summary has %v first", len(raced), winner.Params, best.Params)
		}
		s.wantSummary("Settled after", "7 other finalists")
	})
	t.Run("the baseline can win", func(t *testing.T) {
		s := newSettlingSweep(t, "method: grid\nbaseline: defaults\nsettle: true\nparameters: {x: {values: [1, 2]}, y: {expr: 2 * x}}").run(noisy(x))
		if last := s.rows[len(s.rows)-1].Params; len(last) != 1 || last["seed"] != int64(200_003) {
			t.Errorf("the last trial has %v, want only a fresh seed", last)
		}
	})
	t.Run("the baseline joins the finalists", func(t *testing.T) {
		s := newSettlingSweep(t, "method: random\nrun_cap: 20\nbaseline: {x: 5.0}\nsettle: {within: 0.1}\nparameters: {x: {min: 0.0, max: 0.3}}").run(noisy(x))
		s.wantSummary("8 other finalists", "On the added seeds, the winner has", " better.")
		c := Conclude(s.file, s.rows)
		if b := c.Baseline; len(b.Trials) != 2 || b.Gain != b.Mean-c.Configurations[0].Mean || !(b.GainCI > 0) {
			t.Errorf("the baseline is %+v, and the winner has %v", b, c.Configurations[0].Mean)
		}
	})
	t.Run("each dataset has its winner, and each seed all folds", func(t *testing.T) {
		s := newSettlingSweep(t, `method: grid
settle: {within: 0.05}
parameters:
  x: {values: [0, 1]}
  dataset: {values: [0, 1]}
  fold: {values: [0, 1, 2]}
  train: {parameters: {seed: {values: [7, 8]}}}`).run(noisy(func(p sweeps.Params) float64 {
			return math.Abs(x(p)-numberOf(p, "dataset")) + numberOf(p, "fold")
		}))
		folds := map[string]int{}
		for _, r := range s.rows {
			if folds[fmt.Sprint(x(r.Params), r.Params["dataset"], r.Params["train"])]++; r.Params["seed"] != nil {
				t.Fatalf("trial %d has %v", r.Index, r.Params)
			}
			if numberOf(r.Params, "train.seed") > 200_000 && x(r.Params) != numberOf(r.Params, "dataset") {
				t.Errorf("%v won", r.Params)
			}
		}
		for run, n := range folds {
			if n != 3 {
				t.Errorf("%s has %d folds", run, n)
			}
		}
		s.wantSummary("The best configuration is x=0 for dataset=0; x=1 for dataset=1.", "Settling assumes similar noise")
	})
}

// TestSettleErrorRate simulates sweeps with a known truth. The tolerance is the standard deviation between seeds, and a winner is wrong
// if another configuration is better by more. The figures of docs/error-rates.md are its log with -settle.sweeps.
func TestSettleErrorRate(t *testing.T) {
	typical := make([]float64, 24) // one clear effect, one small effect, and one parameter without effect
	for i := range typical {
		typical[i] = []float64{0, 1.5, 3, 6}[i%4] + []float64{0, 0.5, 1}[i/4%3]
	}
	hardest := append([]float64{0}, slices.Repeat([]float64{1.01}, 11)...)
	normal := func(rng *rand.Rand, _ int) float64 { return rng.NormFloat64() }
	for _, sc := range []struct {
		name  string
		truth []float64
		noise func(rng *rand.Rand, x int) float64
		limit bool // the assumption does not hold, so the rates are only reported
	}{
		{"clear winner of 6", []float64{0, 5, 5, 6, 7, 8}, normal, false},
		{"typical grid of 24", typical, normal, false},
		{"1 of 12 ahead by just over the tolerance", hardest, normal, false},
		{"the same, the best 3 times as noisy", hardest, func(rng *rand.Rand, x int) float64 {
			return rng.NormFloat64() * []float64{3, 1}[min(x, 1)]
		}, true},
		{"a fifth of one configuration's seeds collapse", []float64{0, 2, 3, 3, 4, 5}, func(rng *rand.Rand, x int) float64 {
			if x == 1 { // it looks the best until a seed collapses
				return rng.NormFloat64() + []float64{16, -4, -4, -4, -4}[rng.IntN(5)]
			}
			return rng.NormFloat64()
		}, true},
	} {
		t.Run(sc.name, func(t *testing.T) {
			n := *settleSweeps
			if n == 0 && sc.limit {
				return
			} else if n == 0 {
				n = 40
			}
			rng := rand.New(rand.NewPCG(7, 11))
			result := func(p sweeps.Params) float64 { x := int(p["x"].(int64)); return sc.truth[x] + sc.noise(rng, x) }
			grid := fmt.Sprintf("method: grid\nparameters: {x: {min: 0, max: %d}}\n", len(sc.truth)-1)
			sweep := newSettlingSweep(t, grid+"repeat: 3\nsettle: {within: 1}")
			var trials, settled, wrong, covered, wrongWithout float64
			for range n {
				s := sweep.run(result)
				r := newRace(s.file, s.rows, rolesOf(s.file, s.rows))
				truth := sc.truth[r.standings[0].firstTrial.Params["x"].(int64)]
				fresh := (&partRanking{race: r}).freshScore()
				trials += float64(len(s.rows))
				settled += oneIf(len(r.contenders) == 0)
				wrong += oneIf(len(r.contenders) == 0 && truth > 1)
				covered += oneIf(math.Abs(float64(fresh.Value)-truth) <= float64(fresh.CI))
				wrongWithout += oneIf(sc.truth[Conclude(s.file, s.rows[:3*len(sc.truth)]).Configurations[0].Params["x"].(int64)] > 1)
			}
			share := func(count float64) float64 { return count / float64(n) }
			t.Logf("%.0f trials; settled %.1f%%, on a wrong winner %.1f%%; fresh seeds cover %.1f%%; repeat: 3 alone is wrong in %.1f%%",
				share(trials), 100*share(settled), 100*share(wrong), 100*share(covered), 100*share(wrongWithout))
			// Two standard errors of a rate of 5%.
			if slack := 2 * math.Sqrt(0.05*0.95/float64(n)); !sc.limit && (share(wrong) > 0.05+slack || share(settled) < 0.9 || share(covered) < 0.95-slack) {
				t.Error("the rates are worse than the summary says")
			}
			// repeatSettles returns how often a fixed number of seeds supports the same statement.
			repeatSettles := func(seeds, sweeps int) (rate float64) {
				fixed := newSettlingSweep(t, fmt.Sprint(grid, "repeat: ", seeds))
				for range sweeps {
					others := Conclude(fixed.file, fixed.run(result).rows).Configurations[1:]
					rate += oneIf(!slices.ContainsFunc(others, func(s *Configuration) bool { return !(s.GapCI-s.Gap <= 1) })) / float64(sweeps)
				}
				return rate
			}
			if equal := int(math.Ceil(share(trials) / float64(len(sc.truth)))); !sc.limit && len(sc.truth) > 6 && repeatSettles(equal, 40) >= 0.9 {
				t.Errorf("repeat: %d takes as many trials, and supports the same statement", equal)
			}
			for seeds := 3; *settleSweeps > 0 && !sc.limit && seeds <= 40; seeds++ {
				if repeatSettles(seeds, 200) >= 0.9 {
					t.Logf("repeat needs %d trials for the same statement in 90%% of sweeps", seeds*len(sc.truth))
					break
				}
			}
		})
	}
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
