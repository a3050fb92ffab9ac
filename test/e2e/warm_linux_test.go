//go:build e2e

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// With preloaded imports, the results are the same, and explain says how each trial was started.
func TestPreloadedImports(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("no python3 here")
	}
	dir, home := t.TempDir(), t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	write("train.py", `import json, sys
for step in 1, 2, 3: print("step=%d loss=%s" % (step, sys.argv[1][5:]))
`)
	file := "program: train.py\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [1, 2, 3]}}\n"
	harness.RunInProcess(t, "run", write("slow.yaml", file), "--home", home, "--slots", "3").Want(t, 0)
	harness.RunInProcess(t, "run", write("quick.yaml", file+"warm: true\n"), "--home", home, "--slots", "1").Want(t, 0)
	columns := []string{"--home", home, "--format", "csv", "--columns", "lr,loss", "--sort", "index"}
	slow, quick := harness.RunInProcess(t, append([]string{"results", "slow"}, columns...)...), harness.RunInProcess(t, append([]string{"results", "quick"}, columns...)...)
	if slow.Out != quick.Out {
		t.Errorf("without warm starts:\n%s\nwith them:\n%s", slow.Out, quick.Out)
	}
	for _, trial := range []string{"quick/0", "quick/2"} {
		harness.RunInProcess(t, "explain", trial, "--home", home).Want(t, 0).WantStdout(t, "preloading: forked from a process")
	}
}
