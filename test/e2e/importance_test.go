//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/test/harness"
)

func TestImportanceOfEachObjective(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	do("run", harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metrics: [{name: acc, goal: maximize}, {name: ms, goal: minimize}]
command: [echo, 'acc=0.${x} ms=${y}']
parameters: {x: {values: [1, 2, 3]}, y: {values: [1, 2, 3]}}
`)).Want(t, 0)
	for first, o := range map[string]harness.Outcome{
		"x,": do("importance", "s", "--format", "csv").Want(t, 0).WantStderr(t, "variance of acc", "pass --metric ms"),
		"y,": do("importance", "s", "--format", "csv", "--metric", "ms").Want(t, 0).WantStderr(t, "variance of ms"),
	} {
		if _, rows, _ := strings.Cut(o.Out, "\n"); !strings.HasPrefix(rows, first) {
			t.Errorf("the first row does not start with %q:\n%s", first, o.Transcript())
		}
	}
	do("importance", "s", "--metric", "accc").Want(t, 2).WantStderr(t, `has no metric "accc"; did you mean "acc"?`)
}
