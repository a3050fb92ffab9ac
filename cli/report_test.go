package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReport(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := fakeSweep(t, "rates", "method: grid\nrepeat: 2\nparameters: {lr: {values: [0.1, 1.0]}, steps: {value: 4}}")
	swath(t, "run", file, "--home", home, "--name", "rates", "--slots", "2").want(t, 0)
	page, text := filepath.Join(dir, "r.html"), filepath.Join(dir, "my report.md")
	swath(t, "report", "rates", "-o", page, "--home", home).want(t, 0).says(t, page+": the report")
	swath(t, "report", "rates", "rates", "-o", text, "--home", home).want(t, 0).says(t, text+": the report")
	b, err := os.ReadFile(page)
	if err != nil || !strings.Contains(string(b), "Best is lr") {
		t.Errorf("the page does not tell the best: %v\n%.2000s", err, b)
	}
	if b, err = os.ReadFile(text); err != nil || !strings.Contains(string(b), "](my%20report-figures/rates-curves.svg)") {
		t.Errorf("the Markdown does not show the curves: %v\n%s", err, b)
	}
	if _, err := os.Stat(filepath.Join(dir, "my report-figures", "rates-curves-2.svg")); err != nil {
		t.Error(err)
	}
	swath(t, "report", "rates", "--home", home).want(t, 2).says(t, "-o FILE")
	swath(t, "report", "-o", page, "--home", home).want(t, 2).says(t, "name one sweep or more")
	swath(t, "report", "rates", "-o", filepath.Join(dir, "none", "r.html"), "--home", home).want(t, 2).says(t, "cannot write the report")
	swath(t, "report", "rates", "--where", "lr > 5", "-o", page, "--home", home).want(t, 2).says(t, "lr > 5")
}

// The report learns the earlier attempts of a trial from the records in the home.
func TestReportOfATrialWithTwoAttempts(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := write(t, "s.yaml", "method: grid\nretries: 1\nmetric: {name: loss, goal: minimize}\n"+
		"command: [sh, -c, 'echo loss=$1; test $SWATH_ATTEMPT = 2', sh, '${x}']\nparameters: {x: {values: [3]}}\n")
	swath(t, "run", file, "--home", home, "--http", "off").want(t, 0)
	text := filepath.Join(dir, "r.md")
	swath(t, "report", "s", "-o", text, "--home", home).want(t, 0)
	const want = "1 earlier attempt (1 exit): the times of the trials include all attempts"
	if b, err := os.ReadFile(text); err != nil || !strings.Contains(string(b), want) {
		t.Errorf("the report does not say %q: %v\n%s", want, err, b)
	}
}

// A trial reports its loss long before its first accuracy, and may fail in between. The other trials still have curves.
func TestFiguresWhereSomeTrialsLackTheMetric(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := write(t, "s.yaml", "method: grid\nmetric: {name: acc, goal: maximize}\nmetrics: [acc, loss]\nparameters: {x: {values: [1, 2, 3]}}\n"+
		"command: [sh, -c, 'echo loss=2; echo loss=1; test $1 != 3 && echo acc=0.$1 && echo acc=0.9$1', sh, '${x}']\n")
	swath(t, "run", file, "--home", home, "--http", "off").want(t, 1)
	swath(t, "plot", "s", "--home", home).want(t, 0)
	swath(t, "plot", "s", "curves", "-o", filepath.Join(dir, "c.svg"), "--home", home).want(t, 0).says(t, "acc over the steps")
	swath(t, "plot", "s", "curves", "--metric", "accc", "--home", home).want(t, 2).says(t, "accc")
	swath(t, "report", "s", "--where", "x == 3", "-o", filepath.Join(dir, "none.md"), "--home", home).want(t, 0)
	swath(t, "report", "s", "-o", filepath.Join(dir, "all.md"), "--home", home).want(t, 0)
	if _, err := os.Stat(filepath.Join(dir, "all-figures", "curves.svg")); err != nil {
		t.Error(err)
	}
}
