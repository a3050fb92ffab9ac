//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// optuna is a Python that has Optuna; .ci/run makes one. It is read before TestMain takes the settings away.
var optuna = os.Getenv("SWATH_OPTUNA")

// The example of a program for Optuna, with Optuna.
func TestOptunaExample(t *testing.T) {
	t.Parallel()
	if optuna == "" {
		t.Skip("no Python with Optuna: set SWATH_OPTUNA to one")
	}
	home := t.TempDir()
	args := []string{"run", "../../examples/optuna/sweep.yaml", "--home", home, "--slots", "2"}
	path := "PATH=" + filepath.Dir(optuna) + string(filepath.ListSeparator) + os.Getenv("PATH")
	harness.StartCommand(t, exec.Command("env", append([]string{path, harness.TestBinary(t)}, args...)...), args).Wait().Want(t, 0).WantStdout(t, "12 finished", "best trial:")
	o := harness.RunInProcess(t, "results", "optuna-valley", "--home", home, "--format", "csv", "--columns", "optimizer,momentum,loss").Want(t, 0)
	for line := range strings.Lines(strings.TrimSpace(strings.ReplaceAll(o.Out, "\r", ""))) {
		cells := strings.Split(strings.TrimSpace(line), ",")
		if len(cells) != 3 || cells[2] == "" || (cells[0] == "sgd") != (cells[1] == "") {
			t.Errorf("a trial is %q", line)
		}
	}
}
