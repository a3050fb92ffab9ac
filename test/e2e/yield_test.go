//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// TestSlotsOfTrialsThatWait: while the only slot's trial waits for its setup, the trials of another sweep run.
func TestSlotsOfTrialsThatWait(t *testing.T) {
	t.Parallel()
	runMeanwhile(t, "", "--slots", "1", "--gpus", "none")
}

// TestGPUsOfTrialsThatWait: only one of two GPUs waits for the setup of the trials that were given both.
func TestGPUsOfTrialsThatWait(t *testing.T) {
	standInGPUs(t)
	runMeanwhile(t, "\nresources: {gpus: 1}")
}

// runMeanwhile runs a sweep while the trials of an earlier one wait on the only worker.
func runMeanwhile(t *testing.T, needs string, flags ...string) {
	t.Helper()
	_, addr := harness.Coordinator(t, t.TempDir())
	harness.Worker(t, addr, flags...)
	free := filepath.Join(t.TempDir(), "free")
	slow := harness.FakeSweep(t, "slow", fmt.Sprintf("method: grid\nparameters: {x: {values: [1, 2]}}\nsetup: \"until [ -e '%s' ]; do sleep 0.1; done\"", free)+needs)
	harness.Swath(t, "submit", slow, "--coordinator", addr).Want(t, 0)
	harness.Swath(t, "submit", harness.FakeSweep(t, "quick", "method: grid\nparameters: {x: {values: [1, 2, 3]}}"+needs), "--coordinator", addr).Want(t, 0)
	harness.Swath(t, "watch", "quick", "--coordinator", addr).Want(t, 0).Stdout(t, "3 trials: 3 finished")
	if err := os.WriteFile(free, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	harness.Swath(t, "watch", "slow", "--coordinator", addr).Want(t, 0).Stdout(t, "2 trials: 2 finished")
}
