package smoke_test

import (
	"testing"

	"swath/test/harness"
)

// What differs is told, and trials of the two sweeps that share parameters are compared as pairs.
func TestCompare(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	for name, values := range map[string]string{"short": "lr: {values: [0.25, 0.5]}\n  steps: {value: 2}", "long": "lr: {values: [0.25, 0.5, 0.75]}\n  steps: {value: 4}"} {
		file := harness.WriteFakeSweep(t, name, "method: grid\nparameters:\n  "+values)
		harness.RunInProcess(t, "run", file, "--home", home, "--name", name, "--slots", "2").Want(t, 0)
	}
	harness.RunInProcess(t, "compare", "short", "long", "--home", home).Want(t, 0).
		WantStdout(t, "\nsteps ", "mean(best.loss)").WantStderr(t, "loss is the same in all 2 pairs of trials with the same lr")
	harness.RunInProcess(t, "compare", "long/0", "long/1", "--home", home).Want(t, 0).WantStdout(t, "lr ", "0.25", "0.5").WantStderr(t, "other properties are the same")
	harness.RunInProcess(t, "compare", "long/0", "long/1", "--home", home, "--json").Want(t, 0).
		WantStdout(t, `{"compared":["long/0","long/1"]`, `{"kind":"parameter","name":"lr","values":[0.25,0.5]}`)
	harness.RunInProcess(t, "compare", "long/0", "long/7", "--home", home).Want(t, 2).WantStderr(t, "long/0 to long/2")
	harness.RunInProcess(t, "results", "--sweeps", "long,short", "--group-by", "lr", "--pivot", "sweep", "--home", home).Want(t, 0).
		WantStdout(t, "sweep=long", "sweep=short")
}

func TestAddedTrialsChangeNoPair(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	do := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2]}, epochs: {value: 1}, seed: {value: 0}}\n"+
		"command: [sh, -c, 'echo loss=$((${x} + 10 * ${seed} + 100 * ${epochs}))']\n")
	do("run", file, "--name", "a")
	do("run", file, "--name", "b")
	do("extend", "a/0", "--seeds", "3")
	do("extend", "a/1", "epochs=2", "--fresh")
	do("compare", "a", "b").WantStderr(t, "loss is the same in all 2 pairs of trials with the same epochs, x")
}
