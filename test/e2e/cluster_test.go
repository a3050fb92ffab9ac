//go:build e2e && unix

package e2e_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/test/harness"
)

// A user's Python program, a coordinator and two workers, one of which comes later.
func TestTwoWorkersShareAPythonSweep(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("there is no python3 here")
	}
	c, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--name", "first", "--slots", "1")
	o := harness.RunInProcess(t, "submit", "../../examples/python/sweep.yaml", "--coordinator", addr).Want(t, 0)
	if o.Out != "python-logistic\n" {
		t.Errorf("submit printed %q, want the name alone", o.Out)
	}
	harness.StartWorker(t, addr, "--name", "second", "--slots", "1")
	harness.RunInProcess(t, "watch", "python-logistic", "--coordinator", addr).Want(t, 0).WantStdout(t, "12 trials: 12 finished", "best trial:", "learning_rate=")

	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "python-logistic", "--coordinator", addr, "--format", "jsonl").Want(t, 0))
	by := map[string]int{}
	for _, r := range rows {
		by[r.Worker]++
		if r.State != "finished" || r.Attempts != 1 || r.Metrics["accuracy"] == nil || r.Best["accuracy"] == nil {
			t.Errorf("row %+v", r)
		}
	}
	if len(rows) != 12 || by["first"] == 0 || by["second"] == 0 {
		t.Errorf("%d trials, by worker %v: want 12, some by each", len(rows), by)
	}
	c.Stop().Want(t, 0)
}

// If a worker's home is a copy of another's, the second worker is rejected with a hint, and the first keeps running. A worker that takes
// over from a killed one on the same home is accepted.
func TestAWorkerOnACopiedHomeIsRefused(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "copied-home", 1, "")
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", "20s")
	home, copied := t.TempDir(), t.TempDir()
	begin := func(home string, more ...string) *harness.Process {
		return harness.Start(t, append([]string{"worker", "--home", home, "--coordinator", addr, "--slots", "1"}, more...)...)
	}
	first := begin(home)
	id := first.AwaitStdout(`worker (\S+) ready`)
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(1)
	for _, name := range []string{"id", "coordinator"} {
		b, err := os.ReadFile(filepath.Join(home, "worker", "0", name))
		if err == nil {
			err = os.MkdirAll(filepath.Join(copied, "worker", "0"), 0o700)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(copied, "worker", "0", name), b, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if runtime.GOOS == "linux" {
		idFile := filepath.Join(copied, "worker", "0", "id")
		begin(copied, "--config", harness.WriteTempFile(t, "swath.yaml", "lease: 100ms\n")).Wait().Want(t, 2).
			WantStderr(t, fmt.Sprintf("process %d on host", first.Cmd.Process.Pid), "remove "+idFile)
		if err := os.Remove(idFile); err != nil {
			t.Fatal(err)
		}
		if other := begin(copied).AwaitStdout(`worker (\S+) ready`); other == id {
			t.Error("without the file it has the identity still")
		}
	}
	first.Kill()
	if again := begin(home).AwaitStdout(`worker (\S+) ready`); again != id {
		t.Errorf("the worker was %s and is %s", id, again)
	}
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "copied-home", "--coordinator", addr).Want(t, 0).WantStdout(t, "1 trial: 1 finished")
	if got := g.StartCounts(); !slices.Equal(got, []int{1}) {
		t.Errorf("the trial began %v times", got)
	}
}

// A coordinator with another home, by mistake at the address of the first, leaves a worker's
// trainers alone; they are the first one's when that is back.
func TestAnotherCoordinatorEndsNoTrainers(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "someone-elses", 2, "")
	home := t.TempDir()
	c, addr := harness.StartCoordinator(t, home)
	w := harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	c.Kill()
	wrong := harness.Start(t, "coordinator", "--home", t.TempDir(), "--listen", addr)
	wrong.AwaitStdout("coordinator ready")
	testutil.WaitUntil(t, "the worker to be refused", func() bool { return strings.Contains(w.Stderr(), "still runs 2 trials of another coordinator") })
	idle := harness.StartWorker(t, addr, "--slots", "1") // one that holds nothing may serve whom it likes
	idle.Stop().Want(t, 0)
	wrong.Stop().Want(t, 0)

	c = harness.Start(t, "coordinator", "--home", home, "--listen", addr)
	c.AwaitStdout("coordinator ready")
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "someone-elses", "--home", home).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
	if got := g.StartCounts(); !slices.Equal(got, []int{1, 1}) {
		t.Errorf("the trials began %v times", got)
	}
}

