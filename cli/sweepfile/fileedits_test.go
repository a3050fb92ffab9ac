package sweepfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestEditedKeys(t *testing.T) {
	const file = "program: train.py\nmethod: grid\nparameters: {x: {value: 1}}\n"
	const grid = "method: grid\nparameters: {x: {value: 1}}\n"
	const capped = file + "run_cap: 1\n"
	for _, c := range []struct {
		name, onDisk, want string
		sweep              sweeps.Sweep
	}{
		{"new key", file + "data: ./data\n", "data", sweeps.Sweep{Source: []byte(file)}},
		{"command line", "command: python train.py\n" + grid, "", sweeps.Sweep{Source: []byte("command: [python, train.py, '${args}']\n" + grid)}},
		{"comment", file + "# note\n", "", sweeps.Sweep{Source: []byte(file)}},
		{"flag", file, "", sweeps.Sweep{Source: []byte(capped), Created: time.Now().Add(time.Hour)}},
		{"extended", file, "", sweeps.Sweep{Source: []byte(capped), Versions: []sweeps.Version{{Source: []byte(file)}}}},
	} {
		c.sweep.WorkDir, c.sweep.File = t.TempDir(), "sweep.yaml"
		if err := os.WriteFile(filepath.Join(c.sweep.WorkDir, c.sweep.File), []byte(c.onDisk), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(editedKeys(&c.sweep, PathOf(&c.sweep)), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
