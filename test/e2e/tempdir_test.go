//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestEachTrialHasItsOwnTempDir(t *testing.T) {
	seen := filepath.Join(t.TempDir(), "seen")
	home, parent := t.TempDir(), filepath.Join(t.TempDir(), strings.Repeat("long", 20))
	if err := os.MkdirAll(filepath.Join(parent, "dataset"), 0o755); err != nil {
		t.Fatal(err)
	}
	file := harness.WriteTempFile(t, "s.yaml", `method: grid
metric: {name: loss}
parameters: {lr: {values: [1, 2]}}
command: [/bin/sh, -c, 'test -d "$TMPDIR/dataset" && mkdir "$TMPDIR/cache" && echo "$TMPDIR" >> `+seen+` && echo loss=$lr']
`)
	t.Setenv("TMPDIR", parent)
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0)
	b, _ := os.ReadFile(seen)
	dirs := slices.Compact(strings.Fields(string(b)))
	if len(dirs) != 2 {
		t.Fatalf("the trials had the temporary directories %q, want two", dirs)
	}
	for _, dir := range dirs {
		if _, err := os.Lstat(dir); len(dir) > 64 || err == nil {
			t.Errorf("%s is too long for a Unix socket, or was not removed", dir)
		}
	}
	if left, err := os.ReadDir(parent); len(left) != 1 || left[0].Name() != "dataset" || err != nil {
		t.Errorf("left in TMPDIR: %v, %v; want only the dataset", left, err)
	}
}

func TestSharedOutputPathIsReported(t *testing.T) {
	t.Parallel()
	scratch := t.TempDir()
	file := harness.WriteTempFile(t, "s.yaml", `method: grid
metric: {name: loss}
parameters: {lr: {values: [1, 2]}, output_dir: {value: /scratch/out}, store: {value: `+scratch+`}}
command: [/bin/sh, -c, 'sleep 0.1; echo $lr $output_dir > "$store/model.pt"; echo loss=$lr']
`)
	harness.RunInProcess(t, "plan", file).Want(t, 0).WantStderr(t, "same output path", "/scratch/out", `output_dir: {value: "${checkpoints}"}`)
	harness.RunInProcess(t, "run", file, "--home", t.TempDir(), "--slots", "1").Want(t, 0).WantStderr(t, "same output path", "model.pt", `store: {value: "${checkpoints}"}`)
}
