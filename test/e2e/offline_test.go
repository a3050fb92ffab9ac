//go:build e2e && unix

package e2e_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// Both workers are silent until their leases expire. The first to return has a free slot, but does not train the other's trial again.
func TestAnOutageDiscardsNoWork(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "outage", 2, "")
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", "5s")
	first, second := harness.StartWorker(t, addr, "--slots", "1"), harness.StartWorker(t, addr, "--slots", "1")
	awaitStatus := func(text string) {
		testutil.WaitUntil(t, text, func() bool {
			return strings.Contains(harness.RunInProcess(t, "status", "outage", "--coordinator", addr).Want(t, 0).Out, text)
		})
	}
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	awaitStatus("2 running")
	first.Signal(syscall.SIGSTOP)
	second.Signal(syscall.SIGSTOP)
	g.ReleaseTrials()
	awaitStatus("0 running")
	first.Signal(syscall.SIGCONT)
	awaitStatus("1 finished")
	second.Signal(syscall.SIGCONT)
	harness.RunInProcess(t, "watch", "outage", "--coordinator", addr).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
	if got := g.StartCounts(); !slices.Equal(got, []int{1, 1}) {
		t.Errorf("the trials began %v times", got)
	}
}
