//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"swath/test/harness"
)

// Programs get their parameters in the way that they take them, and print what they got.
func TestProgramsGetTheirParameters(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, needs, program, source string
		parameters, want, command    string
	}{
		{"a file of settings", "python3", "train.py", `import argparse, json
parser = argparse.ArgumentParser()
parser.add_argument("--config", default="small.json")
args = parser.parse_args()
settings = json.load(open(args.config))
print("loss =", settings["optimizer"]["lr"] * settings["width"])
`, "{lr: {values: [0.5]}}", "loss 2 ", "train.py --config=ARTIFACTS/small.json"},
		{"a folder with a file of settings", "python3", "train.py", `import argparse, json
parser = argparse.ArgumentParser()
parser.add_argument("--model_dir")
args = parser.parse_args()
print("loss =", json.load(open(args.model_dir + "/params.json"))["lr"])
`, "{model_dir: {value: base}, lr: {values: [0.5]}}", "loss 0.5 ", "train.py --model_dir=ARTIFACTS"},
		{"settings in lines", "python3", "train.py", `import argparse
parser = argparse.ArgumentParser()
parser.add_argument("--config")
print("loss =", dict(line.split("=") for line in open(parser.parse_args().config))["lr"])
`, "{config: {value: small.config}, lr: {values: [0.5]}}", "loss 0.5 ", "train.py --config=ARTIFACTS/small.config"},
		{"a subcommand", "python3", "train.py", `import argparse
parser = argparse.ArgumentParser()
commands = parser.add_subparsers(dest="command", required=True)
fit = commands.add_parser("fit")
fit.add_argument("--lr", type=float)
print("loss =", parser.parse_args().lr)
`, "{lr: {values: [0.5]}}", "loss 0.5 ", "train.py fit --lr=0.5"},
		{"a folder of the trial", "python3", "train.py", `import sys
print("loss =", int("artifacts" in sys.argv[1] and "$" not in sys.argv[1]))
`, `{out: {value: "${artifacts}/model"}}`, "loss 1 ", "--out=ARTIFACTS/model"},
		{"a Makefile", "make", "Makefile", "LR = 1\nall:\n\t@echo loss = $(LR)\n", "{lr: {values: [0.5]}}", "loss 0.5 ", "make -f Makefile LR=0.5"},
	} {
		if _, err := exec.LookPath(c.needs); err != nil {
			continue
		}
		file := harness.WriteTempFile(t, "sweep.yaml", "name: s\nprogram: "+c.program+"\nmethod: grid\nmetric: {name: loss}\nparameters: "+c.parameters+"\n")
		for name, text := range map[string]string{c.program: c.source, "small.json": `{"optimizer": {"lr": 1}, "width": 4}`, "base/params.json": `{"lr": 1}`, "small.config": "lr=1\nwidth=3"} {
			if err := os.MkdirAll(filepath.Join(filepath.Dir(file), filepath.Dir(name)), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(filepath.Dir(file), name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		t.Run(c.name, func(t *testing.T) {
			home := t.TempDir()
			harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStdout(t, "best trial: 0 ", c.want)
			o := harness.RunInProcess(t, "explain", "s/0", "--home", home).Want(t, 0)
			o.Out = regexp.MustCompile(`/tmp/\w+-0/artifacts`).ReplaceAllString(o.Out, "ARTIFACTS")
			o.WantStdout(t, c.command)
		})
	}
}

// A command that names a file of settings can give each trial a copy of it. If the program refuses the parameters as options, the advice
// says so.
func TestCopiesOfConfigFiles(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("there is no Python")
	}
	const program = `import argparse, json
parser = argparse.ArgumentParser(parents=[])  # may have more options, so swath does not edit the file unasked
parser.add_argument("file")
print("loss =", json.load(open(parser.parse_args().file))["optimizer"]["lr"])
`
	sweep := func(command string) string {
		file := harness.WriteTempFile(t, "sweep.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\ncommand: "+command+"\nparameters: {optimizer.lr: {values: [0.5, 0.25]}}\n")
		for name, text := range map[string]string{"train.py": program, "small.json": `{"optimizer": {"lr": 1}, "width": 4}`} {
			if err := os.WriteFile(filepath.Join(filepath.Dir(file), name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		return file
	}
	const right = `[python3, train.py, "${settings:small.json}"]`
	harness.RunInProcess(t, "run", sweep(`[python3, train.py, small.json, "${args}"]`), "--home", t.TempDir()).Want(t, 1).
		WantStderr(t, "To give each trial its own copy, add to the sweep file: command: "+right)
	home := t.TempDir()
	harness.RunInProcess(t, "run", sweep(right), "--home", home).Want(t, 0).WantStdout(t, "best trial: 1 ", "loss 0.25 ")
	harness.RunInProcess(t, "explain", "s/1", "--home", home).Want(t, 0).WantStdout(t, "python3 train.py /tmp/", "-1/artifacts/small.json", "--code DIR")
	harness.RunInProcess(t, "run", sweep(`[python3, train.py, "${settings:nosuch.json}"]`), "--home", t.TempDir()).Want(t, 1).WantStdout(t, "nosuch.json: no such file")
}
