package smoke

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// The commands that read or change a sweep print their result as JSON, and accept the sweep's file in place of its name.
func TestJSONResults(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	const source = "name: s\nmethod: grid\nmetric: {name: acc, goal: maximize}\ncommand: [echo, 'acc=${lr}']\nparameters: {lr: {values: [0.1, 0.2]}}\n"
	file, more := harness.Write(t, "s.yaml", source), harness.Write(t, "more.yaml", strings.Replace(source, "0.2]", "0.2, 0.3]", 1))
	table := harness.Write(t, "runs.csv", "lr,loss\n0.1,1\n0.2,2\nMean,1.5\n")
	harness.Swath(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"results", file, "--limit", "1"}, `"params":{"lr":0.2}`},
		{[]string{"series", "s/best", "--metric", "acc"}, `"value":0.2`},
		{[]string{"explain", "s/best"}, `"index":1,"state":"finished"`},
		{[]string{"tag", "s/0", "paper"}, `{"sweep":"s","trials":[0],"added":["paper"]}`},
		{[]string{"discard", "s/best"}, `{"sweep":"s","trials":[1],"changed":1}`},
		{[]string{"export", "s", "-o", filepath.Join(dir, "s.csv")}, `"trials":2,"values":0`},
		{[]string{"plot", "s", "-o", filepath.Join(dir, "s.svg")}, `s.svg","caption":"`},
		{[]string{"report", "s", "-o", filepath.Join(dir, "s.html")}, `s.html"}`},
		{[]string{"edit", "s", more, "--yes"}, `"changes":[{"key":"parameters.lr.values"`},
		{[]string{"pause", "s"}, `"state":"paused"`},
		{[]string{"resume", "s", "--http", "off"}, `{"event":"resumed","sweep":{"name":"s"`},
		{[]string{"rerun", "s/0", "--http", "off"}, `"count":1`},
		{[]string{"cancel", "s"}, `"state":"finished"`},
		{[]string{"import", table, "--metric", "loss"}, `line 4 is skipped`},
	} {
		o := harness.Swath(t, append(c.args, "--json", "--home", home)...).Want(t, 0).Stdout(t, c.want)
		for line := range strings.Lines(o.Out) {
			if !json.Valid([]byte(line)) {
				t.Errorf("%v prints a line that is not JSON: %s", c.args, line)
			}
		}
	}
	harness.Swath(t, "results", "s", "--json", "--format", "csv", "--home", home).Want(t, 2).Stdout(t, `"event":"error"`)

	workbook := filepath.Join(dir, "results.xlsx")
	harness.Swath(t, "export", "s", "-o", workbook, "--home", home).Want(t, 2).Stderr(t, "cannot export to a .xlsx file", "results.csv")
	if _, err := os.Stat(workbook); err == nil {
		t.Errorf("%s was created", workbook)
	}
}