func TestKilledCoordinatorLosesNothingAndRunsNothingTwice(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "killed-coordinator", 6, "")
	home := t.TempDir()
	c, addr := harness.StartCoordinator(t, home)
	harness.StartWorker(t, addr, "--name", "patient", "--slots", "2")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	c.Kill()
	// What the trials do now, nobody is there to be told.
	g.ReleaseTrials()
	g.AwaitProcessesGone()
	// The address of the dead coordinator is still in the home; the files answer.
	harness.RunInProcess(t, "status", "killed-coordinator", "--home", home).Want(t, 0).WantStdout(t, "0/6 ended", "no coordinator runs")

	c = harness.Start(t, "coordinator", "--home", home, "--listen", addr)
	c.AwaitStdout("coordinator ready")
	harness.RunInProcess(t, "watch", "killed-coordinator", "--home", home).Want(t, 0).WantStdout(t, "6 trials: 6 finished")
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "killed-coordinator", "--home", home, "--format", "jsonl").Want(t, 0))
	if got := harness.AttemptCounts(t, rows); !slices.Equal(got, []int{1, 1, 1, 1, 1, 1}) {
		t.Errorf("attempts %v", got)
	}
	if n := len(g.StartedAttempts()); n != 6 {
		t.Errorf("%d attempts began, want 6: %v", n, g.StartedAttempts())
	}
	for _, r := range rows {
		if r.Metrics["loss"] != 0.5 {
			t.Errorf("trial %d: last loss %v, want that of the last point", r.Index, r.Metrics["loss"])
		}
	}
	c.Stop().Want(t, 0)
	if _, err := os.Stat(filepath.Join(home, "coordinator.addr")); err == nil {
		t.Error("the address of a coordinator that ended in order is left in its home")
	}
}

func TestWorkerThatIsStoppedGivesItsTrialsBack(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "stopped-worker", 2, "retries: 0")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	first := harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	first.Stop().Want(t, 0)
	g.AwaitProcessesGone()
	g.ReleaseTrials()
	harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "watch", "stopped-worker", "--coordinator", addr).Want(t, 0)
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "stopped-worker", "--coordinator", addr, "--format", "jsonl").Want(t, 0))
	if got := harness.AttemptCounts(t, rows); !slices.Equal(got, []int{2, 2}) { // though the sweep has no retries
		t.Errorf("attempts %v", got)
	}
}

func TestCancelStopsTheTrials(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "cancelled", 9, "")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	watcher := harness.Start(t, "watch", "cancelled", "--coordinator", addr)
	harness.RunInProcess(t, "cancel", "cancelled", "--coordinator", addr).Want(t, 0).WantStdout(t, "cancelled is cancelling")
	watcher.Wait().Want(t, 1).WantStdout(t, " cancelled") // no trial has finished
	g.AwaitProcessesGone()
	harness.RunInProcess(t, "cancel", "cancelled", "--coordinator", addr).Want(t, 0).WantStdout(t, "cancelled is cancelled")
	harness.RunInProcess(t, "status", "cancelled", "--coordinator", addr).Want(t, 0).WantStdout(t, "cancelled", "0 running")
	if n := len(g.StartedAttempts()); n != 2 {
		t.Errorf("%d attempts began, want 2", n)
	}
}

func TestInterruptedRunResumes(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "interrupted", 4, "")
	home := t.TempDir()
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "2", "--grace", "1s")
	g.AwaitAttempts(2)
	// Told twice at once, as timeout(1) and other wrappers do: the end is in order.
	run.Signal(os.Interrupt)
	run.Signal(os.Interrupt)
	run.Wait().Want(t, 130).WantStderr(t, "interrupted", "repeat the command to resume")
	g.AwaitProcessesGone()
	harness.RunInProcess(t, "status", "interrupted", "--home", home).Want(t, 0).WantStdout(t, "0/4 ended", "0 running", "no coordinator runs")
	harness.RunInProcess(t, "watch", "interrupted", "--home", home).Want(t, 3).WantStderr(t, "has not ended")
	g.ReleaseTrials()
	harness.RunInProcess(t, "run", g.File, "--home", home, "--slots", "2").Want(t, 0).WantStdout(t, "4 trials: 4 finished").WantStderr(t, "resuming it")
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "interrupted", "--home", home, "--format", "jsonl").Want(t, 0))
	harness.AttemptCounts(t, rows)
	if got := g.StartCounts(); !slices.Equal(got, []int{2, 2, 1, 1}) {
		t.Errorf("the trials began %v times", got)
	}
	// A sweep that has ended begins anew, under the next name.
	harness.RunInProcess(t, "run", g.File, "--home", home, "--slots", "4").Want(t, 0).WantStdout(t, "interrupted-2: 4 trials: 4 finished")
}

