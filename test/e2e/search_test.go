//go:build e2e && unix

package e2e_test

import (
	"bytes"
	"math"
	"os"
	"testing"

	"swath/test/harness"
)

// A search proposes trials from results, and early stopping ends those that lag: both through
// the whole program, with real processes.
func TestBayesWithEarlyStopping(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "valley", "method: bayes\nrun_cap: 25\nearly_terminate: {type: hyperband, min_iter: 3}\n"+
		"parameters: {x: {min: 0.0, max: 1.0}, y: {min: 0.0, max: 1.0}, step_ms: {value: 40}}")
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0).WantStdout(t, "25 trials: 25 finished")

	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "valley", "--home", home, "--format", "jsonl").Want(t, 0))
	if x, _ := rows[0].Params["x"].(float64); len(rows) != 25 || math.Abs(x-0.5) > 0.05 {
		t.Errorf("the best of %d trials has x = %v, want nearly 0.5", len(rows), rows[0].Params["x"])
	}
	stopped := harness.ParseRows(t, harness.RunInProcess(t, "results", "valley", "--home", home, "--format", "jsonl", "--where", `class == "stopped"`).Want(t, 0))
	if len(stopped) == 0 || len(stopped) > 20 {
		t.Fatalf("%d of 25 trials were stopped early", len(stopped))
	}
	// The sweep ends when a trial has reached the target.
	file = harness.WriteFakeSweep(t, "enough", "method: random\nrun_cap: 2000\nparameters: {x: {min: 0.0, max: 1.0}, step_ms: {value: 5}}")
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	b = bytes.Replace(b, []byte("name: loss"), []byte("name: loss, target: 0.01"), 1)
	if err := os.WriteFile(file, b, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0)
	harness.RunInProcess(t, "status", "enough", "--home", home).Want(t, 0).WantStdout(t, "finished: trial ", "the target is 0.01")

	harness.RunInProcess(t, "explain", stopped[0].Trial, "--home", home).Want(t, 0).
		WantStdout(t, "it was stopped early on worker ", "at its present pace it would end at ", "why these parameters: ")
}

func TestWarmStart(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	text := "method: bayes\nrun_cap: 15\nparameters: {x: {min: 0.0, max: 1.0}}\n"
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "first", text), "--home", home).Want(t, 0)
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "second", text+"warm_start: [nobody]"), "--home", home).Want(t, 2).WantStderr(t, "warm_start: ", "nobody")
	harness.RunInProcess(t, "run", harness.WriteFakeSweep(t, "third", text+"warm_start: first"), "--home", home).Want(t, 0)
	harness.RunInProcess(t, "explain", "third/0", "--home", home).Want(t, 0).WantStdout(t, "why these parameters: largest expected improvement")
}
