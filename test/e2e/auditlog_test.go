//go:build e2e

package e2e_test

import (
	"encoding/json"
	"strings"
	"testing"

	"swath/cli/home"
	"swath/internal/testutil"
	"swath/results/apijson"
	"swath/test/harness"
)

// TestAuditLog: the audit log records every action with its user, even after the sweep is removed or when no coordinator is running.
func TestAuditLog(t *testing.T) {
	dir := t.TempDir()
	c, addr := harness.StartCoordinator(t, dir)
	w := harness.StartWorker(t, addr, "--name", "box", "--gpus", "none")
	do := func(args ...string) {
		t.Helper()
		harness.RunInProcess(t, append(args, "--coordinator", addr)...).Want(t, 0)
	}
	source := "method: grid\nparameters: {x: {values: [1, 2]}}\ncommand: [sh, -c, 'sleep 1000']\n"
	file := harness.WriteTempFile(t, "a.yaml", source)
	do("submit", file, "--name", "a")
	do("pause", "a")
	do("edit", "a", harness.WriteTempFile(t, "b.yaml", source+"priority: 5\n"), "--yes")
	do("resume", "a")
	testutil.WaitUntil(t, "a trial", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "a", "--coordinator", addr).Out, "x=1")
	})
	do("stop", "a/0", "--yes")
	do("drain", "box")
	do("cancel", "a")
	testutil.WaitUntil(t, "the end of the sweep", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "a", "--coordinator", addr).Out, "\nended")
	})
	harness.RunInProcess(t, "status", "a", "--coordinator", addr).Want(t, 0).WantStdout(t, "last action", "cancel by "+home.UserName())
	do("rm", "a", "--yes")
	w.Stop()
	c.Stop()
	acts := func(args ...string) string {
		t.Helper()
		var list []string
		for line := range strings.Lines(harness.RunInProcess(t, append([]string{"log", "--json", "--home", dir}, args...)...).Want(t, 0).Out) {
			var a apijson.AuditEntry
			if err := json.Unmarshal([]byte(line), &a); err != nil {
				t.Fatal(err)
			}
			if a.By != home.UserName() || a.Time.IsZero() {
				t.Errorf("%+v is not by %s", a, home.UserName())
			}
			list = append(list, strings.TrimSpace(a.Action+" "+a.Target+" "+a.Detail))
		}
		return strings.Join(list, "\n")
	}
	all := "rm a\ncancel a\ndrain box\nstop a trials 0\nresume a\nedit a priority: 5\npause a\nsubmit a"
	if got := acts(); got != all {
		t.Errorf("all acts are\n%s\nwant\n%s", got, all)
	}
	if got, want := acts("a", "--limit", "3"), "rm a\ncancel a\nstop a trials 0"; got != want {
		t.Errorf("the acts on the sweep are\n%s\nwant\n%s", got, want)
	}
	harness.RunInProcess(t, "log", "b", "--home", dir).Want(t, 2).WantStderr(t, "no sweep")
}
