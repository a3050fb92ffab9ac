package search

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

// shape is a loss as a function of the share of the training that has passed.
type shape func(share float64) float64

// sampled returns so many values of a shape, one for each step.
func sampled(values int, loss shape) (curve []sweeps.Point) {
	for i := 1; i <= values; i++ {
		curve = append(curve, sweeps.Point{Step: int64(i), Value: loss(float64(i) / float64(values))})
	}
	return curve
}

// straight returns a curve of 9 values from one loss to another.
func straight(first, last float64) []sweeps.Point {
	return sampled(9, func(share float64) float64 { return first + (last-first)*(9*share-1)/8 })
}

var (
	guardedASHA  = Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true, Guard: true}
	guardedRules = []Rule{guardedASHA, Hyperband{MinIter: 1, Eta: 3, Strict: true, Guard: true}, Median{MinIter: 1, MinTrials: 1, Guard: true}}
)

func named(name string) TrialInfo { return TrialInfo{Configuration: name} }

func TestGuardStopsOnlyTrialsThatCannotCatchUp(t *testing.T) {
	diverging := append(straight(6, 5)[:2], straight(50, 90)[2:]...)
	for _, rule := range guardedRules {
		for name, c := range map[string]struct {
			curve []sweeps.Point
			want  int64
		}{
			"a slow starter":        {straight(8.5, 0.5), 0},
			"too slow a trial":      {straight(12, 11), 2},
			"a stuck trial":         {straight(6, 6), 2},
			"a diverging trial":     {diverging, 2},
			"a trial with NaN":      {append(straight(5, 4)[:1], straight(math.NaN(), 0)[1:]...), 3},
			"a trial that recovers": {append(straight(math.NaN(), 0)[:1], straight(5, 3)[1:]...), 0},
			"a trial that stops":    {append(straight(9, 1)[:3], straight(7, 7)[3:]...), 5},
		} {
			p := NewPruner(rule)
			train(p, 0, named("leader"), straight(5, 4))
			train(p, 1, named("second"), straight(5, 4.5))
			if got := train(p, 2, named(name), c.curve); got != c.want {
				t.Errorf("%+v: %s was stopped at step %d, want %d", rule, name, got, c.want)
			}
		}
	}
}

func TestNoiseDoesNotHideThePaceOfALongCurve(t *testing.T) {
	for seed := range uint64(50) {
		random, p := rand.New(rand.NewPCG(seed, 0)), NewPruner(guardedASHA)
		noisy := func(loss shape) []sweeps.Point {
			return sampled(400, func(share float64) float64 { return loss(share) + 0.02*random.NormFloat64() })
		}
		train(p, 0, named("leader"), noisy(func(share float64) float64 { return 0.5 + 0.4*math.Exp(-30*share) }))
		if step := train(p, 1, named("slow"), noisy(func(share float64) float64 { return 1 - 0.8*share })); step > 0 {
			t.Errorf("seed %d: the winner was stopped at step %d", seed, step)
		}
		if step := train(p, 2, named("stuck"), noisy(func(float64) float64 { return 1.5 })); step == 0 || step > 100 {
			t.Errorf("seed %d: the stuck trial was stopped at step %d", seed, step)
		}
	}
}

func TestGuardWaitsForACompleteTrial(t *testing.T) {
	p := NewPruner(guardedASHA)
	p.Begin(0, named("running"))
	for _, point := range straight(2, 1) {
		p.Report(0, point)
	}
	if got := train(p, 1, named("stuck"), straight(9, 9)); got != 0 {
		t.Errorf("the trial was stopped at step %d", got)
	}
}

func TestRunningTrialLeadsOnceOneHasTrainedForHalfOfTheTime(t *testing.T) {
	diverged := append(straight(2, 1)[:8], sweeps.Point{Step: 9, Value: math.NaN()})
	for name, c := range map[string]struct {
		leader, curve []sweeps.Point
		halfTime      time.Duration
		want          int64
	}{
		"a stuck trial":                  {straight(2, 1), straight(9, 9), 8 * time.Minute, 2},
		"one that needs twice the steps": {straight(2, 1), straight(9, 5), 8 * time.Minute, 0},
		"a leader that has diverged":     {diverged, straight(9, 9), 8 * time.Minute, 0},
		"a leader that began late":       {straight(2, 1), straight(9, 9), 9 * time.Minute, 0},
	} {
		p := NewPruner(guardedASHA)
		p.halfTime = c.halfTime
		p.Begin(0, named("running"))
		for i, point := range c.leader {
			point.Time = time.Unix(int64(60*i), 0)
			p.Report(0, point)
		}
		if got := train(p, 1, named(name), c.curve); got != c.want {
			t.Errorf("%s: the trial was stopped at step %d, want %d", name, got, c.want)
		}
	}
}

