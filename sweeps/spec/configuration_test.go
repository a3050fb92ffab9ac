package spec

import (
	"testing"

	"swath/sweeps"
)

func TestConfigurationKey(t *testing.T) {
	file, err := Parse([]byte(`
program: t.py
method: grid
parameters:
  lr: {values: [1, 2]}
  random_state: {values: [0, 1]}
  data: {parameters: {fold: {values: [0, 1]}}}
  out: {value: "${artifacts}/model.pt"}
  format: {values: ["${artifacts}/a.png", "${artifacts}/a.jpg"]}
  extra: {value: "--epochs 2 --to ${artifacts}"}
`), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name  string
		value any
		same  bool
	}{
		{"lr", 1.0, true},
		{"lr", int64(2), false},
		{"seed", int64(3), true},
		{"random_state", int64(3), true},
		{"data", map[string]any{"fold": int64(1)}, true},
		{"out", "before-the-edit.pt", true},
		{"log", "runs/${trial}", true},
		{"log", "runs/$${trial}", false},
		{"format", "${artifacts}/a.jpg", false},
		{"extra", "--epochs 9 --to ${artifacts}", false},
	} {
		other := sweeps.Params{"lr": int64(1)}
		want := file.ConfigurationKey(other)
		other[c.name] = c.value
		if same := file.ConfigurationKey(other) == want; same != c.same {
			t.Errorf("with %s=%v, the configuration is the same: %t", c.name, c.value, same)
		}
	}
}
