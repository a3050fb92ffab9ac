package cli

import (
	"os"
	"path/filepath"
	"testing"

	"swath/sweeps"
)

func TestASweepBelongsToTheDirectoryWhereItWasStarted(t *testing.T) {
	root := t.TempDir()
	sub := filepath.Join(root, "examples")
	if err := os.Mkdir(sub, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{root, sub} {
		if err := os.WriteFile(filepath.Join(dir, "sweep.yaml"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		typed, dir string
		want       bool
	}{{"examples/sweep.yaml", root, true}, {"examples/sweep.yaml", sub, true}, {"examples/sweep.yaml", t.TempDir(), false}, {"sweep.yaml", root, false}} {
		if got := belongsToDirectory(&sweeps.Sweep{File: c.typed, WorkDir: sub}, c.dir); got != c.want {
			t.Errorf("the sweep of %s belongs to %s: %t", c.typed, c.dir, got)
		}
	}
}
