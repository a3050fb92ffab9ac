//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

func TestAWorkerIsBlamedOnceItsFailedTrialFinishesElsewhere(t *testing.T) {
	t.Parallel()
	home, data := t.TempDir(), harness.WriteTempFile(t, "data", "loss=1\n")
	_, addr := harness.StartCoordinator(t, home)
	swath := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	link := filepath.Join(t.TempDir(), "data")
	file := harness.WriteTempFile(t, "s.yaml", "name: s\nmethod: grid\nmetric: {name: loss}\nparameters: {x: {values: [1, 2]}}\n"+
		"command: [sh, -c, 'cat "+link+"', sh, '${x}']\n")

	first := harness.StartWorker(t, addr, "--name", "first", "--slots", "1")
	swath("submit", file).Want(t, 0)
	swath("watch", "s").Want(t, 1).WantStdout(t, "trial 0 and 1 more: ")
	first.Stop()

	if err := os.Symlink(data, link); err != nil {
		t.Fatal(err)
	}
	harness.StartWorker(t, addr, "--name", "second", "--slots", "1")
	swath("rerun", "s/0")
	swath("watch", "s").Want(t, 1).WantStdout(t, "trial 1, on worker first: ")
	swath("status", "s").WantStdout(t, "trial 1, on worker first: ")
}
