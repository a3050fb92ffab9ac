package sweepfile

import (
	"testing"

	"swath/sweeps/spec"
)

func TestOnlyRunningAndKeptTrialsNeedSpace(t *testing.T) {
	t.Parallel()
	const slots = 4
	for keys, want := range map[string]int64{
		"run_cap: 100":                              10,
		"run_cap: 3":                                3,
		"run_cap: 100\nmax_concurrent_trials: 1":    7,
		"run_cap: 100\ncheckpoints: {keep_best: 0}": slots,
		"run_cap: 100\ncheckpoints: {keep_last: 1}": 100,
		"checkpoints: {keep_last: 1}":               10,
	} {
		s, plan, err := spec.Read([]byte("method: random\ncommand: [t]\nmetric: {name: loss, goal: minimize}\nparameters: {x: {min: 0.0, max: 1.0}}\n"+keys), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f := &File{Spec: s, Count: plan.Count()}
		if got := f.countTrialsWithOutputs(slots); got != want {
			t.Errorf("%q: got %d trials, want %d", keys, got, want)
		}
	}
}
