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
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, flags...)
	free := filepath.Join(t.TempDir(), "free")
	slow := harness.WriteFakeSweep(t, "slow", fmt.Sprintf("method: grid\nparameters: {x: {values: [1, 2]}}\nsetup: \"until [ -e '%s' ]; do sleep 0.1; done\"", free)+needs)
	harness.RunInProcess(t, "submit", slow, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "submit", harness.WriteFakeSweep(t, "quick", "method: grid\nparameters: {x: {values: [1, 2, 3]}}"+needs), "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "watch", "quick", "--coordinator", addr).Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	if err := os.WriteFile(free, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "watch", "slow", "--coordinator", addr).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
}
