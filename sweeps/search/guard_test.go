package search

import (
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

// straight returns a curve of 9 values from one loss to another.
func straight(first, last float64) (curve []sweeps.Point) {
	for i := range 9 {
		curve = append(curve, sweeps.Point{Step: int64(i + 1), Value: first + (last-first)*float64(i)/8})
	}
	return curve
}

var guardedASHA = Hyperband{ASHA: true, MinIter: 1, Eta: 3, Strict: true, Guard: true}

// withoutAudits returns a guarded pruner whose share for audits is used up.
func withoutAudits(rule Rule) *Pruner {
	p := NewPruner(rule)
	p.guard.audits = 1000
	return p
}

func TestGuardSparesTrialsAsSlowAsTheBest(t *testing.T) {
	plain := guardedASHA
	plain.Guard = false
	for want, p := range map[int64]*Pruner{1: NewPruner(plain), 0: withoutAudits(guardedASHA)} {
		for i, curve := range [][]sweeps.Point{straight(9, 1), straight(5, 4), straight(4.9, 3.9), straight(4.8, 3.8)} {
			train(p, int64(i), Entrant{Configuration: string(rune('a' + i))}, curve)
		}
		if got := train(p, 4, Entrant{Configuration: "slow"}, straight(8.5, 0.5)); got != want {
			t.Errorf("guard %t: the best trial was stopped at step %d, want %d", want == 0, got, want)
		}
		if got := train(p, 5, Entrant{Configuration: "bad"}, straight(12, 11)); got != 1 {
			t.Errorf("guard %t: the worst trial was stopped at step %d, want 1", want == 0, got)
		}
	}
}

func TestSpares(t *testing.T) {
	for _, c := range []struct {
		early []float64 // the best complete trial first
		value float64
		want  bool
	}{
		{nil, 0, false}, {[]float64{3, 9}, 3, true}, {[]float64{3, 9}, 4, false},
		{[]float64{1, 2, 3, 4}, 9, false}, {[]float64{4, 3, 2, 1}, 9, true}, {[]float64{3, 2, 1}, 9, false},
	} {
		if got := spares(c.early, c.value); got != c.want {
			t.Errorf("%v after %v: spared is %t", c.value, c.early, got)
		}
	}
}

func TestAuditsHaveTheirShare(t *testing.T) {
	p := NewPruner(guardedASHA)
	audited := 0
	for i := range int64(300) {
		loss := float64(i * 37 % 100)
		train(p, i, Entrant{Configuration: string(rune(i))}, straight(loss, loss))
		if p.Audited(i) {
			audited += p.Reported(i)
		}
	}
	if share := float64(audited) / float64(p.guard.values); share < 0.15 || share > 0.25 {
		t.Errorf("audits took %.2f of the epochs", share)
	}
}

func TestGuardStopsWholeConfigurations(t *testing.T) {
	for _, rule := range []Rule{guardedASHA, Median{MinIter: 1, MinTrials: 1, Guard: true}} {
		p, trial := withoutAudits(rule), int64(0)
		seeds := func(name string, losses ...float64) (stopped []int64) {
			for _, loss := range losses {
				trial++
				stopped = append(stopped, train(p, trial, Entrant{Configuration: name}, straight(loss, loss)))
			}
			return stopped
		}
		if got := seeds("good", 1, 9, 1); !slices.Equal(got, []int64{0, 0, 0}) {
			t.Errorf("%+v: an unlucky seed: stopped at %v", rule, got)
		}
		if got := seeds("bad", 8, 0.9, 8); !slices.Equal(got, []int64{1, 1, 1}) {
			t.Errorf("%+v: a lucky seed: stopped at %v", rule, got)
		}
		// Concurrent seeds are judged by their mean.
		p.Begin(100, Entrant{Configuration: "noisy"})
		p.Begin(101, Entrant{Configuration: "noisy"})
		for step := range int64(2) {
			if p.Report(100, sweeps.Point{Step: step + 1, Value: 1.5}).Stop || p.Report(101, sweeps.Point{Step: step + 1, Value: 0.1}).Stop {
				t.Errorf("%+v: the best configuration was stopped at step %d", rule, step+1)
			}
		}
	}
}

func TestGuardPromotesSlowStarters(t *testing.T) {
	runs := []Run{
		{First: 0, Ended: true, Value: 1}, {First: 1, Ended: true, Value: 5}, {First: 2, Ended: true, Value: 4}, {First: 3, Ended: true, Value: 6},
		{Rung: 1, First: 0, Ended: true, Value: 0.9}, {Rung: 1, First: 1, Ended: true, Value: 0.1},
	}
	if turn, _ := (ASHA{Rungs: 2, Eta: 3}).Next(runs, true); turn.From >= 0 {
		t.Errorf("without the guard: %+v", turn)
	}
	guarded := ASHA{Rungs: 2, Eta: 3, Guard: []float64{1, 9}}
	if turn, _ := guarded.Next(runs, true); turn.From != 2 || !strings.Contains(turn.Why, "guard") {
		t.Errorf("with the guard: %+v, want run 2, which is ahead of where the best one was", turn)
	}
	if turn, _ := guarded.Next(append(runs, Run{Rung: 1, First: 2}), true); turn.From >= 0 {
		t.Errorf("the guard promotes a run that is behind: %+v", turn)
	}
}
