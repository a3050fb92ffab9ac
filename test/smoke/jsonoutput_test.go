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
	file, more := harness.WriteTempFile(t, "s.yaml", source), harness.WriteTempFile(t, "more.yaml", strings.Replace(source, "0.2]", "0.2, 0.3]", 1))
	table := harness.WriteTempFile(t, "runs.csv", "lr,loss\n0.1,1\n0.2,2\nMean,1.5\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	id := strings.Fields(harness.RunInProcess(t, "results", "s", "--where", "index == 0", "--columns", "trial", "--format", "csv", "--home", home).Want(t, 0).Out)[1]
	harness.RunInProcess(t, "discard", "s", "--home", home).Want(t, 2).WantStderr(t, `"s" is a sweep, not a trial`)
	harness.RunInProcess(t, "discard", "unknown", "--home", home).Want(t, 2).WantStderr(t, `no trial "unknown"`)
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"results", file, "--limit", "1"}, `"params":{"lr":0.2}`},
		{[]string{"series", "s/best", "--metric", "acc"}, `"value":0.2`},
		{[]string{"explain", "s/best"}, `"index":1,"state":"finished"`},
		{[]string{"tag", "s/0", "paper"}, `{"sweep":"s","trials":[0],"added":["paper"]}`},
		{[]string{"discard", id}, `{"sweep":"s","trials":[0],"changed":1}`},
		{[]string{"discard", id, "--undo"}, `{"sweep":"s","trials":[0],"changed":1}`},
		{[]string{"discard", "s/best"}, `{"sweep":"s","trials":[1],"changed":1}`},
		{[]string{"export", "s", "-o", filepath.Join(dir, "s.csv")}, `"trials":2,"values":0`},
		{[]string{"plot", "s", "-o", filepath.Join(dir, "s.svg")}, `s.svg","caption":"`},
		{[]string{"report", file, "-o", filepath.Join(dir, "s.html")}, `s.html"}`},
		{[]string{"edit", "s", more, "--yes"}, `"changes":[{"key":"parameters.lr.values"`},
		{[]string{"pause", "s"}, `"state":"paused"`},
		{[]string{"resume", "s", "--http", "off"}, `{"event":"resumed","sweep":{"name":"s"`},
		{[]string{"rerun", "s/0", "--http", "off"}, `"count":1`},
		{[]string{"cancel", "s"}, `"state":"finished"`},
		{[]string{"import", table, "--metric", "loss"}, `line 4 is skipped`},
		{[]string{"compare", "runs", more}, `["runs","s"]`},
	} {
		o := harness.RunInProcess(t, append(c.args, "--json", "--home", home)...).Want(t, 0).WantStdout(t, c.want)
		for line := range strings.Lines(o.Out) {
			if !json.Valid([]byte(line)) {
				t.Errorf("%v prints a line that is not JSON: %s", c.args, line)
			}
		}
	}
	harness.RunInProcess(t, "results", "s", "--json", "--format", "csv", "--home", home).Want(t, 2).WantStdout(t, `"event":"error"`)

	workbook := filepath.Join(dir, "results.xlsx")
	harness.RunInProcess(t, "export", "s", "-o", workbook, "--home", home).Want(t, 2).WantStderr(t, "cannot export to a .xlsx file", "results.csv")
	if _, err := os.Stat(workbook); err == nil {
		t.Errorf("%s was created", workbook)
	}
}

// A sweep without any value of its objective gets a warning in every format, and only --json changes the output for it.
func TestQueriesWarnAboutAMissingObjective(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: acc}\ncommand: ['true', '${lr}']\nparameters: {lr: {values: [0.1, 0.2]}}\n")
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 1)
	const warning = "the sweep ended without any value of its objective"
	for name, want := range map[string]string{"results": `,"warnings":[{`, "series": `{"event":"warning",`, "importance": `{"event":"warning",`} {
		harness.RunInProcess(t, name, "s", "--json", "--home", home).Want(t, 0).WantStdout(t, want+`"message":"`+warning)
		for _, format := range []string{"table", "json", "jsonl"} {
			if o := harness.RunInProcess(t, name, "s", "--format", format, "--home", home).Want(t, 0).WantStderr(t, "warning: "+warning); strings.Contains(o.Out, warning) {
				t.Errorf("the warning is in the rows:\n%s", o.Transcript())
			}
		}
	}
}

// A fingerprint that is cut short matches no coordinator, and scripts get the same exit code as for any other wrong fingerprint.
func TestTruncatedToken(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	part := strings.Repeat("k3", 16)
	for token, code := range map[string]int{part + "." + part[:20]: 3, part + ".": 3, part[:20]: 2, part[:20] + "." + part: 2} {
		harness.RunInProcess(t, "login", addr+"/"+token, "--home", t.TempDir()).Want(t, code).WantStderr(t, "error: the token is incomplete")
		harness.RunInProcess(t, "worker", "--join", addr+"/"+token, "--home", t.TempDir()).Want(t, code).WantStderr(t, "error: the token is incomplete")
	}
}
