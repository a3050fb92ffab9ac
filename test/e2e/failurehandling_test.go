//go:build e2e && unix

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// shellSweep writes a sweep file whose trials run a shell script; more is added to it. The
// script knows its parameters as $1, "x=1", and the directory of the file as $dir.
func shellSweep(t *testing.T, name, script, more string) (file, dir string) {
	t.Helper()
	dir = t.TempDir()
	script = fmt.Sprintf("dir='%s'\n%s\n", dir, script)
	if err := os.WriteFile(filepath.Join(dir, "trial.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(dir, name+".yaml")
	text := fmt.Sprintf("name: %s\nmethod: grid\nmetric: {name: loss}\nprogram: trial.sh\ncommand: [sh, \"${program}\", \"${args_no_hyphens}\"]\n%s\n", name, more)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file, dir
}

// column is a column of a sweep's results, by index.
func column(t *testing.T, addr, sweep, name string) []string {
	t.Helper()
	o := harness.RunInProcess(t, "results", sweep, "--coordinator", addr, "--format", "csv", "--columns", name, "--sort", "index").Want(t, 0)
	return strings.Split(strings.TrimSpace(o.Out), "\n")[1:]
}

func all(list []string, is string) bool {
	return !slices.ContainsFunc(list, func(x string) bool { return x != is })
}

// A broken sweep is paused before all of its trials have failed, and resumes once a user has fixed it.
func TestAllFailAlike(t *testing.T) {
	t.Parallel()
	t.Run("second chances", func(t *testing.T) {
		t.Parallel()
		_, watcher, _ := resumeFixedSweep(t, "")
		watcher.Wait().Want(t, 0).WantStdout(t, "40 trials: 40 finished")
	})
	t.Run("no retries", func(t *testing.T) {
		t.Parallel()
		addr, watcher, failed := resumeFixedSweep(t, "retries: 0")
		watcher.Wait().Want(t, 1).WantStdout(t, fmt.Sprintf("%d finished, %d failed", 40-failed, failed))
		harness.RunInProcess(t, "rerun", "hopeless", "--failed", "--coordinator", addr).Want(t, 0)
		harness.RunInProcess(t, "watch", "hopeless", "--coordinator", addr).Want(t, 0).WantStdout(t, "40 trials: 40 finished")
	})
}

// resumeFixedSweep checks the pause of a broken sweep, and then fixes and resumes it. failed is the number of trials before the pause.
func resumeFixedSweep(t *testing.T, moreKeys string) (addr string, watcher *harness.Process, failed int) {
	t.Helper()
	file, dir := shellSweep(t, "hopeless", `if [ -e "$dir/mended" ]; then echo loss=1; exit 0; fi
echo "ImportError: no module named torch" >&2; exit 1`, "parameters: {x: {distribution: int_uniform, min: 1, max: 40}}\n"+moreKeys)
	_, addr = harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	status := func() harness.Outcome {
		return harness.RunInProcess(t, "status", "hopeless", "--coordinator", addr).Want(t, 0)
	}
	testutil.WaitUntil(t, "the sweep to be paused", func() bool { return strings.Contains(status().Out, "paused") })
	status().WantStdout(t, "all failed with the same error: exit code 1: ImportError: no module named torch")
	harness.RunInProcess(t, "explain", "hopeless/39", "--coordinator", addr).Want(t, 0).WantStdout(t, "the sweep is paused", "all failed with the same error")
	watcher = harness.Start(t, "watch", "hopeless", "--coordinator", addr)
	testutil.WaitUntil(t, "the watcher to hear of it", func() bool { return strings.Contains(watcher.Stderr(), ", paused: its first") })
	if strings.Contains(watcher.Stderr(), " left") {
		t.Errorf("a paused sweep is said to end some time:\n%s", watcher.Stderr())
	}
	testutil.WaitUntil(t, "what ran then to end", func() bool {
		states := column(t, addr, "hopeless", "state")
		// What the worker held for later and gave back has a record, too.
		states = slices.DeleteFunc(states, func(s string) bool { return s == "pending" })
		failed = len(states)
		return all(states, "failed")
	})
	if failed < 10 || failed > 14 {
		t.Errorf("%d trials failed before the sweep was paused, want the first 10, and what ran then", failed)
	}
	if err := os.WriteFile(filepath.Join(dir, "mended"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "resume", "hopeless", "--coordinator", addr).Want(t, 0)
	return addr, watcher, failed
}

// A worker that fails whatever it is given, and fast, neither eats the sweep nor has it paused:
// it is excluded from the sweep, and its failed trials run elsewhere, uncharged.
func TestBrokenWorkerIsQuarantined(t *testing.T) {
	t.Parallel()
	file, dir := shellSweep(t, "one-broken", `if [ -e "$SWATH_ARTIFACT_DIR/../../../../../broken" ]; then echo "CUDA error: no device" >&2; exit 1; fi
while [ ! -e "$dir/go" ]; do sleep 0.02; done
echo "loss=0.$SWATH_TRIAL_INDEX"`, "parameters: {x: {distribution: int_uniform, min: 1, max: 30}}")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	bad := t.TempDir()
	if err := os.WriteFile(filepath.Join(bad, "broken"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.StartWorker(t, addr, "--slots", "1", "--name", "good")
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	p := harness.Start(t, "worker", "--home", bad, "--coordinator", addr, "--slots", "2", "--name", "bad")
	p.AwaitStdout("ready")
	testutil.WaitUntil(t, "the broken worker to be suspended", func() bool {
		return strings.Contains(harness.RunInProcess(t, "explain", "one-broken/29", "--coordinator", addr).Out, "worker bad is suspended")
	})
	harness.RunInProcess(t, "workers", "--coordinator", addr).Want(t, 0).WantStdout(t, "suspended for")
	if err := os.WriteFile(filepath.Join(dir, "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "watch", "one-broken", "--coordinator", addr).Want(t, 0).WantStdout(t, "30 trials: 30 finished")
	harness.RunInProcess(t, "status", "one-broken", "--coordinator", addr).Want(t, 0).
		WantStdout(t, "worker bad", "was excluded, and", "CUDA error: no device")
	if listed := harness.RunInProcess(t, "workers", "--coordinator", addr).Want(t, 0); strings.Contains(listed.Out, "drained") {
		t.Errorf("one sweep drained a worker:\n%s", listed.Out)
	}
	if on := column(t, addr, "one-broken", "worker"); !all(on, "good") {
		t.Errorf("the trials finished on %v", on)
	}
}

// A drained worker finishes what it runs, and stays drained when its agent is started again.
// Of two sweeps the one of the higher priority is served first, though it came later.
func TestDrainAndPriority(t *testing.T) {
	t.Parallel()
	low := harness.NewGatedSweep(t, "low", 3, "")
	high := harness.NewGatedSweep(t, "high", 2, "priority: 1")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	home := t.TempDir()
	agent := func() *harness.Process {
		p := harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--slots", "1", "--name", "w", "--grace", "1s")
		p.AwaitStdout("ready")
		return p
	}
	p := agent()
	harness.RunInProcess(t, "submit", low.File, "--coordinator", addr).Want(t, 0)
	low.AwaitAttempts(1)
	harness.RunInProcess(t, "drain", "w", "--coordinator", addr).Want(t, 0).WantStdout(t, "worker w is drained")
	harness.RunInProcess(t, "submit", high.File, "--coordinator", addr).Want(t, 0)
	low.ReleaseTrials(low.StartedAttempts()[0][0])
	testutil.WaitUntil(t, "the trial to end, and what waited behind it to be given back", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "low", "--coordinator", addr).Want(t, 0).Out, "1/3 ended: 1 finished, 0 failed, 0 cancelled; 0 running")
	})
	p.Stop().Want(t, 0)
	agent()
	harness.RunInProcess(t, "workers", "--coordinator", addr).Want(t, 0).WantStdout(t, "drained by a user")
	harness.RunInProcess(t, "explain", "high/0", "--coordinator", addr).Want(t, 0).WantStdout(t, "no worker accepts trials (worker w: drained by a user)")
	harness.RunInProcess(t, "explain", "low/2", "--coordinator", addr).Want(t, 0).WantStdout(t, "sweep high of priority 1 is served first")
	harness.RunInProcess(t, "drain", "w", "--undo", "--coordinator", addr).Want(t, 0)
	high.AwaitAttempts(1)
	high.ReleaseTrials()
	high.AwaitAttempts(2)
	harness.RunInProcess(t, "watch", "high", "--coordinator", addr).Want(t, 0)
	low.ReleaseTrials()
	harness.RunInProcess(t, "watch", "low", "--coordinator", addr).Want(t, 0).WantStdout(t, "3 trials: 3 finished")
	if got := low.StartCounts(); !slices.Equal(got, []int{1, 1, 1}) {
		t.Errorf("the trials began %v times", got)
	}
}

// When a sweep is paused, its running trials continue and nothing else starts until it is resumed. Its time limit ends it in either case.
func TestPauseAndTimeLimit(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "limited", 4, "time_limit: 6s")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	harness.StartWorker(t, addr, "--slots", "1")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(1)
	harness.RunInProcess(t, "pause", "limited", "--coordinator", addr).Want(t, 0).WantStdout(t, "limited is paused")
	g.ReleaseTrials(g.StartedAttempts()[0][0])
	status := func() harness.Outcome {
		return harness.RunInProcess(t, "status", "limited", "--coordinator", addr).Want(t, 0)
	}
	testutil.WaitUntil(t, "the running trial to finish", func() bool { return strings.Contains(status().Out, "1/4 ended: 1 finished") })
	status().WantStdout(t, "paused: by a user", "0 running")
	harness.RunInProcess(t, "resume", "limited", "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	harness.RunInProcess(t, "watch", "limited", "--coordinator", addr).Want(t, 0).WantStdout(t, " cancelled")
	status().WantStdout(t, "cancelled: it reached its time limit of 6s")
	g.AwaitProcessesGone()
}

// A trial that runs out of memory beside others is run alone, on the house; alone, it is its
// own fault.
func TestOutOfMemoryRunsAlone(t *testing.T) {
	t.Parallel()
	// The first trial needs more than is there while others run. The file runs-first makes sure that its first attempt is not alone, however fast it is.
	file, dir := shellSweep(t, "hungry", `echo "$1 $$ begins" >> "$dir/log"
if [ "$1" = x=1 ]; then
	for p in 1 2 3 4 5; do for other in "$dir"/runs-*; do
		if [ -e "$other" ]; then rm -f "$dir/runs-first"; echo "torch.cuda.OutOfMemoryError: CUDA out of memory. Tried to allocate 2.00 GiB" >&2; exit 1; fi
	done; sleep 0.1; done
else
	: > "$dir/runs-$$"; sleep 0.3; rm "$dir/runs-$$"
fi
echo loss=1`, "parameters: {x: {distribution: int_uniform, min: 1, max: 6}}")
	_, addr := harness.StartCoordinator(t, t.TempDir())
	if err := os.WriteFile(filepath.Join(dir, "runs-first"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	harness.StartWorker(t, addr, "--slots", "2")
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "watch", "hungry", "--coordinator", addr).Want(t, 0).WantStdout(t, "6 trials: 6 finished")
	if got := column(t, addr, "hungry", "attempts"); !slices.Equal(got, []string{"2", "1", "1", "1", "1", "1"}) {
		t.Errorf("attempts %v", got)
	}
}
