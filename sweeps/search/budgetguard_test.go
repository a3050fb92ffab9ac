package search

import (
	"strings"
	"testing"
)

func TestGuardPromotes(t *testing.T) {
	for _, c := range []struct {
		early []float64 // the best complete trial first
		value float64
		want  bool
	}{
		{nil, 0, false}, {[]float64{3, 9}, 3, true}, {[]float64{3, 9}, 4, false},
		{[]float64{1, 2, 3, 4}, 9, false}, {[]float64{4, 3, 2, 1}, 9, true}, {[]float64{3, 2, 1}, 9, false},
	} {
		if got := guardPromotes(c.early, c.value); got != c.want {
			t.Errorf("%v after %v: spared is %t", c.value, c.early, got)
		}
	}
}

func TestGuardPromotesSlowStarters(t *testing.T) {
	runs := []Run{
		{First: 0, Ended: true, Value: 1}, {First: 1, Ended: true, Value: 5}, {First: 2, Ended: true, Value: 4}, {First: 3, Ended: true, Value: 6},
		{Rung: 1, First: 0, Ended: true, Value: 0.9}, {Rung: 1, First: 1, Ended: true, Value: 0.1},
	}
	if turn, _ := (ASHA{Rungs: 2, Eta: 3}).Next(runs, true); turn.SourceRun >= 0 {
		t.Errorf("without the guard: %+v", turn)
	}
	guarded := ASHA{Rungs: 2, Eta: 3, Guard: []float64{1, 9}}
	if turn, _ := guarded.Next(runs, true); turn.SourceRun != 2 || !strings.Contains(turn.Reason, "guard") {
		t.Errorf("with the guard: %+v, want run 2, which is ahead of where the best one was", turn)
	}
	if turn, _ := guarded.Next(append(runs, Run{Rung: 1, First: 2}), true); turn.SourceRun >= 0 {
		t.Errorf("the guard promotes a run that is behind: %+v", turn)
	}
}
