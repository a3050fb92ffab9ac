//go:build unix

package code

import (
	"testing"

	"swath/sweeps"
)

func TestPathsFromWindows(t *testing.T) {
	for word, want := range map[string]string{
		`src\train.py`:                   "src/train.py",
		`.\run.sh`:                       "./run.sh",
		`--config=my configs\größe.yaml`: "--config=my configs/größe.yaml",
		`--cfg=${settings:conf\a.yaml}`:  "--cfg=${settings:conf/a.yaml}",
		`--layers=block\d`:               `--layers=block\d`,
		`--match=train\.py`:              `--match=train\.py`,
		`--separator=\t`:                 `--separator=\t`,
	} {
		for dir, want := range map[string]string{`C:\project`: want, `\\server\share`: want, "/project": word} {
			task := &sweeps.Task{WorkDir: dir, Command: []string{"python", word}}
			if got := WithNativePaths(task).Command[1]; got != want || task.Command[1] != word {
				t.Errorf("%s from %s became %s, want %s; the original is now %s", word, dir, got, want, task.Command[1])
			}
		}
	}
}

func TestFunctionFromWindows(t *testing.T) {
	task := &sweeps.Task{WorkDir: `C:\project`, Program: `C:\home\functions\f\trial.py`, Command: []string{`C:\python.exe`, "${program}"}}
	if WithNativePaths(task).SavedFunctionDir() == "" {
		t.Error("the saved function is not recognized")
	}
}