// A trial whose last value is NaN has no result, so one that it had stopped could win.
func TestDivergedTrialDoesNotLead(t *testing.T) {
	p := NewPruner(guardedASHA)
	train(p, 0, named("diverged"), append(straight(2, 1)[:8], sweeps.Point{Step: 9, Value: math.NaN()}))
	if got := train(p, 1, named("stuck"), straight(9, 9)); got != 0 {
		t.Errorf("the trial was stopped at step %d", got)
	}
}

func TestGuardExplainsItsStop(t *testing.T) {
	p := NewPruner(guardedASHA)
	train(p, 4, named("leader"), straight(-0.5, -0.9))
	p.Begin(5, named("slow"))
	curve := straight(-0.2, -0.28)
	p.Report(5, curve[0])
	const want = "at step 2, its best value is 0.21, and at its present pace it would end at 0.28, short of the 0.55 that trial 4 had by then"
	if got := p.Report(5, curve[1]).Reason(sweeps.Maximize); got != want {
		t.Errorf("the reason is %q", got)
	}
}

func TestGuardAllowsForALongerTraining(t *testing.T) {
	for epochs, want := range map[int64]int64{9: 2, 90: 0} {
		p := NewPruner(guardedASHA)
		train(p, 0, TrialInfo{Configuration: "short", Lengths: map[string]int64{"epochs": 9}}, straight(5, 4))
		curve := sampled(int(epochs), func(share float64) float64 { return 7 - 0.1*share*float64(epochs) })
		if got := train(p, 1, TrialInfo{Configuration: "long", Lengths: map[string]int64{"epochs": epochs}}, curve); got != want {
			t.Errorf("with %d epochs, the trial was stopped at step %d, want %d", epochs, got, want)
		}
	}
}

func TestGuardAllowsForScriptsThatStopThemselves(t *testing.T) {
	flat := func(float64) float64 { return 1 }
	slow := sampled(40, func(share float64) float64 { return 4 * math.Exp(-4*share) })
	for secondLength, wantStop := range map[int]bool{12: true, 9: false} {
		p := NewPruner(guardedASHA)
		train(p, 0, named("first"), sampled(12, flat))
		train(p, 1, named("second"), sampled(secondLength, flat))
		if step := train(p, 2, named("slow"), slow); (step > 0) != wantStop {
			t.Errorf("after trials of 12 and %d steps, the slow one was stopped at step %d; want a stop: %t", secondLength, step, wantStop)
		}
	}
}

func TestGuardComparesWithTheResultThatIsRanked(t *testing.T) {
	for last, want := range map[int]string{
		0:                "the 1 that trial 0 had by then",
		1:                "the 8.5 that trial 1 had as a result",
		3:                "the 7.6875 that trial 1 had as a result",
		sweeps.AllValues: "the 5 that trial 0 had as a result",
	} {
		p := NewPruner(guardedASHA)
		p.criteria.Aggregation.Last = last
		train(p, 0, named("overfitting"), straight(1, 9))
		train(p, 1, TrialInfo{Configuration: "milder", Exempt: true}, straight(2, 8.5))
		p.Begin(2, named("stuck"))
		stuck := straight(20, 20)
		p.Report(2, stuck[0])
		if got := p.Report(2, stuck[1]).Reason(sweeps.Minimize); !strings.HasSuffix(got, want) {
			t.Errorf("last %d: the reason is %q, want it to end in %q", last, got, want)
		}
		p.Drop(2)
		wantStop := last == 0
		if step := train(p, 3, named("regularized"), straight(4, 4)); (step > 0) != wantStop {
			t.Errorf("last %d: the regularized trial was stopped at step %d; want a stop: %t", last, step, wantStop)
		}
	}
}

