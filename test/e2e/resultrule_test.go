//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"swath/test/harness"
)

// The rule that says which values count applies to printed and reported metrics, and an edit applies it to ended trials.
func TestWhichValuesCount(t *testing.T) {
	t.Parallel()
	const file = `name: s
method: grid
metric: {name: reported, goal: minimize}
metrics: [{name: reported, %[1]s}, {name: printed, goal: minimize, %[2]s}]
parameters: {x: {value: 1}}
command:
  - sh
  - -c
  - |
    for v in 8 1 4 7; do echo "printed=$v"; echo "{\"reported\": $v}" >> "$SWATH_REPORT"; done
`
	home := t.TempDir()
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	write := func(reported, printed string) string {
		return harness.WriteTempFile(t, "s.yaml", fmt.Sprintf(file, reported, printed))
	}
	check := func(after, want string) {
		t.Helper()
		if got := do("results", "s", "--format", "csv", "--columns", "best.reported,best.printed").Out; got != "best.reported,best.printed\n"+want+"\n" {
			t.Errorf("after %s, the results are\n%swant %s", after, got, want)
		}
	}
	do("run", write("mean: true", "last: 2"))
	check("the run", "5,5.5")
	do("discard", "s/0")
	do("discard", "s/0", "--undo")
	check("discard --undo", "5,5.5")
	do("reread", "s")
	check("reread", "5,5.5")
	do("edit", "s", write("last: 3", "last: 1"), "--yes")
	check("an edit", "4,7")
	do("edit", "s", write("last: true", "last: false"), "--yes")
	check("an edit to the default rule, by which two curves count at their last step", "7,7")
	single := strings.Replace(fmt.Sprintf(file, "last: false", "last: false"), "name: printed, goal: minimize", "name: printed", 1)
	do("edit", "s", harness.WriteTempFile(t, "s.yaml", single), "--yes")
	do("results", "s", "--format", "csv", "--columns", "best.reported").WantStdout(t, "best.reported\n1\n")
}
