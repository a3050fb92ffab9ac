//go:build e2e

package e2e_test

import (
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// The script prints its objective for two models, so every trial has a warning that affects its result.
func TestWarningsFollowTheResults(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	do := func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	run := func(name, reuse, models string) (reused int) {
		t.Helper()
		do("run", harness.WriteTempFile(t, "s.yaml", "name: "+name+"\nreuse: "+reuse+"\nmethod: grid\nmetric: {name: acc, goal: maximize}\nparameters: {x: {values: [1, 2]}}\n"+
			"command: [sh, -c, 'for m in "+models+"; do echo model=$m acc=0.$x; done']\n"), "--http", "off")
		return strings.Count(do("results", name, "--columns", "reused_from", "--format", "csv").Out, "/")
	}
	const warning = "matches several values"
	run("first", "false", "small large")
	do("results", "first").WantStderr(t, warning)

	export := filepath.Join(dir, "export")
	do("export", "first", "--format", "csv", "-o", export)
	for name, from := range map[string]string{"directory": export, "table": filepath.Join(export, "trials.csv")} {
		do("import", from, "--name", name).WantStderr(t, warning)
		do("results", name).WantStderr(t, warning)
		do("status", name).WantStdout(t, "imported with the results")
	}
	do("export", "first", "-o", filepath.Join(dir, "first.csv")).WantStderr(t, "does not include the warnings")

	for _, reuse := range []string{"true", "first", "directory"} {
		if n := run("from-"+reuse, reuse, "small large"); n != 0 {
			t.Errorf("reuse: %s takes %d results that have a warning", reuse, n)
		}
	}
	if run("sound", "false", "small"); run("again", "true", "small") != 2 {
		t.Error("results without a warning are not reused")
	}
}
