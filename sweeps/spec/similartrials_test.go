package spec

import (
	"testing"

	"swath/sweeps"
)

// The times of a shorter training do not tell how long a longer one takes.
func TestTrialsThatTellTheTimeOfOthers(t *testing.T) {
	const head = "program: t.py\nmethod: random\nparameters:\n  lr: {min: 0.1, max: 1.0}\n  model: {values: [small, large]}\n"
	for _, c := range []struct {
		more string
		is   sweeps.Params
		want bool
	}{
		{"  epochs: {value: 4}", sweeps.Params{"lr": 0.5, "model": "small", "epochs": int64(4)}, true},
		{"  epochs: {value: 40}", sweeps.Params{"lr": 0.5, "model": "small", "epochs": int64(4)}, false},
		{"  epochs: {values: [40]}", sweeps.Params{"lr": 0.5, "model": "small", "epochs": int64(4)}, false},
		{"  epochs: {values: [2, 40]}", sweeps.Params{"lr": 0.5, "model": "small", "epochs": int64(4)}, true},
		{"  epochs: {min: 10, max: 40}", sweeps.Params{"lr": 0.5, "model": "small", "epochs": int64(4)}, false},
		{"  epochs: {value: 40}", sweeps.Params{"lr": 0.5, "model": "small"}, false},
		{"", sweeps.Params{"lr": 0.5, "model": "small", "epochs": int64(4)}, false},
		{"", sweeps.Params{"lr": 0.5, "model": "huge"}, false},
		{"", sweeps.Params{"lr": 2.0, "model": "large"}, false},
		{"repeat: 2", sweeps.Params{"lr": 0.2, "model": "large", "seed": int64(1)}, true},
		{"  opt: {parameters: {name: {value: sgd}}}", sweeps.Params{"lr": 0.2, "model": "large", "opt": map[string]any{"name": "sgd"}}, true},
	} {
		s, err := Parse([]byte(head+c.more), "s.yaml")
		if err != nil {
			t.Fatalf("%s: %v", c.more, err)
		}
		if got := s.CoversParams(c.is); got != c.want {
			t.Errorf("%s: a trial with %v: %v", c.more, c.is, got)
		}
	}
}
