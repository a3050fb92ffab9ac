package spec

import (
	"testing"

	"swath/sweeps"
)

func TestOnlyNewSweepsHaveWideOutput(t *testing.T) {
	source := []byte("method: grid\ncommand: [train]\nenv: {MINE: x}\nparameters: {x: {value: 1}}\n")
	file, err := Parse(source, "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for want, features := range map[string][]sweeps.Feature{"250": file.NewSweepFeatures(), "": {sweeps.FeatureFinalValues}} {
		task, err := ReadTask(&sweeps.Sweep{Source: source, File: "s.yaml", Features: features})
		if err != nil {
			t.Fatal(err)
		}
		if task.Env[sweeps.EnvDefaultColumns] != want || task.Env["MINE"] != "x" {
			t.Errorf("with the features %v, the variables are %v; want MINE, and the default width %q", features, task.Env, want)
		}
	}
}