// While a run runs, another terminal sees its points, and cannot take its home.
func TestSecondTerminal(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "live", 3, "")
	home := t.TempDir()
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "2")
	g.AwaitAttempts(2)
	testutil.WaitUntil(t, "the points of running trials", func() bool {
		o := harness.RunInProcess(t, "series", "live", "--metric", "loss", "--home", home, "--format", "csv")
		return o.Code == 0 && strings.Count(o.Out, ",loss,1,0.1,") == 2
	})
	harness.RunInProcess(t, "status", "live", "--home", home).Want(t, 0).WantStdout(t, "0/3", " running", "1, with 2 slots", "x=0")
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "live", "--home", home, "--format", "jsonl", "--where", `state == "running" && loss < 1`).Want(t, 0))
	if len(rows) != 2 || rows[0].Metrics["loss"] != 0.1 {
		t.Errorf("results of running trials: %+v", rows)
	}
	harness.RunInProcess(t, "ls", "--home", home).Want(t, 0).WantStdout(t, "live", "running", "0/3")
	harness.RunInProcess(t, "logs", "live/0", "--home", home).Want(t, 0).WantStdout(t, "step=1 loss=0.1")
	harness.RunInProcess(t, "coordinator", "--home", home, "--listen", "127.0.0.1:0").Want(t, 2).
		WantStderr(t, "in use by another swath process at 127.0.0.1:", "choose another home")
	again := harness.Start(t, "run", g.File, "--home", home)
	watcher := harness.Start(t, "watch", "live", "--home", home, "--json")
	watcher.AwaitStdout(`"event":"sweep"`)
	g.ReleaseTrials()
	run.Wait().Want(t, 0)
	again.Wait().Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	// The run leaves when its sweep has ended, and a watcher may be cut off at the last word.
	if o := watcher.Wait(); o.Code != 0 && o.Code != 3 && o.Code != 2 {
		t.Errorf("watch ended with %d:\n%s", o.Code, o.Err)
	}
}

// A worker has trials for which it has no slot yet. No answer counts them as running.
func TestWaitingTrialsDoNotRun(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "queue", 6, "")
	home := t.TempDir()
	run := harness.Start(t, "run", g.File, "--home", home, "--slots", "2")
	g.AwaitAttempts(2)
	states := func(args ...string) map[string]int {
		n := map[string]int{}
		for _, line := range strings.Fields(harness.RunInProcess(t, append([]string{"results", "queue", "--home", home, "--format", "csv", "--columns", "state"}, args...)...).Want(t, 0).Out)[1:] {
			n[line]++
		}
		return n
	}
	testutil.WaitUntil(t, "two trials to run while others wait", func() bool {
		n := states()
		return n["running"] == 2 && n["waiting"] > 0
	})
	if n := states("--where", `state == "running"`); n["running"] != 2 || len(n) != 1 {
		t.Errorf("the running trials are %v", n)
	}
	if rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "queue", "--home", home, "--format", "jsonl", "--where", `state == "waiting"`).Want(t, 0)); len(rows) == 0 || rows[0].State != "waiting" {
		t.Errorf("the waiting trials are %+v", rows)
	}
	harness.RunInProcess(t, "status", "queue", "--home", home).Want(t, 0).WantStdout(t, "; 2 running")
	harness.RunInProcess(t, "ls", "--json", "--home", home).Want(t, 0).WantStdout(t, `"running":2,`)
	file, err := os.ReadFile(g.File)
	if err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "edit", "queue", harness.WriteTempFile(t, "edited.yaml", string(file)+"retries: 1\n"), "--home", home, "--yes", "--no-check").Want(t, 0).
		WantStdout(t, "queue is running: 0/6 trials ended, 2 running")
	g.ReleaseTrials()
	run.Wait().Want(t, 0).WantStdout(t, "6 trials: 6 finished")
}

