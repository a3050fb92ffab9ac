//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// hinted returns the arguments of the first command line in a text that begins with these words, as a
// shell would read it.
func hinted(t *testing.T, text, command string) []string {
	t.Helper()
	m := regexp.MustCompile("swath (" + command + "[^`\n]*)").FindStringSubmatch(text)
	if m == nil {
		t.Fatalf("no hint %q in\n%s", command, text)
	}
	return strings.Fields(m[1])
}

// With two runs on one home, the first runs both sweeps. It exits when its own ends, and the second takes over the running trials.
func TestTwoRunsOnOneHome(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	a, b := harness.NewGatedSweep(t, "first", 2, ""), harness.NewGatedSweep(t, "second", 3, "")
	first := harness.Start(t, "run", a.File, "--home", home, "--slots", "3")
	a.AwaitAttempts(2)
	second := harness.Start(t, "run", b.File, "--home", home, "--slots", "3")
	b.AwaitAttempts(1)
	a.ReleaseTrials()
	first.Wait().Want(t, 0).WantStdout(t, "2 trials: 2 finished").WantStderr(t, "second continues in the process that submitted it")
	b.AwaitAttempts(3)
	b.ReleaseTrials()
	second.Wait().Want(t, 0).WantStdout(t, "3 trials: 3 finished").WantStderr(t, "another swath process uses this home", "has ended; continuing in this one")
	if n := len(a.StartedAttempts()) + len(b.StartedAttempts()); n != 5 {
		t.Errorf("%d attempts began for 5 trials", n)
	}
}

// If the run that works on three sweeps is interrupted, one of the other two runs takes over both sweeps that are left.
func TestTwoRunsContinueTogether(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	a, b, c := harness.NewGatedSweep(t, "first", 1, ""), harness.NewGatedSweep(t, "second", 1, ""), harness.NewGatedSweep(t, "third", 1, "")
	first := harness.Start(t, "run", a.File, "--home", home, "--slots", "3", "--grace", "1s")
	a.AwaitAttempts(1)
	others := []*harness.Process{harness.Start(t, "run", b.File, "--home", home, "--slots", "3"), harness.Start(t, "run", c.File, "--home", home, "--slots", "3")}
	b.AwaitAttempts(1)
	c.AwaitAttempts(1)
	first.Signal(os.Interrupt)
	first.Wait().Want(t, 130)
	b.AwaitAttempts(2)
	c.AwaitAttempts(2)
	b.ReleaseTrials()
	c.ReleaseTrials()
	for _, run := range others {
		run.Wait().Want(t, 0).WantStdout(t, "1 trial: 1 finished")
	}
}

// The second run takes over if the first is interrupted. Work that no run is waiting for is reported, with the command that resumes it.
func TestInterruptedRunLeavesNothingUnsaid(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	a, b, c := harness.NewGatedSweep(t, "first", 2, ""), harness.NewGatedSweep(t, "second", 2, ""), harness.NewGatedSweep(t, "third", 2, "")
	first := harness.Start(t, "run", a.File, "--home", home, "--slots", "4", "--grace", "1s")
	a.AwaitAttempts(2)
	second := harness.Start(t, "run", b.File, "--home", home, "--slots", "2", "--grace", "1s")
	b.AwaitAttempts(2)
	harness.RunInProcess(t, "submit", c.File, "--home", home).Want(t, 0)
	first.Signal(os.Interrupt)
	said := first.Wait().Want(t, 130).WantStderr(t, "repeat the command to resume first", "third has not ended (0/2 trials ended)")
	b.AwaitAttempts(4)
	b.ReleaseTrials()
	second.Wait().Want(t, 0).WantStdout(t, "2 trials: 2 finished").WantStderr(t, "has ended; continuing in this one")
	c.ReleaseTrials()
	harness.RunInProcess(t, hinted(t, said.Err, "resume third")...).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
	for _, command := range []string{"ls", "status"} {
		if o := harness.RunInProcess(t, command, "first", "--home", home).Want(t, 0); !strings.Contains(o.Out, "interrupted") || strings.Contains(o.Out, "  running") {
			t.Errorf("swath %s says\n%s", command, o.Out)
		}
	}
	a.ReleaseTrials()
	harness.RunInProcess(t, "run", a.File, "--home", home).Want(t, 0).WantStdout(t, "2 trials: 2 finished").WantStderr(t, "resuming it")
}

// Where no coordinator runs on the home, what has to run runs there.
func TestCommandsWorkWithoutACoordinator(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "alone", 4, "")
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1", "--grace", "1s")
	g.AwaitAttempts(1)
	run.Signal(os.Interrupt)
	run.Wait().Want(t, 130)
	harness.RunInProcess(t, "pause", "alone", "--home", home).Want(t, 0).WantStdout(t, "alone is paused")
	harness.RunInProcess(t, "cancel", "alone", "--home", home).Want(t, 0).WantStdout(t, "alone is cancelled")
	g.ReleaseTrials()
	one := harness.RunInProcess(t, "rerun", "alone/0", "--home", home).Want(t, 0).WantStdout(t, "1 trial of alone will run again", ": 1 finished")
	harness.RunInProcess(t, hinted(t, one.Err, "resume alone")...).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	before := len(g.StartedAttempts())
	harness.RunInProcess(t, "rerun", "alone/2", "--home", home).Want(t, 0).WantStdout(t, "1 trial of alone will run again", "4 trials: 4 finished")
	if n := len(g.StartedAttempts()) - before; n != 1 {
		t.Errorf("a finished trial was to run again, and %d did", n)
	}
	harness.RunInProcess(t, "rerun", "alone", "--failed", "--home", home).Want(t, 0).WantStdout(t, "0 trials of alone will run again")
}

