package sweepfile

import (
	"os"
	"path/filepath"
	"testing"

	"swath/sweeps/spec"
)

func TestAnAssignmentReplacesTheParameterWithItsDestination(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"t.py": "print(1)", "c.json": `{"train": {"lr": 1, "epochs": 2, "random_seed": 0}, "data": {"full": false}}`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s, err := spec.Parse([]byte("program: t.py\nsettings: c.json\nmethod: grid\nparameters: {lr: {value: 1}, train.epochs: {value: 1}, seed: {value: 1}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s.SeedName = "train.random_seed"
	f := &File{Spec: s, WorkDir: dir}
	for given, want := range map[string]string{"train.lr": "lr", "epochs": "train.epochs", "train.random_seed": "seed", "data.lr": "data.lr", "full": "full"} {
		if got := f.CanonicalAssignment(given + "=5"); got != want+"=5" {
			t.Errorf("%s=5 becomes %s, want %s=5", given, got, want)
		}
	}
}
