//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// Sweeps are removed where no coordinator runs and where one does; one that has not ended,
// and one whose results others took over, are refused, and then nothing is removed.
func TestRm(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	first := harness.WriteFakeSweep(t, "first", "method: grid\nreuse: true\ncheckpoints: {keep_last: 1}\nparameters: {x: {values: [0.25, 0.5]}}")
	at := []string{"--home", home}
	for _, name := range []string{"first", "second", "third"} {
		harness.RunInProcess(t, "run", first, "--home", home, "--name", name).Want(t, 0)
	}
	harness.RunInProcess(t, append(at, "rm", "third")...).Want(t, 2).WantStderr(t, "--yes")
	harness.RunInProcess(t, append(at, "rm", "third", "nobody", "--yes")...).Want(t, 2).WantStderr(t, `no sweep "nobody"`)
	harness.RunInProcess(t, append(at, "rm", "first", "--yes")...).Want(t, 2).WantStderr(t, "the metrics and logs of results that second, third reused")
	harness.RunInProcess(t, append(at, "rm", "third", "first", "--yes")...).Want(t, 2).WantStderr(t, "that second reused") // third stays
	harness.RunInProcess(t, append(at, "rm", "third", "second", "--yes")...).Want(t, 0).WantStdout(t, "third is removed, with 2 trials", "second is removed")
	o := harness.RunInProcess(t, append(at, "rm", "first", "--yes", "--json")...).Want(t, 0)
	var gone struct {
		Name     string
		Finished int
	}
	if err := json.Unmarshal([]byte(o.Out), &gone); err != nil || gone.Name != "first" || gone.Finished != 2 {
		t.Errorf("%v: %q", err, o.Out)
	}
	harness.RunInProcess(t, append(at, "results", "first")...).Want(t, 2).WantStderr(t, `no sweep "first"`)
	for _, dir := range []string{"logs", "checkpoints"} {
		if left, _ := os.ReadDir(filepath.Join(home, dir)); len(left) != 0 {
			t.Errorf("left in %s: %v", dir, left)
		}
	}
	// Nothing is there to be reused any more.
	if o := harness.RunInProcess(t, "run", first, "--home", home).Want(t, 0); o.Err != "" {
		o.WantStdout(t, "first: 2 trials: 2 finished")
	}

	_, addr := harness.StartCoordinator(t, home)
	at = []string{"--coordinator", addr}
	harness.RunInProcess(t, append(at, "submit", first, "--name", "waits", "--no-reuse")...).Want(t, 0)
	harness.RunInProcess(t, append(at, "rm", "first", "waits", "--yes")...).Want(t, 2).WantStderr(t, "waits", "is still ", "cancel it first")
	harness.RunInProcess(t, append(at, "cancel", "waits")...).Want(t, 0)
	harness.RunInProcess(t, append(at, "rm", "first", "waits", "--yes")...).Want(t, 0).WantStdout(t, "first is removed", "waits is removed")
	if o := harness.RunInProcess(t, append(at, "ls", "--json")...).Want(t, 0); o.Out != "" {
		t.Errorf("left are\n%s", o.Out)
	}
}

// A sweep whose run was killed is cancelled where no coordinator runs, and can be removed then;
// what still runs of it is ended by the next run on the home. Other sweeps are left alone.
func TestCancelWhereNoCoordinatorRuns(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	kept, gone := harness.NewGatedSweep(t, "kept", 3, ""), harness.NewGatedSweep(t, "gone", 4, "")
	run := harness.Start(t, "run", kept.File, "--home", home, "--slots", "2", "--grace", "1s")
	kept.AwaitAttempts(2)
	run.Signal(os.Interrupt)
	run.Wait().Want(t, 130)
	run = harness.Start(t, "run", gone.File, "--home", home, "--slots", "2")
	gone.AwaitAttempts(2)
	run.Kill()
	harness.RunInProcess(t, "rm", "gon*", "--home", home, "--yes").Want(t, 2).WantStderr(t, "cancel it first")
	harness.RunInProcess(t, "cancel", "gone", "--home", home).Want(t, 0).WantStdout(t, "gone is cancelled", "0 being stopped")
	harness.RunInProcess(t, "status", "gone", "--home", home).Want(t, 0).WantStdout(t, "cancelled", "0 running")
	harness.RunInProcess(t, "status", "kept", "--home", home).Want(t, 0).WantStdout(t, "running", "0/3 ended")
	harness.RunInProcess(t, "cancel", "gone", "--home", home).Want(t, 0).WantStdout(t, "gone is cancelled") // which changes nothing
	harness.RunInProcess(t, "rm", "gone", "--home", home, "--yes").Want(t, 0).WantStdout(t, "gone is removed")

	kept.ReleaseTrials()
	harness.RunInProcess(t, "run", kept.File, "--home", home, "--slots", "2").Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	gone.AwaitProcessesGone()
}
