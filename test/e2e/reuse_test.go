//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// A second run takes over what the first came to, and shows where from; a program that
// changed is run again.
func TestReuse(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	program := filepath.Join(dir, "train.sh")
	script := func(text string) {
		if err := os.WriteFile(program, []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	file := func(name, values string) string {
		path := filepath.Join(dir, name+".yaml")
		text := fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss, goal: minimize}\ncommand: [%q, \"${args}\"]\nreuse: true\nparameters: {x: {values: [%s]}}\n", name, program, values)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	script("echo loss=3 from $1")
	harness.RunInProcess(t, "run", file("first", "1, 2"), "--home", home).Want(t, 0)
	more := file("second", "1, 2, 3")
	harness.RunInProcess(t, "plan", more, "--home", home).Want(t, 0).WantStderr(t, "2 of the 3 trials would reuse an existing result")
	harness.RunInProcess(t, "run", more, "--home", home).Want(t, 0).WantStdout(t, "3 finished").WantStderr(t, "2 trials reused")
	harness.RunInProcess(t, "plan", more, "--home", home).Want(t, 0).WantStderr(t, "3 of the 3 trials would")
	if o := harness.RunInProcess(t, "plan", more, "--home", home, "--no-reuse").Want(t, 0); strings.Contains(o.Err, "would reuse") {
		t.Errorf("planned against the user's word:\n%s", o.Err)
	}
	o := harness.RunInProcess(t, "results", "second", "--home", home, "--format", "csv", "--sort", "index", "--columns", "index,loss,attempts,reused_from").Want(t, 0)
	if want := "index,loss,attempts,reused_from\n0,3,0,first/0#1\n1,3,0,first/1#1\n2,3,1,\n"; o.Out != want {
		t.Errorf("results:\n%swant:\n%s", o.Out, want)
	}
	harness.RunInProcess(t, "logs", "second/1", "--home", home).Want(t, 0).WantStdout(t, "from --x=2")
	harness.RunInProcess(t, "series", "second", "--home", home, "--metric", "loss", "--trial", "1").Want(t, 0).WantStdout(t, "3")
	harness.RunInProcess(t, "status", "second", "--home", home).Want(t, 0).WantStdout(t, "2 trials reused the result")
	harness.RunInProcess(t, "explain", "second/0", "--home", home).Want(t, 0).WantStdout(t, "first/0")

	o = harness.RunInProcess(t, "run", more, "--home", home, "--name", "third", "--no-reuse").Want(t, 0)
	if strings.Contains(o.Err, "reused") {
		t.Errorf("reused against the user's word:\n%s", o.Err)
	}
	script("echo loss=2 from $1")
	harness.RunInProcess(t, "plan", more, "--home", home).Want(t, 0).WantStderr(t, "0 of the 3 trials would")
	harness.RunInProcess(t, "run", more, "--home", home, "--name", "fourth").Want(t, 0)
	o = harness.RunInProcess(t, "results", "fourth", "--home", home, "--format", "csv", "--columns", "loss").Want(t, 0)
	if o.Out != "loss\n2\n2\n2\n" {
		t.Errorf("the program changed, and the results are\n%s", o.Out)
	}
	harness.RunInProcess(t, "run", more, "--home", home, "--reuse", "--no-reuse").Want(t, 2).WantStderr(t, "remove one of them")

	// Where the file forbids it, its line is named, before anything is begun.
	chain := harness.WriteFakeSweep(t, "chain", "method: grid\ncontinue: steps\nparameters: {steps: {values: [1, 2]}}")
	for _, command := range []string{"plan", "submit", "run"} {
		o := harness.RunInProcess(t, command, chain, "--home", home, "--reuse").Want(t, 2)
		if want := "chain.yaml:5:1: error: reuse and continue cannot be combined"; !strings.Contains(o.Err, want) || strings.HasPrefix(o.Err, "error:") {
			t.Errorf("%s says %q, want %q", command, o.Err, want)
		}
		if o.Out != "" {
			t.Errorf("%s goes on: %q", command, o.Out)
		}
	}
}
