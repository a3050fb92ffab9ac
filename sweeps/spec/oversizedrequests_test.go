package spec

import (
	"testing"

	"swath/sweeps"
)

// With many slots, only the failures are known while the search proposes.
func TestSearchDoesNotRepeatAnOversizedRequest(t *testing.T) {
	for _, method := range []string{"bayes", "tpe"} {
		_, plan, err := Read([]byte(`
program: train.py
method: `+method+`
run_cap: 20
metric: {name: acc, goal: maximize}
parameters:
  lr: {min: 1e-4, max: 1e-1, distribution: log_uniform_values}
  width: {values: [256, 1024, 8192]}
resources: {gpu_memory: {expr: 'width / 128 * GiB'}}
`), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		var trials []*sweeps.Trial
		refused := 0
		for i := range int64(20) {
			p, err := plan.Propose(i, trials, nil)
			if err != nil {
				t.Fatal(err)
			}
			trial := &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: p.Params, State: sweeps.TrialRunning, Attempt: 1}
			if p.Params["width"] == int64(8192) {
				trial.State, trial.Attempt, trial.Outcome.Class = sweeps.TrialFailed, 0, sweeps.ClassSpec
				if refused++; i >= plan.TrialsKnownInAdvance() {
					t.Errorf("%s: trial %d is too large again (%s)", method, i, p.Why)
				}
			}
			trials = append(trials, trial)
		}
		if refused == 0 {
			t.Errorf("%s: no trial was too large", method)
		}
	}
}
