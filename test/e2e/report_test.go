//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestReport(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteFakeSweep(t, "rates", "method: grid\nrepeat: 2\nparameters: {lr: {values: [0.1, 1.0]}, steps: {value: 4}}")
	for _, name := range []string{"Rates", "rates"} { // some file systems ignore the case in the names of their figures
		harness.RunInProcess(t, "run", file, "--home", home, "--name", name, "--slots", "2").Want(t, 0)
	}
	page, text := filepath.Join(dir, "r.html"), filepath.Join(dir, "my report.md")
	harness.RunInProcess(t, "report", "rates", "-o", page, "--home", home).Want(t, 0).WantStderr(t, page+": the report")
	harness.RunInProcess(t, "report", "rates", "Rates", "-o", text, "--home", home).Want(t, 0).WantStderr(t, text+": the report")
	b, err := os.ReadFile(page)
	if err != nil || !strings.Contains(string(b), "The best configuration is lr=") {
		t.Errorf("the page does not tell the best: %v\n%.2000s", err, b)
	}
	if b, err = os.ReadFile(text); err != nil || !strings.Contains(string(b), "](my%20report-figures/rates-curves.svg)") {
		t.Errorf("the Markdown does not show the curves: %v\n%s", err, b)
	}
	if _, err := os.Stat(filepath.Join(dir, "my report-figures", "Rates-curves-2.svg")); err != nil {
		t.Error(err)
	}
	harness.RunInProcess(t, "report", "rates", "--home", home).Want(t, 2).WantStderr(t, "-o report.html")
	harness.RunInProcess(t, "report", "-o", page, "--home", home).Want(t, 0).WantStderr(t, "rates, the latest sweep of this directory")
	harness.RunInProcess(t, "report", "rates", "-o", filepath.Join(dir, "none", "r.html"), "--home", home).Want(t, 2).WantStderr(t, "cannot write the report")
	harness.RunInProcess(t, "report", "rates", "--where", "lr > 5", "-o", page, "--home", home).Want(t, 2).WantStderr(t, "lr > 5")
}

// The report learns the earlier attempts of a trial from the records in the home.
func TestReportOfATrialWithTwoAttempts(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\nretries: 1\nmetric: {name: loss, goal: minimize}\n"+
		"command: [sh, -c, 'echo loss=$1; test $SWATH_ATTEMPT = 2', sh, '${x}']\nparameters: {x: {values: [3]}}\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	text := filepath.Join(dir, "r.md")
	harness.RunInProcess(t, "report", "s", "-o", text, "--home", home).Want(t, 0)
	const want = "1 earlier attempt (1 exit): trial times include all attempts"
	if b, err := os.ReadFile(text); err != nil || !strings.Contains(string(b), want) {
		t.Errorf("the report does not say %q: %v\n%s", want, err, b)
	}
}

// A trial reports its loss long before its first accuracy, and may fail in between. The other trials still have curves.
func TestFiguresWhereSomeTrialsLackTheMetric(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "method: grid\nmetric: {name: acc, goal: maximize}\nmetrics: [acc, loss]\nparameters: {x: {values: [1, 2, 3]}}\n"+
		"command: [sh, -c, 'echo loss=2; echo loss=1; test $1 != 3 && echo acc=0.$1 && echo acc=0.9$1', sh, '${x}']\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 1)
	harness.RunInProcess(t, "plot", "s", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "plot", "s", "curves", "-o", filepath.Join(dir, "c.svg"), "--home", home).Want(t, 0).WantStderr(t, "acc by step")
	harness.RunInProcess(t, "plot", "s", "curves", "--metric", "accc", "--home", home).Want(t, 2).WantStderr(t, "accc")
	harness.RunInProcess(t, "report", "s", "--where", "x == 3", "-o", filepath.Join(dir, "none.md"), "--home", home).Want(t, 0)
	harness.RunInProcess(t, "report", "s", "-o", filepath.Join(dir, "all.md"), "--home", home).Want(t, 0)
	if _, err := os.Stat(filepath.Join(dir, "all-figures", "curves.svg")); err != nil {
		t.Error(err)
	}
}

// run_cap ends the grid before its last value. The claim is undecided until an edit lets that value run, or --where excludes it.
func TestClaimWaitsForTheWholeGrid(t *testing.T) {
	t.Parallel()
	const sweep = `name: capped
command: [sh, -c, 'echo "loss=$0"', "${x}"]
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [1, 2, 3]}}
claims: [{claim: One is best., best: {x: 1}, noise: 0.01}]
`
	home := t.TempDir()
	check := func(want string, flags ...string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "report.md")
		harness.RunInProcess(t, append([]string{"report", "capped", "-o", path, "--home", home}, flags...)...).Want(t, 0)
		if report, err := os.ReadFile(path); err != nil || !strings.Contains(string(report), "| One is best. | "+want+" |") {
			t.Errorf("with %q, the claim is not %s: %v\n%s", flags, want, err, report)
		}
	}
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "sweep.yaml", sweep+"run_cap: 2\n"), "--home", home).Want(t, 0)
	check("undecided")
	check("supported", "--where", "x < 3")
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "sweep.yaml", sweep), "--home", home).Want(t, 0)
	check("supported")
}
