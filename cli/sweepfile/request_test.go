package sweepfile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

func TestOnlyAnAdminsRequestGetsValuesFromFiles(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"train.sh": "cat config.yaml\n", "config.yaml": "password: hunter2\nmanual_seed: 987654\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const file = "command: [sh, train.sh]\nsettings: config.yaml\nmethod: grid\nrepeat: 2\nbaseline: defaults\nmetric: {name: accuracy}\nparameters:\n  password: "
	for _, isAdmin := range []bool{false, true} {
		sub := &sweeps.Submission{Source: []byte(file + "{values: [a, b]}\n"), File: "a.yaml", WorkDir: dir}
		warnings, notes, err := PrepareRequest(sub, isAdmin, nil)
		if err != nil {
			t.Fatal(err)
		}
		visible := fmt.Sprint(string(sub.Source), sub.Code.SeedName, warnings, notes)
		for text, want := range map[string]bool{"hunter2": isAdmin, "987654": false, "unchecked": !isAdmin, "manual_seed": true, "maximize": true} {
			if got := strings.Contains(visible, text); got != want {
				t.Errorf("admin %t: the answer has %q: %t, want %t\n%s", isAdmin, text, got, want, visible)
			}
		}
		sub.Source = fmt.Appendf(nil, "%s{glob: %q}\n", file, filepath.Join(dir, "*"))
		if _, _, err := PrepareRequest(sub, isAdmin, nil); err == nil {
			t.Errorf("admin %t: a glob was accepted: %s", isAdmin, sub.Source)
		}
	}
}

func TestABaselineMayOmitAParameterBesideASeed(t *testing.T) {
	const file = "command: [echo, '${args}']\nmethod: grid\nbaseline: {n: 2}\nparameters: {n: {values: [1, 2]}, m: {values: [1, 2]}, seed: {values: [1, 2]}}\n"
	if _, _, err := PrepareRequest(&sweeps.Submission{Source: []byte(file), File: "a.yaml", WorkDir: t.TempDir()}, true, nil); err != nil {
		t.Fatal(err)
	}
}

func TestARequestIsComparedWithTheGPUsOfWorkers(t *testing.T) {
	t.Parallel()
	const file = "method: grid\nparameters: {n: {value: 1}}\ncommand: [env, deepspeed, --num_gpus, '1', t.py]\n"
	workers := func() ([]sweeps.WorkerStatus, error) {
		var w sweeps.WorkerStatus
		w.GPUs = slices.Grow(w.GPUs, 2)[:2]
		return []sweeps.WorkerStatus{w}, nil
	}
	warnings, _, err := PrepareRequest(&sweeps.Submission{Source: []byte(file), File: "a.yaml", WorkDir: t.TempDir()}, false, workers)
	if err != nil || !strings.Contains(warnings.Error(), "--num_gpus 1") {
		t.Errorf("the warnings are %v (%v), want one about --num_gpus", warnings, err)
	}
}
