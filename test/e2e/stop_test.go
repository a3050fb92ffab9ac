//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// TestStop stops trials of a search one by one. The sweep keeps running, and counts the results reported so far.
func TestStop(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--slots", "1")
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	trains := func(name string) {
		t.Helper()
		testutil.WaitUntil(t, name+" to report its loss", func() bool { return strings.Contains(do("logs", name).Out, "loss=") })
	}
	do("submit", harness.WriteTempFile(t, "s.yaml", `name: s
method: bayes
metric: {name: loss}
retries: 3
run_cap: 3
parameters: {x: {min: 0.0, max: 1.0}}
command: [sh, -c, 'echo "epoch=1 loss=0.25"; test $SWATH_INDEX = 2 || exec sleep 600']
`)).Want(t, 0)
	trains("s/0")
	if o := do("stop", "s/2"); o.Code == 0 || !strings.Contains(o.Err, "trial 2 of sweep \"s\" has not started") {
		t.Errorf("a trial that has not begun: exit code %d, %s", o.Code, o.Err)
	}
	do("stop", "s/0").Want(t, 0).WantStdout(t, "1 trial of s is being stopped")
	trains("s/1")
	want := "state,class,loss\nfinished,stopped,0.25\n"
	if got := do("results", "s", "--where", "index == 0", "--columns", "state,class,loss", "--format", "csv").Want(t, 0).Out; got != want {
		t.Errorf("the results of the stopped trial are %q, want %q", got, want)
	}
	do("explain", "s/0").Want(t, 0).WantStdout(t, "stopped by a user")
	do("stop", "s/0", "s/1").Want(t, 0).WantStdout(t, "1 trial of s is being stopped").WantStderr(t, "1 trial had already ended")
	do("watch", "s").Want(t, 0)
	do("status", "s").Want(t, 0).WantStdout(t, "finished", "3/3 ended")

	for _, args := range [][]string{{"stop", "s"}, {"stop", "s/x"}, {"stop", "s/0", "r/1"}, {"stop"}} {
		if o := do(args...); o.Code == 0 {
			t.Errorf("%v is accepted: %s", args, o.Out)
		}
	}
}
