//go:build e2e && unix

package e2e_test

import (
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A client that follows a sweep or a trial continues after the coordinator restarts, and misses nothing that happened meanwhile.
func TestFollowersOutliveTheCoordinator(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "followed", 3, "")
	home := t.TempDir()
	c, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr, "--slots", "3")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(3)
	events := harness.Start(t, "watch", "followed", "--coordinator", addr, "--json")
	events.AwaitStdout(`"event":"sweep"`)
	onHome := harness.Start(t, "watch", "followed", "--home", home)
	output := harness.Start(t, "logs", "followed/0", "--coordinator", addr, "--follow")
	output.AwaitStdout(`step=1`)
	testutil.WaitUntil(t, "the other watcher", func() bool { return strings.Contains(onHome.Stderr(), "0/3") })
	c.Kill()
	for _, p := range []*harness.Process{events, onHome, output} {
		testutil.WaitUntil(t, "the followers to notice", func() bool { return strings.Contains(p.Stderr(), "waiting until it is back") })
	}
	g.ReleaseTrials()
	g.AwaitProcessesGone()
	harness.Start(t, "coordinator", "--home", home, "--listen", addr).AwaitStdout("coordinator ready")
	if o := events.Wait().Want(t, 0); strings.Count(o.Out, `"event":"trial"`) != 3 || strings.Count(o.Out, `"event":"end"`) != 1 {
		t.Errorf("want the ends of three trials and of the sweep, each once:\n%s", o.Out)
	}
	onHome.Wait().Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	if got, want := output.Wait().Want(t, 0).Out, harness.RunInProcess(t, "logs", "followed/0", "--home", home).Want(t, 0).Out; got != want {
		t.Errorf("the follower printed\n%s, want\n%s", got, want)
	}
}
