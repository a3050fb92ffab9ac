//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// TestASearchBeginsWithInclude runs a search whose file names its first points, and adds another point while it runs.
func TestASearchBeginsWithInclude(t *testing.T) {
	t.Parallel()
	text := `name: s
method: bayes
metric: {name: loss}
run_cap: 3
parameters: {x: {min: 0.0, max: 1.0}, opt: {values: [adam, sgd]}}
command: [sh, -c, 'echo "loss=0.5"']
`
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", text+"include: [{x: 0.25, opt: sgd}]\n")
	harness.RunInProcess(t, "plan", file, "--home", home, "--limit", "1").Want(t, 0).WantStdout(t, "0.25", "sgd")
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0)
	points := func() []string {
		out := harness.RunInProcess(t, "results", "s", "--home", home, "--sort", "index", "--columns", "x,opt", "--format", "csv").Want(t, 0).Out
		return strings.Fields(out)[1:]
	}
	if got := points(); len(got) != 3 || got[0] != "0.25,sgd" {
		t.Errorf("the search tried %q", got)
	}
	harness.RunInProcess(t, "explain", "s/0", "--home", home).Want(t, 0).WantStdout(t, "a configuration from include")

	more := strings.Replace(text, "run_cap: 3", "run_cap: 5", 1) + "include: [{x: 0.25, opt: sgd}, {x: 0.75, opt: adam}]\n"
	harness.RunInProcess(t, "edit", "s", harness.WriteTempFile(t, "s.yaml", more), "--yes", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "resume", "s", "--home", home, "--slots", "1").Want(t, 0)
	if got := points(); len(got) != 5 || got[3] != "0.75,adam" || got[4] == "0.25,sgd" {
		t.Errorf("after the edit the search tried %q", got)
	}
}