// A cancelled sweep that is rerun has all its trials, if those that had not begun match as well.
func TestRerunAfterCancel(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "taken", 5, "")
	_, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr, "--slots", "1")
	harness.RunInProcess(t, "submit", g.File, "--home", home).Want(t, 0)
	g.AwaitAttempts(1)
	testutil.WaitUntil(t, "the cancel to be done", func() bool {
		return strings.Contains(harness.RunInProcess(t, "cancel", "taken", "--home", home).Want(t, 0).Out, "taken is cancelled")
	})
	g.AwaitProcessesGone()
	g.ReleaseTrials()
	harness.RunInProcess(t, "rerun", "taken", "--where", "x == 0", "--home", home).Want(t, 0).WantStdout(t, "1 trial of taken will run again").
		WantStderr(t, "also has trials that never started")
	harness.RunInProcess(t, "watch", "taken", "--home", home).Want(t, 0).WantStdout(t, ": 1 finished")
	harness.RunInProcess(t, "rerun", "taken", "--where", `state == "cancelled"`, "--home", home).Want(t, 0).WantStdout(t, "the trials that never started will start")
	harness.RunInProcess(t, "watch", "taken", "--home", home).Want(t, 0).WantStdout(t, "5 trials: 5 finished")
}

// A file with a change that does not affect the trials resumes its sweep. A file that describes different trials starts a new sweep, and
// swath reports that.
func TestEditedFileResumes(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "edited", 3, "retries: 0")
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1", "--grace", "1s")
	g.AwaitAttempts(1)
	run.Signal(os.Interrupt)
	run.Wait().Want(t, 130)
	g.ReplaceInFile("retries: 0", "retries: 2 # the disk is slow\ndescription: again")
	run = harness.Start(t, "run", g.File, "--home", home, "--slots", "1", "--grace", "1s")
	g.AwaitAttempts(2)
	run.Signal(os.Interrupt)
	run.Wait().Want(t, 130).WantStderr(t, "edited was interrupted; resuming it", "the sweep file's changes to description, retries apply")
	g.ReleaseTrials()
	g.ReplaceInFile("[0, 1, 2]", "[0, 1, 2, 3]")
	other := harness.RunInProcess(t, "run", g.File, "--home", home, "--slots", "2").Want(t, 0).
		WantStdout(t, "4 trials: 4 finished").WantStderr(t, "edited has not ended", "differs from the sweep file of edited in parameters", "starting a new sweep, edited-2", "--reuse")
	harness.RunInProcess(t, hinted(t, other.Err, "resume edited")...).Want(t, 0).WantStdout(t, "3 trials: 3 finished")
}

// A file with reordered parameters has the same trials, so its sweep resumes. This also holds after an edit, when trials are numbered by
// two versions of the file.
func TestReorderedFileResumes(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	const inOrder, reordered = "{x: {values: [0, 1, 2, 3, 4]}, y: {values: [0, 1, 2]}}", "{y: {values: [0, 1, 2]}, x: {values: [0, 1, 2, 3, 4]}}"
	g := harness.NewGatedSweep(t, "reordered", 5, "retries: 0")
	g.ReplaceInFile("{x: {values: [0, 1, 2, 3, 4]}}", inOrder)
	interrupted := func(began int, args ...string) harness.Outcome {
		run := harness.Start(t, append([]string{"run", g.File, "--home", home, "--grace", "1s"}, args...)...)
		g.AwaitAttempts(began)
		run.Signal(os.Interrupt)
		return run.Wait().Want(t, 130)
	}
	interrupted(1, "--slots", "1")
	g.ReplaceInFile(inOrder, reordered)
	harness.RunInProcess(t, "edit", "reordered", g.File, "--home", home).Want(t, 0).WantStdout(t, "nothing to change")
	interrupted(2, "--slots", "1").WantStderr(t, "reordered was interrupted; resuming it")
	g.ReplaceInFile("retries: 0", "retries: 1")
	harness.RunInProcess(t, "edit", "reordered", g.File, "--home", home, "--yes").Want(t, 0).WantStdout(t, "+ retries: 1")
	interrupted(10, "--slots", "8")
	g.ReplaceInFile(reordered, inOrder)
	g.ReleaseTrials()
	harness.RunInProcess(t, "run", g.File, "--home", home, "--slots", "2").Want(t, 0).WantStdout(t, "15 trials: 15 finished")
}

// A home on the command line is asked, whatever coordinator the environment names; and so it is by the
// commands that are printed.
func TestHomeOnTheCommandLineIsAsked(t *testing.T) {
	_, elsewhere := harness.StartCoordinator(t, t.TempDir())
	t.Setenv("SWATH_COORDINATOR", elsewhere)
	home := filepath.Join(t.TempDir(), "with space")
	g := harness.NewGatedSweep(t, "here", 1, "")
	g.ReleaseTrials()
	harness.RunInProcess(t, "run", g.File, "--home", home).Want(t, 0).WantStderr(t, fmt.Sprintf("`swath ui here --home '%s'`", home))
	harness.RunInProcess(t, "ls", "--home", home).Want(t, 0).WantStdout(t, "here")
	harness.RunInProcess(t, "status", "nobody", "--home", home).Want(t, 2).WantStderr(t, fmt.Sprintf("`swath ls --home '%s'`", home))
	if o := harness.RunInProcess(t, "ls").Want(t, 0); strings.Contains(o.Out, "here") {
		t.Errorf("without a home the coordinator of the environment is to be asked:\n%s", o.Out)
	}
}
