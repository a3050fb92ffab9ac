package sweepfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
	"swath/sweeps/spec"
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

func TestEditedKeysComparesWrittenValues(t *testing.T) {
	const (
		grid   = "program: train.py\nmethod: grid\n"
		five   = "parameters: {lr: {values: [1, 2]}, epochs: {value: 5}}\n"
		one    = "parameters: {lr: {values: [1, 2]}, epochs: {value: 1}}\n"
		moreLR = "parameters: {lr: {values: [1, 2, 3]}, epochs: {value: 5}}\n"
		open   = grid + "metric:\n"
		loss   = grid + "metric: {name: loss, goal: minimize}\nmetrics: all\n"
		acc    = grid + "metric: {name: acc, goal: maximize}\nmetrics: all\n"
		line   = "method: grid\n" + five + "command: "
	)
	for _, c := range []struct {
		name, written, onDisk, want string
		versions                    []string // of the sweep; the last one is current
	}{
		{"same text after --set", grid + five, grid + five, "", []string{grid + one}},
		{"formatted after --set", grid + five, "# note\n" + grid + "parameters:\n  epochs:\n    value: 5\n  lr:\n    values: [1,2]\n", "", []string{grid + one}},
		{"edit beside --set", grid + five, grid + moreLR, "parameters.lr.values", []string{grid + one}},
		{"edit that equals --set", grid + five, grid + one, "", []string{grid + one}},
		{"removed key", grid + five + "run_cap: 1\n", grid + five, "run_cap", []string{grid + five + "run_cap: 1\n"}},
		{"reverted edit", grid + moreLR, grid + five, "parameters.lr.values", []string{grid + five, grid + moreLR}},
		{"chosen objective", open + five, loss + five, "", []string{open + one, loss + one}},
		{"objective changed elsewhere", open + five, loss + five, "", []string{open + one, loss + one, acc + one}},
		{"edit before the choice", open + five, loss + moreLR, "parameters.lr.values", []string{open + five, loss + five}},
		{"edited objective", open + five, acc + five, "metric.name metric.goal", []string{open + five, loss + five}},
		{"variable in the line", line + "A=1 python train.py", line + "A=2 python train.py", "env.A", []string{line + "[python, train.py, '${args}']\nenv: {A: '1'}"}},
	} {
		for _, created := range []time.Time{{}, time.Now().Add(time.Hour)} {
			sw := &sweeps.Sweep{Source: []byte(c.versions[0]), File: filepath.Join(t.TempDir(), "sweep.yaml"), Written: spec.DigestKeys([]byte(c.written)), Created: created}
			for _, source := range c.versions[1:] {
				sw.AddFileVersion([]byte(source), sw.File, created)
			}
			if err := os.WriteFile(sw.File, []byte(c.onDisk), 0o644); err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(editedKeys(sw, sw.File), " "); got != c.want {
				t.Errorf("%s: got %q, want %q", c.name, got, c.want)
			}
		}
	}
}
