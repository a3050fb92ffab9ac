package search

import (
	"testing"

	"swath/sweeps"
)

func TestHasProbablyFinished(t *testing.T) {
	for _, c := range []struct {
		name      string
		params    sweeps.Params
		completed []int
		want      bool
	}{
		{"nothing is known", nil, nil, false},
		{"its own epochs", sweeps.Params{"epochs": int64(9)}, nil, true},
		{"its own steps", sweeps.Params{"trainer": map[string]any{"max_steps": 900.0}}, nil, true},
		{"more epochs", sweeps.Params{"epochs": int64(27)}, []int{27}, false},
		{"not a length", sweeps.Params{"warmup_epochs": int64(9), "layers": int64(9)}, nil, false},
		{"as long as a complete trial", nil, []int{9, 27}, true},
		{"the longest of many lengths", nil, []int{7, 8, 9}, true},
		{"among many lengths", nil, []int{8, 9, 10}, false},
	} {
		p := NewPruner(Plateau{Patience: 1})
		for i, n := range c.completed {
			train(p, int64(i+1), TrialInfo{}, falling(100, int64(100*n), 0))
		}
		p.Begin(0, TrialInfo{Lengths: LengthParameters(c.params)})
		for _, point := range falling(100, 900, 0) {
			p.Report(0, point)
		}
		if got := p.HasProbablyFinished(0); got != c.want {
			t.Errorf("%s: AtEnd after 9 values is %v, want %v", c.name, got, c.want)
		}
	}
}
