//go:build e2e

package e2e_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"swath/cli"
	"swath/test/harness"
)

// If the best trial depends on which printed number is the objective, no trial is named. A key chooses the number, and the sweep file remembers it.
func TestAKeyChoosesTheObjective(t *testing.T) {
	text := "name: speed\nmethod: grid\nmetric: {name: read, goal: maximize}\ncommand: [sh, -c, 'echo \"read : $((100 / x)).5 us/op $((x * 100)) ops/sec\"']\nparameters: {x: {values: [1, 4]}}\n"
	file, home := harness.WriteTempFile(t, "speed.yaml", text), t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0).
		WantStdout(t, "best trial: in doubt", `1  best trial 0   100.5       "read : {}", recorded`, "2  best trial 1   400", "To choose number 2, add to the sweep file: metrics: [",
			"To choose number 1, add to the sweep file: metrics: [{name: read, read: 'read : {}'}]")
	harness.RunInProcess(t, "status", "speed", "--home", home, "--json").Want(t, 0).WantStdout(t, `"in_doubt":true,"may_be":[{"trial":0,"value":100.5,"read":"read : {}"`)

	confirmed := harness.WriteTempFile(t, "confirmed.yaml", text+"metrics: [{name: read, read: 'read : {}'}]\n")
	harness.RunInProcess(t, "reread", "speed", "--home", home, "--metrics", confirmed).Want(t, 0)
	harness.RunInProcess(t, "best", "speed", "--home", home).Want(t, 0)

	terminal, out := answering(t, "2"), bytes.Buffer{}
	if code := cli.Run(t.Context(), []string{"run", file, "--name", "again", "--home", home, "--http", "off"}, terminal, &out, terminal); code != 0 || !strings.Contains(out.String(), "best trial: 1 (x=4), read 400") {
		t.Errorf("exit code %d, %s", code, &out)
	}
	harness.RunInProcess(t, "results", "again", "--home", home, "--columns", "x,read", "--format", "csv").Want(t, 0).WantStdout(t, "x,read\n4,400\n1,100\n")
	if now, err := os.ReadFile(file); err != nil || string(now) != text+"metrics: [{name: read, read: 'read : # us/op {}'}]\n" {
		t.Errorf("the file is\n%s%v", now, err)
	}
}
