//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

// launchedWorker starts a worker as the job of a launcher does.
func launchedWorker(t *testing.T, home string, args ...string) *harness.Process {
	t.Helper()
	args = append([]string{"SWATH_LAUNCHED=1", harness.TestBinary(t), "worker", "--home", home, "--slots", "1"}, args...)
	p := harness.StartCommand(t, exec.Command("env", args...), args)
	p.AwaitStdout(`worker \S+ ready`)
	return p
}

// The first attempt ignores SIGTERM, has a child in another session, and saves a second checkpoint, which is not due for upload.
const killedJobScript = `cd "$SWATH_CHECKPOINT_DIR"
if [ "$SWATH_ATTEMPT" != 1 ]; then echo "loss=$(cat model-* | tail -n 1)"; exit; fi
trap '' TERM
save() { echo "$1" >"model-$1"; echo "{\"step\": $1, \"checkpoint\": \"model-$1\"}" >>"$SWATH_REPORT"; }
save 1
sleep 0.3
save 2
setsid sleep 600 &
echo "$$ $! $PPID" >"$0/pids"
wait`

func TestTrialsEndWithTheirJob(t *testing.T) {
	t.Parallel()
	home, node, dir := t.TempDir(), harness.WorkerHome(t), t.TempDir()
	_, addr, _ := harness.StartTLSCoordinator(t, home)
	token := func() string { return harness.CreateToken(t, home, addr, "--role", "worker", "--uses", "1") }

	// The job that is killed is not the node's first, so it does not need its token, and does not have the first directory.
	first, join := launchedWorker(t, node, "--join", token()), token()
	killed := launchedWorker(t, node, "--join", join, "--checkpoint-every", "1h")
	first.Stop()
	harness.RunInProcess(t, "worker", "--join", join, "--home", t.TempDir(), "--idle-exit", "1s").WantStderr(t, "no such token")

	file := fmt.Sprintf("method: grid\nmetric: {name: loss}\ncommand: [sh, -c, %q, %q]\nparameters: {x: {value: 1}}\ngrace: 1h\n", killedJobScript, dir)
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "s.yaml", file), "--home", home).Want(t, 0)
	var pids []string
	testutil.WaitUntil(t, "the trial to save", func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "pids")) // it may not exist yet
		pids = strings.Fields(string(text))
		return strings.HasSuffix(string(text), "\n")
	})
	killed.Kill()
	for _, pid := range pids {
		testutil.WaitUntil(t, "the trial, its child and the keeper to end", func() bool {
			stat, err := os.ReadFile("/proc/" + pid + "/stat")
			return err != nil || strings.Contains(string(stat), ") Z ")
		})
	}

	launchedWorker(t, node, "--join", join) // a restarted job needs no valid token
	harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
	harness.RunInProcess(t, "explain", "s/0", "--home", home).Want(t, 0).WantStdout(t, "the job of its worker was killed")
	if rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "s", "--home", home, "--format", "jsonl")); rows[0].Metrics["loss"] != 2.0 {
		t.Errorf("the trial did not resume from the killed job's last checkpoint: %v", rows[0].Metrics)
	}
}

// A keeper of an earlier version outlives its job.
func TestJobDoesNotAdoptTrials(t *testing.T) {
	t.Parallel()
	home, node := t.TempDir(), harness.WorkerHome(t)
	_, addr := harness.StartCoordinator(t, home, "--http", "off")
	g := harness.NewGatedSweep(t, "s", 1, "")
	harness.RunInProcess(t, "submit", g.File, "--home", home).Want(t, 0)
	earlier := harness.Start(t, "worker", "--coordinator", addr, "--home", node)
	g.AwaitAttempts(1)
	earlier.Kill()
	launchedWorker(t, node, "--coordinator", addr)
	g.AwaitAttempts(2)
	pid, _ := strconv.Atoi(g.StartedAttempts()[0][2]) // the shell printed it
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err == nil && !strings.Contains(string(stat), ") Z ") {
		t.Errorf("the trial of the earlier job still runs: %s", stat)
	}
}

// The schedulers of adapters may kill a job at its time limit without warning.
func TestJobStopsBeforeItsTimeLimit(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--http", "off")
	args := []string{"SWATH_LAUNCHED=1", harness.TestBinary(t), "worker", "--home", harness.WorkerHome(t), "--coordinator", addr, "--time-left", "1s"}
	if o := harness.StartCommand(t, exec.Command("env", args...), args).Wait(); strings.Contains(o.Out, "ready") { // a busy machine may not get that far
		o.Want(t, 0).WantStderr(t, "shutting down")
	}
}
