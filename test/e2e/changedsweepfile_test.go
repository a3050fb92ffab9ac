//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A changed file has the same effect on a sweep whichever command applies it: an edit, a run that resumes the sweep, or a run concurrent
// with another one on the same home.
func TestChangedFile(t *testing.T) {
	t.Parallel()
	const goal, setup, stops = "metric: {name: loss}", "setup: 'true'", "early_terminate: {type: median}"
	for _, c := range []struct {
		name, more     string
		old, new       string
		said           []string // by all three
		refused, other string   // the words of edit, and of run, if the change makes another sweep
	}{
		{"goal", "", goal, "metric: {name: loss, goal: maximize}",
			[]string{"+ metric.goal: maximize\n", "the goal is to maximize loss: all trials are ranked by it"}, "", ""},
		{"setup", setup, setup, "setup: 'echo mended'",
			[]string{"- setup: 'true'\n+ setup: 'echo mended'\n", "the new setup applies to attempts that start from now on"}, "", ""},
		{"goal before any trial was pruned", stops, goal, "metric: {name: loss, goal: maximize}", []string{"the goal is to maximize loss"}, "", ""},
		{"program", "", "command: [sh,", "command: [bash,", nil,
			"command cannot change after the sweep was submitted", "differs from the sweep file of changed in command, which changes the trials"},
	} {
		for _, command := range []string{"edit", "run", "beside"} {
			t.Run(c.name+"/"+command, func(t *testing.T) {
				t.Parallel()
				home := t.TempDir()
				g := harness.NewGatedSweep(t, "changed", 3, c.more)
				script := filepath.Join(g.Dir, "trial.sh")
				text, err := os.ReadFile(script)
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(script, []byte(strings.Replace(string(text), "step=2 loss=0.5", "step=2 loss=${1#--x=}", 1)), 0o644); err != nil {
					t.Fatal(err)
				}
				run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1", "--grace", "1s")
				g.AwaitAttempts(1)
				g.ReleaseTrials(g.StartedAttempts()[0][0])
				g.AwaitAttempts(2)
				run.Signal(os.Interrupt)
				run.Wait().Want(t, 130)
				g.ReplaceInFile(c.old, c.new)
				g.ReleaseTrials()

				name, again := "changed", []string{"run", g.File, "--home", home, "--slots", "1"}
				switch command {
				case "edit":
					edit := harness.RunInProcess(t, "edit", "changed", g.File, "--home", home, "--yes", "--no-check")
					if c.refused != "" {
						edit.Want(t, 2).WantStderr(t, c.refused, "run the file as a new sweep")
						return
					}
					edit.Want(t, 0).WantStdout(t, c.said...)
					harness.RunInProcess(t, again...).Want(t, 0)
				case "beside":
					other := harness.NewGatedSweep(t, "other", 1, "")
					first := harness.Start(t, "run", other.File, "--home", home, "--slots", "2")
					other.AwaitAttempts(1)
					defer func() { other.ReleaseTrials(); first.Wait().Want(t, 0) }()
					fallthrough
				default:
					o := harness.RunInProcess(t, again...).Want(t, 0).WantStderr(t, c.said...)
					if c.other != "" {
						name = "changed-2"
						o.WantStderr(t, c.other, "starting a new sweep, "+name)
					}
				}
				best := "best trial: 0 "
				if strings.Contains(c.new, "maximize") {
					best = "best trial: 2 "
				}
				harness.RunInProcess(t, "watch", name, "--home", home).Want(t, 0).WantStdout(t, best)
				harness.RunInProcess(t, "status", name, "--home", home).Want(t, 0).WantStdout(t, "3/3 ended")
			})
		}
	}
}

// Who follows a sweep while its goal is changed sees the best trial by the new goal.
func TestGoalChangesWhileTheSweepIsFollowed(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "turned", 2, "")
	script := "set -eu\necho $1 >> '" + g.Dir + "/began'\nwhile [ ! -e '" + g.Dir + "/go' ]; do sleep 0.02; done\necho loss=${1#--x=}\n"
	if err := os.WriteFile(filepath.Join(g.Dir, "trial.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "2")
	g.AwaitAttempts(2)
	g.ReplaceInFile("{name: loss}", "{name: loss, goal: maximize}")
	harness.RunInProcess(t, "edit", "turned", g.File, "--home", home, "--yes").Want(t, 0)
	g.ReleaseTrials()
	run.Wait().Want(t, 0).WantStdout(t, "best trial: 1 ")
}

// A broken setup is fixed while the run waits for it.
func TestBrokenSetupIsFixed(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "broken", 2, "setup: 'echo no such package >&2; false'")
	g.ReleaseTrials()
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1")
	testutil.WaitUntil(t, "the setup to fail", func() bool {
		o := harness.RunInProcess(t, "explain", "broken/0", "--home", home)
		return strings.Contains(o.Out, "the setup of worker")
	})
	g.ReplaceInFile("echo no such package >&2; false", "true")
	harness.RunInProcess(t, "edit", "broken", g.File, "--home", home, "--yes", "--no-check").Want(t, 0).WantStdout(t, "the new setup applies")
	run.Wait().Want(t, 0).WantStdout(t, "2 trials: 2 finished")
}

// After a kill, the trials of a run may still be there. The next run changes what further trials ask for all the same.
func TestResourcesChangeAfterAKill(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	g := harness.NewGatedSweep(t, "killed", 3, "resources: {cpus: 0.1}")
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "1")
	g.AwaitAttempts(1)
	run.Kill()
	g.ReplaceInFile("cpus: 0.1", "cpus: 0.2")
	run = harness.Start(t, "run", g.File, "--home", home, "--slots", "1")
	testutil.WaitUntil(t, "the change to apply", func() bool { return strings.Contains(run.Stderr(), "trials that start from now on request cpus 0.2") })
	testutil.WaitUntil(t, "the worker to bring the trial back", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "killed", "--home", home).Want(t, 0).Out, "1, with 1 slot\n")
	})
	harness.RunInProcess(t, "edit", "killed", harness.WriteTempFile(t, "more.yaml", "name: killed\nmethod: grid\nmetric: {name: loss}\nprogram: trial.sh\ncommand: [sh, \"${program}\", \"${args}\"]\nparameters: {x: {values: [0, 1, 2]}}\nresources: {cpus: 0.3}\n"), "--home", home, "--yes", "--no-check").
		Want(t, 2).WantStderr(t, "resources cannot change while trials of the sweep are on workers")
	g.ReleaseTrials()
	run.Wait().Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	if got := g.StartCounts(); got[0] != 1 {
		t.Errorf("the trials began %v times", got)
	}
}
