//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A sweep with after begins when the other one has ended, and two sweeps cannot wait for each other.
func TestAfter(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--name", "a", "--slots", "2")
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	const text = "method: grid\ncommand: [sleep, '${s}']\nparameters: {s: {value: '%'}}\n"
	first := harness.WriteTempFile(t, "first.yaml", strings.Replace(text, "%", "600", 1))
	second := harness.WriteTempFile(t, "second.yaml", strings.Replace(text, "%", "0", 1)+"after: first\n")
	do("submit", second).Want(t, 2).WantStderr(t, "after: ", "first")
	do("submit", first).Want(t, 0)
	do("submit", second).Want(t, 0)
	testutil.WaitUntil(t, "the first sweep to run", func() bool { return strings.Contains(do("status", "first").Out, "1 running") })
	do("explain", "second/0").Want(t, 0).WantStdout(t, "the sweep starts when sweep first has ended")
	circle := harness.WriteTempFile(t, "first.yaml", strings.Replace(text, "%", "600", 1)+"after: second\n")
	do("edit", "first", circle, "--yes").Want(t, 2).WantStderr(t, "would wait for itself")
	do("cancel", "first").Want(t, 0)
	do("watch", "second").Want(t, 0).WantStdout(t, "1 finished")
}
