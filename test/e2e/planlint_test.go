//go:build e2e

package e2e_test

import (
	"os"
	"strings"
	"testing"

	"swath/test/harness"
)

// Plan compares a sweep file with its program, and says what to write. With --strict, what makes trials fail or alike is an error.
func TestPlanComparesFilesWithTheirProgram(t *testing.T) {
	for _, c := range []struct {
		file, want string
		strict     int // the exit code
	}{
		{"program: train.py\nparameters: {learning_rate: {values: [1, 2]}}", "s.yaml:2:14: warning: train.py has no option for learning_rate\nhint: write lr", 2},
		{"program: train.py\nparameters: {width: {values: [1.5, 2]}}", "s.yaml:2:14: warning: width of train.py takes integers, not 1.5\nhint: list integers", 2},
		{"command: [python, train.py]\nparameters: {lr: {values: [1, 2]}}", "the command passes lr to no program, so trials differ only by chance\nhint: add ${args} to the command", 2},
		{"command: [sh, -c, 'python train.py']\nparameters: {lr: {values: [1, 2]}}", "write $lr in the script", 2},
		{"command: [sh, -c, 'python train.py --lr $((lr * 2))']\nparameters: {lr: {values: [1, 2]}}", "", 0},
		{"command: [sh, -c, 'python asks.py']\nparameters: {lr: {values: [1, 2]}}", "", 0},
		{"program: needs.py\nparameters: {lr: {values: [1, 2]}}", "s.yaml:2:1: warning: needs.py does not run without data\nhint: add it to `parameters`", 2},
		{"program: train.py\nmetric: {name: accuracy}\nparameters: {lr: {values: [1, 2]}}", "maximize accuracy, inferred from its name", 0},
	} {
		t.Chdir(t.TempDir())
		for path, text := range map[string]string{"s.yaml": c.file + "\nmethod: grid\n", "train.py": "import argparse\nparser = argparse.ArgumentParser()\nparser.add_argument('--lr', type=float)\nparser.add_argument('--width', type=int)\n", "needs.py": "import argparse\nparser = argparse.ArgumentParser()\nparser.add_argument('--lr')\nparser.add_argument('--data', required=True)\n", "asks.py": "import swath\nprint(swath.params())\n"} {
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		o := harness.RunInProcess(t, "plan", "s.yaml", "--home", t.TempDir()).Want(t, 0).WantStderr(t, c.want)
		if c.want == "" && strings.Contains(o.Err, "warning") {
			t.Errorf("%s: %s", c.file, o.Err)
		}
		harness.RunInProcess(t, "plan", "s.yaml", "--home", t.TempDir(), "--strict").Want(t, c.strict)
	}
}
