//go:build e2e

package e2e_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// aProgram is a program whose options a sweep can vary.
const aProgram = `import argparse
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float, default=0.1)
parser.add_argument("--width", type=int, default=8)
args = parser.parse_args()
print(f"epoch=1 loss={args.lr} val_acc={args.lr * args.width}")
`

// answering returns a terminal at which the user has typed an answer.
func answering(t *testing.T, answer string) *os.File {
	t.Helper()
	keyboard, terminal := openTerminal(t)
	if _, err := fmt.Fprintln(keyboard, answer); err != nil {
		t.Fatal(err)
	}
	return terminal
}

// openTerminal returns both ends of a pseudoterminal, and discards its output.
func openTerminal(t *testing.T) (keyboard, terminal *os.File) {
	t.Helper()
	keyboard, terminal = harness.OpenTerminal(t)
	go func() { _, _ = io.Copy(io.Discard, keyboard) }() // until the cleanup closes it
	return keyboard, terminal
}

// swath run PROGRAM proposes a sweep file. Only somebody at a terminal can let swath write it, and no file is overwritten.
func TestRunOfAProgram(t *testing.T) {
	dir, home := t.TempDir(), t.TempDir()
	t.Chdir(dir)
	for name, text := range map[string]string{"train.py": aProgram, "train.yaml": "mine"} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	harness.RunInProcess(t, "run", "train.py", "--home", home).Want(t, 2).WantStdout(t, "lr: {values: [0.01, 0.1, 1.0]}").
		WantStderr(t, "train.py is a program", "swath run train-2.yaml")
	harness.RunInProcessWithStdin(t, answering(t, "n"), "run", "train.py", "--home", home).Want(t, 2).WantStderr(t, "nothing was written")
	if files, _ := filepath.Glob("*.yaml"); len(files) != 1 {
		t.Fatalf("files were written: %v", files)
	}
	harness.RunInProcessWithStdin(t, answering(t, "y"), "run", "train.py", "--home", home, "--set", "width=4", "--http", "off").Want(t, 0).
		WantStdout(t, "best trial: 2 ").WantStderr(t, "the objective is to maximize val_acc; to use another one, pass --maximize or --minimize, or change `metric` in train-2.yaml")
	written, err := os.ReadFile("train-2.yaml")
	if err != nil || !strings.Contains(string(written), "\nmetric: {name: val_acc, goal: maximize}\n") || !strings.Contains(string(written), "width: {value: 4}") ||
		!strings.Contains(string(written), "\nbaseline: defaults") {
		t.Errorf("%v, the file is\n%s", err, written)
	}
	if mine, _ := os.ReadFile("train.yaml"); string(mine) != "mine" {
		t.Errorf("train.yaml was overwritten: %s", mine)
	}
	harness.RunInProcess(t, "run", "train-2.yaml", "--home", home, "--http", "off").Want(t, 0).WantStderr(t, "has all trials of this sweep file")
	const command = "method: grid\nmetric:\nmetrics: all\ncommand: [python3, train.py, '--lr=${lr}']\nparameters: {lr: {values: [0.1, 0.2]}}\n"
	if err := os.WriteFile("own.yaml", []byte(command), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", "own.yaml", "--home", home, "--http", "off").Want(t, 0).WantStderr(t, "the objective is to maximize val_acc")
}

// A result may stand on a line without words. Once it is called loss, swath asks whether that number is meant, and trains nothing again.
func TestRunOfAProgramWhoseResultHasNoName(t *testing.T) {
	dir, home := t.TempDir(), t.TempDir()
	t.Chdir(dir)
	program := strings.Replace(aProgram, `print(f"epoch=1 loss={args.lr} val_acc={args.lr * args.width}")`, `print(f"[0m 2s (500 25%) {args.lr * args.width:.4f}]")`, 1)
	if err := os.WriteFile("train.py", []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcessWithStdin(t, answering(t, "y"), "run", "train.py", "--home", home, "--set", "width=4", "--http", "off").Want(t, 0).
		WantStderr(t, "train.py prints no named metric", "in train.yaml, set `metric: {name: NAME, goal: minimize}`")
	proposed, err := os.ReadFile("train.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(proposed), "\nmetric:")
	_, rest, _ = strings.Cut(rest, "\n")
	if err := os.WriteFile("train.yaml", []byte("program: train.py\nmethod: grid\nmetric: {name: loss, goal: minimize}\n"+rest), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", "train.yaml", "--home", home, "--http", "off").Want(t, 1).
		WantStdout(t, "best trial 1   0.04", "metrics: [{name: loss, read: '[# # (# #) {}]'}]")
}

// All trials may have ended before swath chooses the objective. It still sees that another printed number may be meant.
func TestAnObjectiveThatIsChosenLate(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"train.sh": "echo \"Epoch 1 accuracy: 0.$((10 - $1))\"\ntouch began$1\nwhile [ ! -e began1 ] || [ ! -e began2 ]; do sleep 0.01; done\necho \"Result: accuracy: 0.$((5 + $1)) f1: 0.3\"\n",
		"own.yaml": "method: grid\nmetric:\ncommand: [sh, train.sh, '${x}']\nparameters: {x: {values: [1, 2]}}\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	harness.RunInProcess(t, "run", "own.yaml", "--home", t.TempDir(), "--slots", "2", "--http", "off").Want(t, 0).
		WantStdout(t, "best trial: 0").WantStderr(t, "trial 1 would win by final_accuracy", "the objective is to maximize accuracy")
}

// A program may have constants in place of options, modules where Python does not look, and a GPU in mind that this machine lacks. It may need
// a value that nobody can guess. It still trains in the first sweep.
func TestRunOfAProgramThatNeedsHelp(t *testing.T) {
	dir, home := t.TempDir(), t.TempDir()
	t.Chdir(dir)
	if err := os.Mkdir("scripts", 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"own.py": "def measure(lr): return (lr - 0.2) ** 2\n",
		"scripts/train.py": "import argparse\nimport own\nparser = argparse.ArgumentParser()\nparser.add_argument('data')\nparser.add_argument('--save', default='model.pt')\nargs = parser.parse_args()\n" +
			"lr = 0.1\ndevice = 'cuda'\nassert device == 'cpu', 'no CUDA here'\nassert args.data == 'faces'\nwith open(args.save, 'x') as f: pass\nprint(f'val_loss={own.measure(lr)}')\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	harness.RunInProcessWithStdin(t, answering(t, "faces\ny"), "run", "scripts/train.py", "--home", home, "--gpus", "none", "--http", "off").Want(t, 0).
		WantStdout(t, "baseline: defaults", "best trial: 0 ").
		WantStderr(t, "scripts/train.py needs a value for data:", "+lr = args.lr", "change scripts/train.py, write the sweep to train.yaml, and start it?")
	changed, err := os.ReadFile("scripts/train.py")
	if err != nil || !strings.Contains(string(changed), `parser.add_argument("--device", type=str, default='cuda')`) {
		t.Errorf("%v, the program is\n%s", err, changed)
	}
	if kept, err := os.ReadFile("scripts/train.py.orig"); err != nil || !strings.Contains(string(kept), "\nlr = 0.1\n") {
		t.Errorf("%v, the copy is\n%s", err, kept)
	}
	if st, err := os.Stat("scripts/train.py"); err != nil || st.Mode().Perm() != 0o755 {
		t.Errorf("%v, the program's mode is %s", err, st.Mode())
	}
}

// A program may read its settings from a file with a fixed name, and print its result without a name.
func TestRunOfAProgramWithAConfigFile(t *testing.T) {
	dir, home := t.TempDir(), t.TempDir()
	t.Chdir(dir)
	for name, text := range map[string]string{
		"train.py":    "import json\nwith open('config.json') as f:\n    config = json.load(f)\nfor epoch in range(2):\n    loss = (config['lr'] - 0.5) ** 2 + epoch\n    print(epoch, loss)\n",
		"config.json": `{"lr": 0.5, "device": "cuda"}`,
	} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	harness.RunInProcessWithStdin(t, answering(t, "y"), "run", "train.py", "--home", home, "--gpus", "none", "--http", "off").Want(t, 0).
		WantStdout(t, "metric: {name: loss, goal: minimize}", "best trial: 0 ", "loss 0 at", "0.00000   0.5\n", "settings: config.json")
	if config, err := os.ReadFile("config.json"); err != nil || string(config) != `{"lr": 0.5, "device": "cuda"}` {
		t.Errorf("%v, the program's own file is %s", err, config)
	}
}

func TestOneTrialOfAScript(t *testing.T) {
	t.Chdir(t.TempDir())
	writeHere(t, "c.json", `{"lr": 0.1, "batch_size": 8, "db": "secret"}`)
	writeHere(t, "train.py", "import json\nc = json.load(open('c.json'))\nfor e in 1, 2: print(f'epoch {e} val_loss', c['lr'] / e)\nprint('Test: accuracy 0.9')\n")
	o := harness.RunInProcessWithStdin(t, answering(t, "y"), "run", "train.py", "--home", t.TempDir(), "--set", "lr=0.7", "--http", "off").Want(t, 0)
	if o.WantStdout(t, "1 trial: 1 finished", "best trial: 0 (val_loss 0.35", "test:       test_accuracy 0.9"); strings.Contains(o.Out, "secret") {
		t.Errorf("the proposal has a string of the config:\n%s", o.Out)
	}
}
