//go:build e2e

package e2e_test

import (
	"math"
	"strconv"
	"strings"
	"testing"

	"swath/test/harness"
)

// Some programs choose the unit of each number. All trials are recorded in the unit of the first one, also by a later process, and when
// their output is read again.
func TestTrialsInOneUnit(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "units.yaml", "name: units\nmethod: grid\nmetric: {name: Time, goal: minimize}\n"+
		`command: [sh, -c, 'echo "Time: $took"']`+"\nparameters: {took: {values: [350 ms, 1.2 s, 90000 us]}}\n")
	home := t.TempDir()
	recorded := func(milliseconds ...float64) { // or in the unit of another trial, if that one was reported first
		t.Helper()
		o := harness.RunInProcess(t, "results", "units", "--home", home, "--format", "csv", "--columns", "Time", "--sort", "index").Want(t, 0)
		times := strings.Fields(o.Out)[1:]
		first, err := strconv.ParseFloat(times[0], 64)
		for i, want := range milliseconds {
			if got, _ := strconv.ParseFloat(times[i], 64); err != nil || len(times) != len(milliseconds) || math.Abs(got/first-want/milliseconds[0]) > 1e-9 {
				t.Errorf("the recorded times are %q, want the same as %v ms", times, milliseconds)
			}
		}
	}
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0).WantStdout(t, "best trial: 2 ")
	recorded(350, 1200, 90)
	harness.RunInProcess(t, "extend", "units/0", "took=2 s", "--home", home).Want(t, 0)
	recorded(350, 1200, 90, 2000)
	harness.RunInProcess(t, "reread", "units", "--home", home, "--metrics", "Time").Want(t, 0)
	recorded(350, 1200, 90, 2000)
}
