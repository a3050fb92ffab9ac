package spec

import (
	"testing"

	"swath/sweeps"
)

func TestOptionalGPUOfABuiltInTrainer(t *testing.T) {
	optional, none := sweeps.Resources{OptionalGPU: true}, sweeps.Resources{NoGPU: true}
	for rest, want := range map[string]sweeps.Resources{
		"}":                                     optional,
		"precision: {value: float32}}":          optional,
		"device: {values: [cpu, auto]}}":        optional,
		"device: {value: cpu}}":                 none,
		"precision: {value: bf16}}":             none,
		"precision: {values: [float32, bf16]}}": none,
		"precision: {value: float32}}\ninclude: [{precision: bf16}]": none,
		"}\nresources: {gpus: 0}":                                    none,
		"}\nenv: {CUDA_VISIBLE_DEVICES: ''}":                         none,
		"}\nresources: {gpus: 1}":                                    {GPUs: 1},
	} {
		source := "method: grid\ntrainer: vit\nparameters: {heads: {values: [2, 4]}, " + rest
		check := func(name string, features []sweeps.Feature, want sweeps.Resources) (reuseKey string) {
			sw := &sweeps.Sweep{Source: []byte(source), File: "a.yaml", Features: features}
			s, _, err := ReadSweep(sw)
			if err != nil {
				t.Fatal(err)
			}
			task, err := ReadTask(sw)
			if err != nil {
				t.Fatal(err)
			}
			if s.TrialResources() != want || task.Resources != want {
				t.Errorf("%q: %s sweep requests %#v, and its task %#v, want %#v", rest, name, s.TrialResources(), task.Resources, want)
			}
			return s.SweepReuseKey("")
		}
		newKey := check("a new", mustRead(t, source).spec.NewSweepFeatures(), want)
		if want == optional {
			want = none
		}
		if storedKey := check("a stored", nil, want); newKey != storedKey {
			t.Errorf("%q: the reuse key is %s, want %s", rest, newKey, storedKey)
		}
	}
}
