//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"swath/test/harness"
)

// The commands that a run shows at its end work as they are, when they are pasted.
func TestHintsCanBePasted(t *testing.T) {
	t.Parallel()
	home := t.TempDir() + "/a home"
	file := harness.FakeSweep(t, "pasted", "method: grid\nparameters: {loss: {values: [\"it's\", b]}, exit_code: {values: [0, 3]}, steps: {value: 2}}")
	o := harness.Swath(t, "run", file, "--home", home, "--slots", "2").Want(t, 1)
	pasted := 0
	for line := range strings.Lines(o.Err) {
		_, hint, is := strings.Cut(line, "  swath ")
		if !is {
			continue
		}
		pasted++
		cmd := exec.Command("sh", "-c", `exec "$0" `+hint, harness.Self(t))
		cmd.Env = append(os.Environ(), harness.AsProgram+"=1", "SWATH_HOME="+t.TempDir())
		if out, err := cmd.CombinedOutput(); err != nil || len(out) == 0 {
			t.Errorf("swath %s%v\n%s", hint, err, out)
		}
	}
	if pasted < 4 {
		t.Errorf("%d commands are shown, want those for failures, questions and curves:\n%s", pasted, o.Err)
	}
}
