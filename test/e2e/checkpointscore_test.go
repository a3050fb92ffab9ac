//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// The model is saved long before the values, and so it is of no known epoch.
func TestTheBestCheckpointIsRefusedIfItsScoreIsUnclear(t *testing.T) {
	t.Parallel()
	home, out := t.TempDir(), filepath.Join(t.TempDir(), "model")
	do := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	do("run", harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss, goal: minimize}
checkpoints: {keep_best: 1}
parameters: {x: {value: 1}}
command: [sh, -c, 'cd $SWATH_CHECKPOINT_DIR; echo $x >model; touch -t 202001010000 model; echo epoch=1 loss=2; echo epoch=2 loss=1']
`), "--http", "off").Want(t, 0)
	do("checkpoints", "s").Want(t, 0).WantStdout(t, "unclear")
	do("checkpoints", "get", "s/best", "--best", "--out", out).Want(t, 2).WantStderr(t, "it is unclear which value of loss belongs to which save", "save right after")
	do("checkpoints", "get", "s/best", "--out", out).Want(t, 0).WantStderr(t, "its score is unknown")
	if model, err := os.ReadFile(filepath.Join(out, "model")); string(model) != "1\n" {
		t.Errorf("the winner's model is %q, %v", model, err)
	}
}
