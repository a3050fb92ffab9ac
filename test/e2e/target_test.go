//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// TestNoTrialBeginsAfterTheTarget: the trial after the one that reaches the target does not begin, although its worker
// would take it ahead of time.
func TestNoTrialBeginsAfterTheTarget(t *testing.T) {
	t.Parallel()
	began := filepath.Join(t.TempDir(), "began")
	file := harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, target: 0.1}
parameters: {x: {min: 0, max: 99}}
env: {BEGAN: `+began+`}
command: [sh, -c, 'echo $SWATH_INDEX >> "$BEGAN"; test $SWATH_INDEX = 3 && echo loss=0.05 || echo loss=0.5']
`)
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0).WantStderr(t, "trial 3 reached loss 0.05, the target is 0.1")
	b, err := os.ReadFile(began)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(strings.Fields(string(b)), " "); got != "0 1 2 3" {
		t.Errorf("these trials began: %s", got)
	}
	harness.RunInProcess(t, "status", "s", "--home", home).Want(t, 0).WantStdout(t, "finished: trial 3 reached loss 0.05")
}
