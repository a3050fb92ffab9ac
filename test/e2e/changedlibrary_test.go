//go:build e2e && unix

package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// An upgrade may change a sweep of the library. The command that started it still resumes it, and other flags start a new sweep.
func TestChangedLibrarySweepResumes(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "quickstart", 2, "")
	earlier := filepath.Join(g.Dir, "@quickstart") // it takes the place of the library's file while it exists
	if err := os.Rename(g.File, earlier); err != nil {
		t.Fatal(err)
	}
	run := func(flags ...string) *harness.Process {
		args := append([]string{"run", "@quickstart", "--home", home, "--slots", "1", "--grace", "1s"}, flags...)
		cmd := exec.Command(harness.TestBinary(t), args...)
		cmd.Dir = g.Dir
		return harness.StartCommand(t, cmd, args)
	}
	first := run("--set", "epochs=1")
	g.AwaitAttempts(1)
	first.Signal(os.Interrupt)
	first.Wait().Want(t, 130)
	if err := os.Remove(earlier); err != nil {
		t.Fatal(err)
	}

	other := run("--set", "epochs=1000")
	testutil.WaitUntil(t, "the new sweep to start", func() bool { return strings.Contains(other.Stderr(), "quickstart-2: 12 trials") })
	other.Signal(os.Interrupt)
	other.Wait().Want(t, 130)

	g.ReleaseTrials()
	run("--set", "epochs=1").Wait().Want(t, 0).WantStderr(t, "quickstart was interrupted; resuming it").WantStdout(t, "2 trials: 2 finished")
}
