//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"regexp"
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
	var pasted []string
	for _, m := range regexp.MustCompile("`swath ([^`]*)`").FindAllStringSubmatch(o.Err, -1) {
		verb, _, _ := strings.Cut(m[1], " ")
		pasted = append(pasted, verb)
		if verb == "ui" { // it would open a browser, and serve until it is stopped
			continue
		}
		cmd := exec.Command("sh", "-c", `exec "$0" `+m[1], harness.Self(t))
		cmd.Env = append(os.Environ(), harness.AsProgram+"=1", "SWATH_HOME="+t.TempDir())
		out, _ := cmd.CombinedOutput()                                                                      // the exit code is checked
		if want := map[string]int{"rerun": 1}[verb]; cmd.ProcessState.ExitCode() != want || len(out) == 0 { // the trials fail again
			t.Errorf("swath %s: %s\n%s", m[1], cmd.ProcessState, out)
		}
	}
	if got := strings.Join(pasted, " "); !strings.HasSuffix(got, "logs rerun ui") {
		t.Errorf("the suggested commands are %s:\n%s", got, o.Err)
	}
}
