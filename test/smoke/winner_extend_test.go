package smoke_test

import (
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// The extension of a fresh seed has the best result, and finishes before the other seeds, while the ranking still omits it.
func TestExtendingASettledWinnerKeepsItsBestModel(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file, home, out := filepath.Join(dir, "s.yaml"), filepath.Join(dir, "home"), filepath.Join(dir, "out")
	for path, text := range map[string]string{
		file: `name: s
program: train.sh
command: [sh, '${program}', '${args}']
method: grid
repeat: 2
settle: {within: 15, max_seeds: 4}
metric: {name: loss, goal: minimize}
parameters: {x: {values: [5, 12]}, epochs: {value: 4}}
`,
		filepath.Join(dir, "train.sh"): `for a; do case $a in --x=*) x=${a#*=};; --seed=*) s=${a#*=};; --epochs=*) e=${a#*=};; esac; done
case $s in 200003) noise=12;; 0) noise=32;; *) noise=23;; esac
printf %s "$x $s $e" >"$SWATH_CHECKPOINT_DIR/model"
echo "{\"step\": $e, \"metrics\": {\"loss\": $((100000 / e + 100 * x + noise))}}" >>"$SWATH_REPORT"
echo "{\"checkpoint\": \"model\", \"step\": $e}" >>"$SWATH_REPORT"
sleep 0.2
`,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0)
	harness.RunInProcess(t, "extend", "s", "--best", "1", "epochs=10", "--slots", "1", "--home", home, "--http", "off").Want(t, 0)
	harness.RunInProcess(t, "checkpoints", "get", "s/best", "--out", out, "--home", home).Want(t, 0)
	if model, err := os.ReadFile(filepath.Join(out, "model")); err != nil || string(model) != "5 200003 10" {
		t.Errorf("the best model is %q (%v), want that of x 5, seed 200003 and 10 epochs", model, err)
	}
}
