//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

// TestMetricConstraints: the best trial is the best of those that keep the limits, wherever it is named, and a limit may change
// after the trials have run.
func TestMetricConstraints(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	text := `name: s
method: grid
metric: {name: acc, goal: maximize, target: 0.5}
parameters: {x: {min: 1, max: 6}}
constraints: [x != 4, metrics.ms <= 30]
command: [sh, -c, 'echo acc=0.$1; test $1 = 6 || echo ms=${1}2', sh, "${x}"]
`
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	do("plan", harness.WriteTempFile(t, "s.yaml", text)).Want(t, 0).WantStderr(t, "5 trials", "1 configuration excluded by constraints", "the best trial must satisfy ms <= 30")
	do("run", harness.WriteTempFile(t, "s.yaml", text)).Want(t, 0).
		WantStdout(t, "3 of 5 finished trials violate a metric constraint: ms <= 30 (2), ms is missing (1)", "best trial: 1 (", "acc 0.2 at step")
	do("status", "s").Want(t, 0).WantStdout(t, "acc 0.2, trial 1: x=2", "3 of 5 finished trials violate a metric constraint")
	do("explain", "s/4").Want(t, 0).WantStdout(t, "it cannot be the best trial, because it violates metric constraints: ms <= 30")
	do("results", "s", "--format", "jsonl", "--limit", "1").Want(t, 0).WantStdout(t, `"index":1,`, `"breaks":[]`)
	do("results", "s", "--where", `violations != ""`).Want(t, 0).WantStdout(t, "violations", "ms is missing")
	do("results", "s", "--where", `breaks == ""`, "--columns", "index").Want(t, 0).WantStdout(t, "index\n    1\n    0\n")
	do("edit", "s", harness.WriteTempFile(t, "s.yaml", strings.Replace(text, "<= 30", "<= 55", 1)), "--yes").Want(t, 0).WantStdout(t, "the best trial must satisfy ms <= 55")
	do("status", "s").Want(t, 0).WantStdout(t, "acc 0.5, trial 4: x=5")
	do("edit", "s", harness.WriteTempFile(t, "s.yaml", strings.Replace(text, "<= 30", "< 12", 1)), "--yes").Want(t, 0)
	do("status", "s").Want(t, 0).WantStdout(t, "no configuration meets the constraints; the nearest is trial 0, acc 0.1, violates ms < 12")
}
