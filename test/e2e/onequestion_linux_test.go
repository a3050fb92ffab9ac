//go:build e2e

package e2e_test

import (
	"io"
	"strings"
	"testing"

	"swath/cli"
	"swath/test/harness"
)

// newGroup starts a coordinator without workers, on which anna, ben and cleo have a sweep each. It returns a function that
// completes a command line for one of them.
func newGroup(t *testing.T, role string) func(user, line string) []string {
	t.Helper()
	server := t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, server)
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\ncommand: [sleep, '600']\nparameters: {i: {values: [1, 2]}}\n")
	homes := map[string]string{}
	as := func(user, line string) []string {
		return append(strings.Fields(line), "--home", homes[user], "--coordinator", addr)
	}
	for _, user := range []string{"anna", "ben", "cleo"} {
		homes[user] = t.TempDir()
		harness.RunInProcess(t, "login", harness.CreateToken(t, server, addr, "--role", role, "--name", user), "--home", homes[user]).Want(t, 0)
		harness.RunInProcess(t, append(as(user, "submit --name "+user[:1]+"1"), file)...).Want(t, 0)
	}
	return as
}

// A command asks once about all of its sweeps, and changes none if the answer is no.
func TestOneQuestionNamesEverySweep(t *testing.T) {
	as := newGroup(t, "admin")
	do := func(line string) harness.Outcome { return harness.RunInProcess(t, as("anna", line)...) }
	answering := func(answer, line string) (code int, shown string) {
		keyboard, terminal := harness.OpenTerminal(t)
		if _, err := io.WriteString(keyboard, answer+"\nn\nn\nn\n"); err != nil {
			t.Fatal(err)
		}
		var stderr strings.Builder
		return cli.Run(t.Context(), as("anna", line), terminal, io.Discard, &stderr), stderr.String()
	}
	for _, line := range []string{"pause *", "resume a1 b1 c1", "cancel *", "clean * --checkpoints", "rm *"} {
		before := do("log --json").Want(t, 0).Out
		do(line).Want(t, 2).WantStderr(t, "confirm with --yes")
		if code, shown := answering("n", line); code != 2 || do("log --json").Out != before {
			t.Errorf("%s was declined, but has the exit code %d or has changed a sweep:\n%s", line, code, shown)
		}
		code, shown := answering("y", line)
		if code != 0 || strings.Count(shown, "[y/N]") != 1 {
			t.Errorf("%s: exit code %d:\n%s", line, code, shown)
		}
		for _, row := range []string{"a1 anna", "b1 ben", "c1 cleo"} {
			if !strings.Contains(strings.Join(strings.Fields(shown), " "), row) {
				t.Errorf("the question of %s lacks %s:\n%s", line, row, shown)
			}
		}
	}
}

func TestSelectingSweepsByUser(t *testing.T) {
	t.Parallel()
	as := newGroup(t, "admin")
	do := func(line string) harness.Outcome { return harness.RunInProcess(t, as("anna", line)...) }
	do("cancel * --yes --by=").Want(t, 2).WantStderr(t, "--by needs")
	do("cancel a1 b1 --by anna").Want(t, 2).WantStderr(t, "no sweep of anna matches b1")
	do("cancel a1 missing*").Want(t, 2)
	do("pause * --by anna").Want(t, 0).WantStdout(t, "a1 is paused")
	do("cancel --by ben --yes").Want(t, 0).WantStdout(t, "b1 is cancelled").WantStderr(t, "b1 belongs to ben")
	do("ls --state running").Want(t, 0).WantStdout(t, "c1")
	if o := do("clean * --checkpoints --dry-run").Want(t, 0).WantStdout(t, "total: "); strings.Contains(o.Out, "b1") {
		t.Errorf("a sweep without checkpoints is listed:\n%s", o.Out)
	}
	do("clean * --checkpoints --dry-run --json").Want(t, 0).WantStdout(t, `"name":"b1"`)
	do("rm --by ben --yes").Want(t, 0).WantStdout(t, "b1 is removed").WantStderr(t, "b1 belongs to ben")
}

func TestPatternsOfAResearcher(t *testing.T) {
	t.Parallel()
	as := newGroup(t, "researcher")
	do := func(line string) harness.Outcome { return harness.RunInProcess(t, as("anna", line)...) }
	do("cancel a1 b1 --yes").Want(t, 2).WantStderr(t, "only its own sweeps")
	do("cancel *").Want(t, 0).WantStdout(t, "a1 is cancelled").WantStderr(t, "skipping 2 sweeps of other users")
	do("rm * --yes").Want(t, 0).WantStdout(t, "a1 is removed")
	do("ls --state running").Want(t, 0).WantStdout(t, "b1", "c1")
}
