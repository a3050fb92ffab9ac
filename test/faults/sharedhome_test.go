//go:build linux && system

package faults_test

import (
	"os/exec"
	"testing"

	"swath/test/harness"
)

// The release cannot open a migrated home, so a run of this build must not hand a sweep over to it.
// Compatibility: needed for protocol 2.
func TestAReleasedRunFinishesOnAMigratedHome(t *testing.T) {
	if *faultReleased == "" {
		t.Skip("needs -fault.released")
	}
	home := t.TempDir()
	startReleased := func(args ...string) *harness.Process {
		return harness.StartCommand(t, exec.Command(*faultReleased, args...), args)
	}
	a, b := harness.NewGatedSweep(t, "first", 2, ""), harness.NewGatedSweep(t, "second", 3, "")
	current := harness.Start(t, "run", a.File, "--home", home, "--slots", "3")
	a.AwaitAttempts(2)
	released := startReleased("run", b.File, "--home", home, "--slots", "3")
	b.AwaitAttempts(1)
	a.ReleaseTrials()
	current.AwaitStdout("(2 trials: 2 finished)")
	b.AwaitAttempts(3)
	b.ReleaseTrials()
	released.Wait().Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	current.Wait().Want(t, 0)

	startReleased("run", b.File, "--home", home).Wait().Want(t, 2).WantStderr(t, "is too old", "use a newer swath")
	if n := len(b.StartedAttempts()); n != 3 {
		t.Errorf("%d attempts began for 3 trials", n)
	}
}
