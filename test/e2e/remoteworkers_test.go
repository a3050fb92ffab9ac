//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// hide renames a directory, so that workers on this machine do not find it. The returned function brings it back.
func hide(t *testing.T, dir string) (restore func()) {
	t.Helper()
	rename := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	rename(dir, dir+"-away")
	return func() { rename(dir+"-away", dir) }
}

func awaitStatus(t *testing.T, home, sweep, text string) {
	t.Helper()
	testutil.WaitUntil(t, "the status to have "+text, func() bool {
		return strings.Contains(harness.JoinWrappedLines(harness.RunInProcess(t, "status", sweep, "--home", home).Out), text)
	})
}

// begunLocally returns a project with data, and a home in which Ctrl-C ended its sweep after one trial.
func begunLocally(t *testing.T) (p *harness.Project, home string) {
	t.Helper()
	p, home = harness.NewProject(t, "data: ./faces\n"), harness.WorkerHome(t)
	// The coordinator reads data in place, so it must stay when the project is hidden.
	if err := os.Symlink(harness.WriteTempFile(t, "faces", "0.25"), filepath.Join(p.Dir, "exp", "faces")); err != nil {
		t.Fatal(err)
	}
	p.Write("exp/trial.sh", `. ../lib/say.sh; meet='`+p.Meet+`'
while [ $SWATH_INDEX != 0 ] && [ ! -e "$meet/go" ]; do sleep 0.02; done
say $(cat faces); echo $SWATH_INDEX >> "$meet/trained"`)
	run := harness.Start(t, "run", p.File, "--home", home, "--slots", "1")
	awaitStatus(t, home, "travels", "1 finished")
	run.Signal(os.Interrupt)
	run.Wait().WantStderr(t, "repeat the command")
	if err := os.WriteFile(p.Meet+"/go", nil, 0o644); err != nil {
		t.Fatal(err)
	}
	return p, home
}

func TestALocalSweepMovesToOtherMachines(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"run", "resume travels", "rerun travels --failed"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			p, home := begunLocally(t)
			coordinator, addr := harness.StartCoordinator(t, home)
			restore := hide(t, p.Dir)
			worker := harness.StartWorker(t, addr, "--slots", "2", "--name", "bare", "--workdir", t.TempDir())
			awaitStatus(t, home, "travels", "gets no trials of this sweep")
			worker.Stop()
			restore()

			args := append(strings.Fields(command), "--home", home)
			if command == "run" {
				args = append(args, p.File)
			}
			sender := harness.Start(t, args...)
			testutil.WaitUntil(t, "the upload", func() bool { return strings.Contains(sender.Stderr(), "under `env`") })
			hide(t, p.Dir)
			harness.StartWorker(t, addr, "--slots", "2", "--workdir", t.TempDir())
			sender.Wait().Want(t, 0)
			harness.WantLossInAllTrials(t, addr, "travels", "0.25")
			trained, _ := os.ReadFile(p.Meet + "/trained")
			if got := slices.Sorted(strings.FieldsSeq(string(trained))); !slices.Equal(got, []string{"0", "1", "2", "3"}) {
				t.Errorf("the trained trials are %q", got)
			}
			if o := harness.RunInProcess(t, "status", "travels", "--home", home); strings.Contains(o.Out, "gets no trials") {
				t.Errorf("the warning remains:\n%s", o.Out)
			}
			coordinator.Stop().WantStderr(t, "resuming the interrupted sweep travels", "swath resume travels")
		})
	}
}

func TestALocalSweepContinuesOnASharedFileSystem(t *testing.T) {
	t.Parallel()
	_, home := begunLocally(t)
	_, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr)
	harness.WantLossInAllTrials(t, addr, "travels", "0.25")
}

func TestAnOldCheckoutIsNotRun(t *testing.T) {
	t.Parallel()
	p, home := begunLocally(t)
	p.Write("exp/trial.sh", "echo loss=0.9")
	_, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr)
	awaitStatus(t, home, "travels", "does not have the submitted version of the code")
	harness.RunInProcess(t, "status", "travels", "--home", home).WantStdout(t, "1 finished")
}

func TestCtrlCDetachesFromALastingCoordinator(t *testing.T) {
	t.Parallel()
	g, home := harness.NewGatedSweep(t, "s", 4, ""), t.TempDir()
	_, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr, "--slots", "1")
	run := harness.Start(t, "run", g.File, "--home", home)
	g.AwaitAttempts(1)
	testutil.WaitUntil(t, "the plan", func() bool { return strings.Contains(run.Stderr(), "4 trials") })
	run.Signal(os.Interrupt)
	if o := run.Wait().Want(t, 130).WantStderr(t, "under `env`", "swath watch s", "swath cancel s"); strings.Contains(o.Err, "repeat the command") {
		t.Errorf("this advice can start a duplicate:\n%s", o.Err)
	}
	if err := os.Rename(harness.WriteTempFile(t, "edited.sh", "echo loss=0.9"), filepath.Join(g.Dir, "trial.sh")); err != nil {
		t.Fatal(err)
	}
	g.ReleaseTrials()
	harness.WantLossInAllTrials(t, addr, "s", "0.5")
}

func TestWorkersJoinARunThatListens(t *testing.T) {
	t.Parallel()
	p := harness.NewProject(t, "requires: labels.site == \"lab\"\n")
	run := harness.StartPrivately(t, "run", p.File, "--home", t.TempDir(), "--listen", "0.0.0.0:0")
	testutil.WaitUntil(t, "the upload", func() bool { return strings.Contains(run.Stderr(), "under `env`") })
	join := regexp.MustCompile(`--join \S*(:\d+/\S+)`).FindStringSubmatch(run.Stderr())
	if join == nil {
		t.Fatalf("no token in\n%s", run.Stderr())
	}
	hide(t, p.Dir)
	harness.Start(t, "worker", "--join", "127.0.0.1"+join[1], "--home", harness.WorkerHome(t), "--label", "site=lab", "--workdir", t.TempDir())
	run.Wait().Want(t, 0).WantStdout(t, "4 trials: 4 finished")
}