func TestBrokenPipe(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "pipe", 3, "")
	home := t.TempDir()
	cmd := exec.Command(harness.TestBinary(t), "run", g.File, "--home", home, "--slots", "2", "--grace", "1s", "--json")
	cmd.Env = append(os.Environ(), harness.AsProgram+"=1")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); err != nil || !strings.Contains(line, `"event":"sweep"`) {
		t.Fatalf("read %q, %v", line, err)
	}
	g.AwaitAttempts(2)
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
	g.ReleaseTrials(g.StartedAttempts()[0][0]) // its end is the next thing to tell
	deadline := time.AfterFunc(testutil.Patience, func() { _ = cmd.Process.Kill() })
	defer deadline.Stop()
	_ = cmd.Wait() // the exit code says all
	if code := cmd.ProcessState.ExitCode(); code != 141 {
		t.Errorf("exit code %d, want that of SIGPIPE", code)
	}
	g.AwaitProcessesGone()
	if _, err := os.Stat(filepath.Join(home, "coordinator.addr")); err == nil {
		t.Error("it did not end in order: its address is left in the home")
	}
	g.ReleaseTrials()
	harness.RunInProcess(t, "run", g.File, "--home", home).Want(t, 0).WantStdout(t, "3 finished")

	results := exec.Command("sh", "-c", `"$0" results pipe --home "$1" --format jsonl | head -n 1`, harness.TestBinary(t), home)
	results.Env = append(os.Environ(), harness.AsProgram+"=1")
	b, err := results.CombinedOutput()
	if err != nil || strings.Count(string(b), "\n") != 1 {
		t.Errorf("results into head: %v, %q", err, b)
	}
}

// A coordinator that is suspended for longer than the lease does not blame its workers. A suspended worker gets its trials back when it
// resumes, if there is no other worker.
func TestStoppedProcessesLoseNoTrial(t *testing.T) {
	t.Parallel()
	const lease = time.Second // the shortest that is allowed
	g := harness.NewGatedSweep(t, "stopped", 2, "")
	c, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", lease.String())
	w := harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	c.Signal(syscall.SIGSTOP)
	time.Sleep(lease * 5 / 4) // a stopped process shows nothing to wait for
	c.Signal(syscall.SIGCONT)
	w.Signal(syscall.SIGSTOP)
	testutil.WaitUntil(t, "the trials to be lost", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "stopped", "--coordinator", addr).Want(t, 0).Out, "0 running")
	})
	w.Signal(syscall.SIGCONT)
	testutil.WaitUntil(t, "the worker to have them again", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "stopped", "--coordinator", addr).Want(t, 0).Out, "2 running")
	})
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "stopped", "--coordinator", addr).Want(t, 0).WantStdout(t, "2 trials: 2 finished")
	if got := g.StartCounts(); !slices.Equal(got, []int{1, 1}) {
		t.Errorf("the trials began %v times", got)
	}
}

// Trials left by a killed `swath run` keep running during the next run, of another sweep, which takes the slots as they become free. The
// first sweep then resumes with those trials.
func TestRunBesideWhatAKilledRunLeft(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	a, b := harness.NewGatedSweep(t, "left", 3, ""), harness.NewGatedSweep(t, "next", 3, "")
	first := harness.Start(t, "run", a.File, "--home", home, "--slots", "2")
	a.AwaitAttempts(2)
	first.Kill()

	second := harness.Start(t, "run", b.File, "--home", home, "--slots", "3")
	b.AwaitAttempts(1)
	harness.RunInProcess(t, "status", "left", "--home", home).Want(t, 0).WantStdout(t, "2 running")
	harness.RunInProcess(t, "explain", "left/2", "--home", home).Want(t, 0).WantStdout(t, "the sweep is suspended")
	a.ReleaseTrials(a.StartedAttempts()[0][0])
	b.AwaitAttempts(2)
	b.ReleaseTrials()
	second.Wait().Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	if said := second.Stderr(); !strings.Contains(said, "left was interrupted, but some of its trials are still running (2)") {
		t.Errorf("the second run says\n%s", said)
	}
	if n := len(a.StartedAttempts()); n != 2 {
		t.Errorf("%d attempts of the first sweep began beside the second", n)
	}
	a.ReleaseTrials()
	harness.RunInProcess(t, "run", a.File, "--home", home, "--slots", "2").Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "left", "--home", home, "--format", "jsonl", "--sort", "index").Want(t, 0))
	for _, row := range rows {
		if row.Trial == a.StartedAttempts()[0][0] && row.Attempts != 1 {
			t.Errorf("the trial that ended beside the second run had %d attempts", row.Attempts)
		}
	}
}
