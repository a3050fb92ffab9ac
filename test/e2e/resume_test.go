//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// A bug ruins the weights, and the trial fails. After the fix, only --fresh gives the fixed script's result.
func TestRerunAfterAFix(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file, dir := shellSweep(t, "s", `step=100 epoch=0 weight=0
[ -e "$SWATH_CHECKPOINT_DIR/last" ] && read epoch weight < "$SWATH_CHECKPOINT_DIR/last"
while [ $epoch -lt 3 ]; do
  epoch=$((epoch + 1)) weight=$((weight + step))
  [ $weight -gt 250 ] && exit 1
  echo $epoch $weight > "$SWATH_CHECKPOINT_DIR/last"
  echo "{\"step\": $epoch, \"loss\": $weight, \"checkpoint\": \"last\"}" >> "$SWATH_REPORT"
done`, "parameters: {x: {values: [1, 2]}}")
	harness.RunInProcess(t, "run", file, "--home", home)
	script, err := os.ReadFile(filepath.Join(dir, "trial.sh"))
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "trial.sh"), []byte(strings.Replace(string(script), "step=100", "step=1", 1)), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "rerun", "s/0", "--home", home).
		WantStderr(t, "trial 0 resumes from checkpoint 2 of attempt 1", "warning: the code has changed", " --fresh`", "warning: trial 0 resumed from")
	harness.RunInProcess(t, "rerun", "s/1", "--fresh", "--home", home).Want(t, 0)
	harness.RunInProcess(t, "results", "s", "--home", home, "--format", "csv", "--columns", "index,loss.last", "--sort", "index").WantStdout(t, "0,201\n1,3\n")
}

func TestRunWarnsIfAScriptIgnoresItsCheckpoint(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file, _ := shellSweep(t, "s", `touch "$SWATH_CHECKPOINT_DIR/last"
for epoch in 1 2; do echo "{\"step\": $epoch, \"loss\": $SWATH_ATTEMPT, \"checkpoint\": \"last\"}" >> "$SWATH_REPORT"; done
[ $SWATH_ATTEMPT = 2 ]`, "retries: 1\nparameters: {x: {values: [1]}}")
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStderr(t, "warning: trial 0 did not resume from its checkpoint", "\nhint: pass the checkpoint")
	harness.RunInProcess(t, "results", "s", "--home", home, "--format", "csv", "--columns", "loss.min").WantStdout(t, "\n2\n")
}
