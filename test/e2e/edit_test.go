//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A grid gets more values, and loses some, while it runs. What ran stays, what is new is added, and nothing runs twice,
// though the run is killed right after the edit.
func TestEditWhileTheSweepRuns(t *testing.T) {
	t.Parallel()
	dir, home := t.TempDir(), t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	put := func(name, text string) string {
		if err := os.WriteFile(path(name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path(name)
	}
	put("t.sh", "echo $2 $3 >> "+path("ran")+"\ntest $2 != a=2 || while [ ! -e "+path("go")+" ]; do sleep 0.02; done\necho loss=${2#a=}\n")
	const grid = "name: g\nmethod: grid\nmetric: {name: loss}\ncommand: [sh, DIR/t.sh, -, '${args_no_hyphens}']\nparameters:\n  a: {values: [1, 2, 3]}\n  b: {values: [1, 2]}\n"
	first := strings.ReplaceAll(grid, "DIR", dir)
	file := put("g.yaml", first)
	ran := func() []string {
		b, _ := os.ReadFile(path("ran")) // there is none at first
		return slices.Sorted(strings.Lines(strings.TrimSpace(string(b)) + "\n"))
	}
	args := []string{"run", file, "--home", home, "--slots", "1"}
	run := harness.Start(t, args...)
	testutil.WaitUntil(t, "a=2", func() bool { return len(ran()) == 3 })

	edit := func(text string) harness.Outcome {
		return harness.RunInProcess(t, "edit", "g", put("edited.yaml", text), "--home", home, "--yes")
	}
	edit(strings.Replace(first, "  b: {values: [1, 2]}\n", "", 1)).Want(t, 2).WantStderr(t, "parameter b cannot be removed, because trials have already used it")
	edit(strings.Replace(first, "t.sh", "u.sh", 1)+"repeat: 2\n").Want(t, 2)
	edit(first+"# a remark\n").Want(t, 0).WantStdout(t, "nothing to change")
	second := strings.Replace(first, "[1, 2, 3]", "[1, 4, 3]", 1) + "retries: 1\npriority: 2\n"
	harness.RunInProcess(t, "edit", "g", put("edited.yaml", second), "--home", home).Want(t, 2).
		WantStdout(t, "- parameters.a.values: [1, 2, 3]\n+ parameters.a.values: [1, 4, 3]\n").WantStderr(t, "confirm with --yes")
	harness.RunInProcess(t, "status", "g", "--home", home).Want(t, 0).WantStdout(t, "/6 ended")
	edit(second).Want(t, 0).WantStdout(t, "+ retries: 1\n", "are unchanged: ", "g is running")

	run.Kill()
	put("go", "")
	put("g.yaml", second)
	harness.Start(t, args...).Wait().Want(t, 0).WantStderr(t, "was interrupted; resuming it")
	rows := func(columns string) string {
		o := harness.RunInProcess(t, "results", "g", "--home", home, "--format", "csv", "--sort", "a,b", "--columns", columns).Want(t, 0)
		return strings.ReplaceAll(o.Out, "\r", "")
	}
	// The trial behind the one that ran may have been given to the worker before the edit.
	got := rows("a,b")
	if want := "a,b\n1,1\n1,2\n2,1\n3,1\n3,2\n4,1\n4,2\n"; got != want && got != strings.Replace(want, "2,1\n", "2,1\n2,2\n", 1) {
		t.Errorf("the trials are\n%s", got)
	}
	if all := ran(); len(slices.Compact(slices.Clone(all))) != strings.Count(got, "\n")-1 {
		t.Errorf("%d points ran: %v", len(all), all)
	}
	if got := rows("a,version"); !strings.HasPrefix(got, "a,version\n1,1\n1,1\n2,1\n") || !strings.HasSuffix(got, "\n4,2\n4,2\n") {
		t.Errorf("the versions are\n%s", got)
	}
	harness.RunInProcess(t, "results", "g", "--home", home, "--format", "jsonl", "--sort", "index").Want(t, 0).WantStdout(t, `,"version":1}`, `,"version":2}`)
	harness.RunInProcess(t, "explain", "g/0", "--home", home).Want(t, 0).WantStdout(t, "version 1 of 2 of the sweep file")

	// When nothing is running, a finished sweep is edited in the home's files, and resume continues it.
	edit(strings.Replace(second, "[1, 4, 3]", "[1, 4, 3, 5]", 1)).Want(t, 0).
		WantStdout(t, "trials that follow: 2, for a total of ", "the sweep had finished, and is reopened").WantStderr(t, "`swath resume g --home ")
	harness.RunInProcess(t, "resume", "g", "--home", home, "--slots", "1").Want(t, 0)
	if got := rows("a,version"); !strings.HasSuffix(got, "\n4,2\n4,2\n5,3\n5,3\n") {
		t.Errorf("the versions are\n%s", got)
	}
}
