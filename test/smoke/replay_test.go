package smoke_test

import (
	"encoding/json"
	"testing"

	"swath/results/analysis"
	"swath/test/harness"
)

// On a home without a coordinator, replay tells what another rule of early stopping would have done.
func TestReplay(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "curves", "method: grid\nparameters: {x: {values: [0.1, 0.3, 0.5, 0.7, 0.9]}}"), "--home", home).Want(t, 0)
	replay := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append([]string{"replay", "curves", "--home", home}, args...)...)
	}
	var r analysis.Replay
	o := replay("--early-terminate", "{type: threshold, value: 0, min_iter: 4}", "--json").Want(t, 0)
	if err := json.Unmarshal([]byte(o.Out), &r); err != nil {
		t.Fatalf("want valid JSON: %v\n%s", err, o.Out)
	}
	if r.Trials != 5 || len(r.Stops) < 4 {
		t.Fatalf("stopped %d of %d trials, want at least 4 of 5", len(r.Stops), r.Trials)
	}
	if r.Best == nil {
		t.Errorf("want a best trial in %s", o.Out)
	}
	if r.Stops[0].Values != 4 {
		t.Errorf("the number of values at the first stop is %v, want 4", r.Stops[0].Values)
	}
	replay("--early-terminate", "{type: threshold, value: 0, min_iter: 4}").Want(t, 0).WantStdout(t, "of 5 trials would have been stopped: ", "threshold: at step 4, ")
	replay("--early-terminate", "{type: plateau, patience: 1000}").Want(t, 0).WantStdout(t, "0 of 5 trials would have been stopped: ", "would have run to its end")
	file := harness.WriteFakeSweep(t, "other", "method: grid\nearly_terminate: {type: plateau, patience: 1000}\nparameters: {x: {values: [1]}}")
	replay("--early-terminate", file).Want(t, 0).WantStdout(t, "0 of 5 trials would have been stopped: ")

	replay().Want(t, 2).WantStderr(t, "sweep curves has no early-stopping rule\nhint: specify one")
	replay("--early-terminate", "{type: hyperbnd}").Want(t, 2).WantStderr(t, `unknown type "hyperbnd"`)
	replay("--early-terminate", "{type: hyperband}").Want(t, 2).WantStderr(t, "neither min_iter nor max_iter")
	replay("--early-terminate", "nowhere.yaml").Want(t, 2).WantStderr(t, "nowhere.yaml: no such file")
}
