//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

const configuredScript = `import argparse, json, time
parser = argparse.ArgumentParser()
parser.add_argument("--config", default="base.json")
config = json.load(open(parser.parse_args().config))
for epoch in range(1, config["train"]["epochs"] + 1):
    print(f"epoch={epoch} loss={config['x'] * config['scale'] + 100 - epoch}")
    time.sleep(config["train"]["pause"])
`

const configuredSweep = `name: c
program: train.py
method: grid
max_concurrent_trials: 1
metric: {name: loss, goal: minimize}
parameters: {x: {values: [1, 2, 3, 4]}}
early_terminate: {type: asha, min_iter: 1, eta: 2}
`

// The script reads most of its settings from a file that the sweep file does not name.
func TestAScriptWithADefaultConfigFile(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("there is no python3")
	}
	home, file := t.TempDir(), harness.WriteTempFile(t, "c.yaml", configuredSweep)
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(filepath.Dir(file), name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("train.py", configuredScript)
	write("base.json", `{"x": 0, "scale": 1, "train": {"epochs": 3, "pause": 0}}`)
	do("run", file)

	// The worst configuration would be pruned after its first epoch.
	do("extend", "c/3", "train.epochs=8", "train.pause=0.1", "--fresh")
	do("results", "c", "--where", "index == 4", "--columns", "x,loss", "--format", "csv").WantStdout(t, "4,96\n")

	write("base.json", `{"x": 0, "scale": -1, "train": {"epochs": 3, "pause": 0}}`)
	do("run", file, "--reuse").WantStderr(t, "starting a new sweep, c-2", "another version of the program")
	do("best", "c-2").WantStdout(t, "loss 93", "x: 4")
	do("compare", "c", "c-2").WantStdout(t, `+{"x": 0, "scale": -1`)
}
