//go:build unix

package smoke_test

import (
	"testing"

	"swath/test/harness"
)

func TestPlanWarnsOfWhatRunRejects(t *testing.T) {
	t.Parallel()
	const grid = "parameters: {x: {values: [1, 2]}}\n"
	const echo = grid + "command: [echo, '${x}']\n"
	for _, c := range []struct {
		keys, problem string
		strictCode    int
	}{
		{grid + "program: trian.py", "no such file", 2},
		{grid + "command: [no-such-trainer, '${x}']", "not on the PATH", 2},
		{echo + "data: no-such-data", "no such file", 2},
		{echo + "resources: {cpus: 100000}", "a trial needs", 0},
		{"trainer: vit\nparameters: {dataset: {value: 'folder:nope'}}", "is missing", 0},
	} {
		file := harness.WriteTempFile(t, "a.yaml", "method: grid\n"+c.keys+"\n")
		harness.RunInProcess(t, "run", file, "--home", t.TempDir()).Want(t, 2).WantStderr(t, c.problem)
		harness.RunInProcess(t, "plan", file, "--home", t.TempDir()).Want(t, 0).WantStderr(t, "warning: ", c.problem)
		harness.RunInProcess(t, "plan", file, "--home", t.TempDir(), "--json", "--strict").Want(t, c.strictCode).WantStderr(t, c.problem)
	}
}

func TestAFinalModelIsPlannedAndSubmitted(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr)
	swath := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	file := harness.WriteTempFile(t, "a.yaml", "method: grid\nmetric: {name: loss}\ncommand: [echo, 'loss=${x}', '${args}']\nparameters: {x: {values: [2, 1]}, y: {values: [3, 4], when: x == 2}}\n")
	swath("submit", file).Want(t, 0)
	swath("watch", "a").Want(t, 0)
	swath("plan", file, "--from", "a/best", "--set", "epochs=9", "--json", "--strict").Want(t, 0).WantStdout(t, `"params":{"epochs":9,"x":1}`)
	swath("submit", file, "--from", "").Want(t, 2)
	swath("submit", file, "--from", "a/best", "--set", "epochs=9").Want(t, 0).WantStdout(t, "a-final")
	swath("watch", "a-final").Want(t, 0)
	swath("logs", "a-final/0").WantStdout(t, "loss=1 --epochs=9 --x=1")
}

func TestSetAcceptsTheOptionsSpelling(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "a.yaml", "method: grid\ncommand: [echo, '${args}']\nparameters: {max_steps: {value: 11}}\n")
	harness.RunInProcess(t, "plan", file, "--set", "max-steps=5", "--json").Want(t, 0).WantStdout(t, `"params":{"max_steps":5}`)
}

func TestRepeatWarnsIfTheOnlySeedIsPinned(t *testing.T) {
	t.Parallel()
	script := harness.WriteTempFile(t, "t.py", "import argparse\np = argparse.ArgumentParser()\np.add_argument('--random_seed', type=int)\np.parse_args()\n")
	file := harness.WriteTempFile(t, "a.yaml", "method: grid\nrepeat: 2\nparameters: {random_seed: {value: 7}}\nprogram: "+script+"\n")
	harness.RunInProcess(t, "plan", file).Want(t, 0).WantStderr(t, "all repetitions have the same seed")
}