func TestGuardComparesWithTheBestMean(t *testing.T) {
	p := NewPruner(guardedASHA)
	for i, loss := range []float64{1, 9} {
		train(p, int64(i), TrialInfo{Configuration: "noisy", Exempt: true}, straight(loss, loss))
		train(p, int64(i+2), TrialInfo{Configuration: "steady", Exempt: true}, straight(4, 4))
	}
	for i := range int64(6) { // so that the rule finds the next trial behind
		p.Begin(10+i, named(fmt.Sprint("running ", i)))
		for _, point := range straight(2, 2) {
			p.RestoreValue(10+i, point)
		}
	}
	if got := train(p, 4, named("best"), straight(3, 3)); got != 0 {
		t.Errorf("a lucky seed has stopped the best configuration at step %d", got)
	}
}

func TestGuardSparesATrialThatCatchesUpInAnotherObjective(t *testing.T) {
	for gain, want := range map[float64]bool{0: true, 1: false} {
		p := NewPruner(guardedASHA)
		p.criteria.Goals = []sweeps.Objective{{Name: "error", Goal: sweeps.Minimize}}
		run := func(trial int64, loss float64, other []sweeps.Point) (isStopped bool) {
			p.Begin(trial, named(fmt.Sprint(trial)))
			for _, point := range other {
				point.Metric = "error"
				p.ReportSecondary(trial, point)
				isStopped = isStopped || p.Report(trial, sweeps.Point{Step: point.Step, Value: loss}).Stop
			}
			p.End(trial, !isStopped)
			return isStopped
		}
		run(0, 1, straight(5, 5))
		if got := run(1, 2, straight(9, 9-8*gain)); got != want {
			t.Errorf("with a gain of %v per step, the trial is stopped: %t", gain, got)
		}
	}
}

func TestARerunSeedIsJudgedAgain(t *testing.T) {
	p := NewPruner(guardedASHA)
	train(p, 0, named("leader"), straight(1, 1))
	train(p, 1, named("other"), straight(2, 2))
	train(p, 2, named("other"), straight(2, 2))
	train(p, 0, TrialInfo{Configuration: "leader", Reruns: 1, Exempt: true}, straight(3, 3))
	if got := train(p, 1, TrialInfo{Configuration: "other", Reruns: 1}, straight(2, 2)); got != 0 {
		t.Errorf("the stop of its other seed has ended the rerun at step %d", got)
	}
}

func TestGuardStopsWholeConfigurations(t *testing.T) {
	for _, rule := range []Rule{guardedASHA, Median{MinIter: 1, MinTrials: 1, Guard: true}} {
		p, trial := NewPruner(rule), int64(0)
		seeds := func(name string, losses ...float64) (stopped []int64) {
			for _, loss := range losses {
				trial++
				stopped = append(stopped, train(p, trial, TrialInfo{Configuration: name}, straight(loss, loss)))
			}
			return stopped
		}
		if got := seeds("good", 1, 9, 1); !slices.Equal(got, []int64{0, 0, 0}) {
			t.Errorf("%+v: an unlucky seed: stopped at %v", rule, got)
		}
		if got := seeds("bad", 8, 0.9, 8); !slices.Equal(got, []int64{2, 2, 2}) {
			t.Errorf("%+v: a lucky seed: stopped at %v", rule, got)
		}
		// Concurrent seeds are judged by their mean.
		p.Begin(100, TrialInfo{Configuration: "noisy"})
		p.Begin(101, TrialInfo{Configuration: "noisy"})
		for step := range int64(4) {
			if p.Report(100, sweeps.Point{Step: step + 1, Value: 1.5}).Stop || p.Report(101, sweeps.Point{Step: step + 1, Value: 0.1}).Stop {
				t.Errorf("%+v: the best configuration was stopped at step %d", rule, step+1)
			}
		}
	}
}

