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
		do("results", name).WantStderr(t, warning, "imported with the results")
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

// This warning is not stored, but computed from the trials.
func TestTheWarningAboutAContinuedWinnerFollowsIt(t *testing.T) {
	t.Parallel()
	p, export := newPlainRuns(t, "method: grid\nparameters: {x: {value: 1}, epochs: {value: 2}}", decaying), filepath.Join(t.TempDir(), "export")
	p.do("run FILE")
	p.do("extend s/0 epochs=4")
	p.do("export s -o " + export)
	p.do("import " + export + " --name copy")
	p.do("results copy").WantStderr(t, "trial 1 continued the checkpoint of another trial")
	for _, from := range []string{"s", "copy"} {
		file := newPlainRuns(t, "method: grid\nreuse: "+from+"\nparameters: {x: {value: 1}, epochs: {values: [2, 4]}}", decaying).file
		p.do("run " + file + " --name from-" + from)
		p.do("results from-"+from+" --sort index --columns loss,reused_from --format csv").WantStdout(t, "971,"+from+"/0#1\n901,\n")
	}
}
