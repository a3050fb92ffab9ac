//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

const largeModelSweep = `name: s
method: grid
metric: {name: loss}
parameters: {lr: {value: 1}}
command:
  - /bin/sh
  - -c
  - |
    echo loss=$lr
    seq 2500000 > "$SWATH_CHECKPOINT_DIR/model"
    echo small > "$SWATH_CHECKPOINT_DIR/notes"
`

func TestLargeModelOfALocalRunIsLinked(t *testing.T) {
	home, restored, backup := t.TempDir(), filepath.Join(t.TempDir(), "home"), filepath.Join(t.TempDir(), "backup.tar")
	swath := func(home string, args ...string) { harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0) }
	swath(home, "run", harness.WriteTempFile(t, "s.yaml", largeModelSweep))
	segments := filepath.Join(home, "checkpoints", "*", "*.segment")
	if found, _ := filepath.Glob(segments); len(found) == 0 {
		t.Error("the model was copied")
	}
	swath(home, "backup", backup)
	swath(restored, "restore", backup)
	for _, home := range []string{home, restored} {
		out := filepath.Join(t.TempDir(), "out")
		swath(home, "checkpoints", "get", "s/best", "--out", out) // it verifies the digest
		if notes, err := os.ReadFile(filepath.Join(out, "notes")); string(notes) != "small\n" {
			t.Errorf("the file after the model has %q, %v", notes, err)
		}
	}
	swath(home, "rm", "s", "--yes")
	if left, _ := filepath.Glob(segments); len(left) > 0 {
		t.Errorf("the removed sweep has left %v", left)
	}
}
