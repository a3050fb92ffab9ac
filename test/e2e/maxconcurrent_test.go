//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// TestMaxConcurrentTrials has workers with more slots than the sweep may use, and raises the limit while it runs.
func TestMaxConcurrentTrials(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--name", "a", "--slots", "2")
	harness.StartWorker(t, addr, "--name", "b", "--slots", "2")
	at := []string{"--coordinator", addr}
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, at...)...) }
	file := func(most int) string {
		return harness.WriteTempFile(t, "few.yaml", fmt.Sprintf("method: grid\ncommand: [sleep, '600']\nparameters: {i: {min: 1, max: 9}}\nmax_concurrent_trials: %d\n", most))
	}
	running := func() int64 {
		var st struct{ Running int64 }
		if err := json.Unmarshal([]byte(do("status", "few", "--json").Want(t, 0).Out), &st); err != nil {
			t.Fatal(err)
		}
		return st.Running
	}
	do("submit", file(1)).Want(t, 0)
	testutil.WaitUntil(t, "a trial to run", func() bool { return running() == 1 })
	do("explain", "few/1").Want(t, 0).WantStdout(t, "the sweep has 1 trial on workers, and max_concurrent_trials is 1")
	do("edit", "few", file(3), "--yes").Want(t, 0).WantStdout(t, "max_concurrent_trials")
	testutil.WaitUntil(t, "three trials to run", func() bool { return running() == 3 })
	do("explain", "few/3").Want(t, 0).WantStdout(t, "max_concurrent_trials is 3")
	do("cancel", "few").Want(t, 0)

	if o := do("submit", file(0)); o.Code != 2 || !strings.Contains(o.Err, "max_concurrent_trials") {
		t.Errorf("a limit of 0: exit code %d, %s", o.Code, o.Err)
	}
}