// replayGrid runs curves on four slots, and returns whether the best one wins, and the share of the values that were computed.
func replayGrid(rule Rule, curves [][]sweeps.Point) (bestWins bool, compute float64) {
	p := NewPruner(rule)
	var running, steps []int
	best, bestSeen, total := math.Inf(1), math.Inf(1), 0
	for _, curve := range curves {
		total += len(curve)
		for _, point := range curve {
			best = min(best, point.Value)
		}
	}
	for len(running) > 0 || len(steps) < len(curves) {
		for len(running) < 4 && len(steps) < len(curves) {
			p.Begin(int64(len(steps)), named(fmt.Sprint(len(steps))))
			running, steps = append(running, len(steps)), append(steps, 0)
		}
		i := running[0]
		point := curves[i][steps[i]]
		running = running[1:]
		steps[i]++
		compute += 1 / float64(total)
		bestSeen = min(bestSeen, point.Value)
		isComplete := steps[i] == len(curves[i])
		if p.Report(int64(i), point).Stop || isComplete {
			p.End(int64(i), isComplete)
		} else {
			running = append(running, i)
		}
	}
	return bestSeen == best, compute
}

// These shapes imitate the recorded grids of docs/benchmarks.md. rate runs from 0 to 1 over the grid's learning rates.
func TestGuardKeepsTheWinnerOfTypicalGrids(t *testing.T) {
	testutil.Slow(t)
	pretraining := func(rate, share float64) float64 { // high rates trail until the schedule decays
		if rate > 0.9 {
			return 6.5
		}
		decay := max(0, share-0.8) / 0.2
		return 2.7 + 0.3/math.Sqrt(share+0.01) + 0.06*rate*(1-decay) - decay*(0.1-0.3*(rate-0.7)*(rate-0.7))
	}
	finetuning := func(rate, share float64) float64 { // high rates start best, and overfit
		return 4 + 3*(rate-0.3)*(rate-0.3) + 2*math.Exp(-share*(2+40*rate*rate)) + rate*rate*share
	}
	vision := func(rate, share float64) float64 { // most rates are clearly worse, and the highest are stuck
		if rate > 0.85 {
			return 0.9
		}
		return 0.1 + 2*(rate-0.6)*(rate-0.6) + 0.4*math.Exp(-6*share)
	}
	for name, c := range map[string]struct {
		loss           func(rate, share float64) float64
		values         int
		noise, compute float64
		misleadsRule   bool
	}{
		"pretraining":          {pretraining, 25, 0.001, 0.95, true},
		"fine-tuning":          {finetuning, 25, 0.005, 0.72, true},
		"vision":               {vision, 25, 0.003, 0.7, false},
		"a dense, noisy curve": {finetuning, 2000, 0.02, 0.72, true},
	} {
		const rounds = 20
		wins, unguardedWins, compute := 0, 0, 0.0
		for seed := range uint64(rounds) {
			random := rand.New(rand.NewPCG(seed, 0))
			var curves [][]sweeps.Point
			for _, i := range random.Perm(24) {
				curves = append(curves, sampled(c.values, func(share float64) float64 {
					return c.loss(float64(i)/23, share) + c.noise*random.NormFloat64()
				}))
			}
			bestWins, share := replayGrid(guardedASHA, curves)
			compute += share / rounds
			if bestWins {
				wins++
			}
			if bestWins, _ := replayGrid(Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true}, curves); bestWins {
				unguardedWins++
			}
		}
		t.Logf("%s: the best run wins %d times, with %.2f of the compute; without the guard, %d times", name, wins, compute, unguardedWins)
		if wins < rounds*95/100 || compute > c.compute || (c.misleadsRule && unguardedWins > rounds/2) {
			t.Errorf("%s misses its bounds", name)
		}
	}
}

func TestGuardDoubtsTheLengthOfTheOnlyCompleteTrial(t *testing.T) {
	overfitting := sampled(6, func(share float64) float64 { return 0.2 + (share-0.5)*(share-0.5) })
	slow := sampled(40, func(share float64) float64 { return 3 / (40*share + 0.5) })
	for complete, wantStop := range map[int64]bool{1: false, 2: true} {
		p := NewPruner(guardedASHA)
		for trial := range complete {
			train(p, trial, named(fmt.Sprint(trial)), overfitting)
		}
		if step := train(p, 2, named("slow"), slow); (step > 0) != wantStop {
			t.Errorf("after %d trials of 6 steps, the slow one was stopped at step %d; want a stop: %t", complete, step, wantStop)
		}
	}
}
