package code

import (
	"os"
	"path/filepath"
	"testing"

	"swath/sweeps"
	"swath/sweeps/command"
)

func TestCommandsShareTheAnalysisOfEqualFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	analyze := func(argument string) *command.Program {
		return MacroValues(dir, &sweeps.Task{Command: []string{"python", "train.py", argument}}).Program
	}
	write("train.py", "import argparse\nimport options\np = argparse.ArgumentParser()\np.add_argument('--lr')\n")
	if first := analyze("--lr=1"); !first.HasOption("lr") || analyze("--lr=2") != first {
		t.Error("two commands of one script do not share its analysis")
	}
	write("options.py", "def add(p):\n    p.add_argument('--depth')\n")
	if !analyze("--lr=3").HasOption("depth") {
		t.Error("a new module of an unchanged script was not read")
	}
}
