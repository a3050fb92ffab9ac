//go:build e2e && unix

package e2e_test

import (
	"testing"
	"time"

	"swath/test/harness"
)

// TestTimeLimitCountsWhileTrialsRun: a sweep that waited longer for a worker than it may run begins all the same. When
// its time is up, all that tells of it says so.
func TestTimeLimitCountsWhileTrialsRun(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	do("submit", harness.WriteTempFile(t, "brief.yaml", "method: grid\ncommand: [sleep, '600']\nparameters: {x: {min: 1, max: 9}}\ntime_limit: 300ms\n")).Want(t, 0)
	time.Sleep(400 * time.Millisecond) // longer than the limit
	do("status", "brief").Want(t, 0).WantStdout(t, "running")
	harness.StartWorker(t, addr, "--slots", "1")
	const why = "it reached its time limit of 300ms"
	do("watch", "brief").Want(t, 1).WantStderr(t, "cancelled: "+why)
	do("status", "brief").Want(t, 0).WantStdout(t, "cancelled: "+why)
	do("explain", "brief/0").Want(t, 0).WantStdout(t, "the sweep ended, because "+why)
	do("explain", "brief/8").Want(t, 0).WantStdout(t, why)
	do("resume", "brief").Want(t, 0).WantStderr(t, "the time limit of brief restarts, so it may run for another 0.3s")
	do("watch", "brief").Want(t, 1).WantStderr(t, "cancelled: "+why)
}
