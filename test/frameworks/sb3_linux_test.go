//go:build e2e

package frameworks_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"swath/test/harness"
)

// sb3Python has Stable-Baselines3.
var sb3Python = os.Getenv("SWATH_SB3")

// Stable-Baselines3 does not restore its environment, so the values after an interruption differ. The steps must not.
func TestStableBaselinesResumes(t *testing.T) {
	if sb3Python == "" {
		t.Skip("no Python with Stable-Baselines3: set SWATH_SB3 to one")
	}
	t.Parallel()
	const saved, next = "rl_model_1024_steps.zip", "rl_model_1280_steps.zip"
	dir, home := t.TempDir(), harness.WorkerHome(t)
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "sb3"))); err != nil {
		t.Fatal(err)
	}
	j := &job{framework: framework{name: "sb3"}, t: t, python: sb3Python, file: filepath.Join(dir, "sweep.yaml"), pauses: t.TempDir()}
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--http", "off")
	startWorker := func(checkpointInterval string) *harness.Process {
		return j.start("worker", "--coordinator", addr, "--home", home, "--slots", "1", "--checkpoint-every", checkpointInterval)
	}
	j.pauseAt(0, "during", "rl_model_256_steps.zip")
	j.pauseAt(0, "before", next)
	worker := startWorker("10ms")
	j.start("submit", j.file, "--coordinator", addr).Wait().Want(t, 0)
	j.awaitPause(0, addr)
	// The script prints a rollout's value just after it saves. A worker normally waits a second for that, but this one waits a
	// millisecond, so it must not look in between.
	worker.Signal(syscall.SIGSTOP)
	j.release(0, "during")
	j.awaitPause(0, addr)
	worker.Signal(syscall.SIGCONT)
	j.awaitUpload(0, saved, addr)
	worker.Stop().Want(t, 0)
	j.release(0, "before")

	worker = startWorker("10s") // a short interval would also make a slow rollout count as an overdue upload
	o := harness.RunInProcess(t, "watch", j.name, "--coordinator", addr).Want(t, 0).WantStdout(t, "1 finished")
	worker.Stop().Want(t, 0)
	if n := j.timesWritten(0, saved); n != 1 || strings.Contains(o.Err, "warning:") {
		t.Errorf("%s was written %d times, want once and no warning\n%s%s", saved, n, o.Transcript(), j.describe(0, addr))
	}
	var steps []string
	for _, p := range curveOf(t, "sb3/0", "rollout/ep_rew_mean", "--coordinator", addr) {
		step, _, _ := strings.Cut(p, ":")
		steps = append(steps, step)
	}
	if want := strings.Fields("1 2 3 4 5 6 7 8"); !slices.Equal(steps, want) {
		t.Errorf("the curve has the steps %v, want %v\n%s", steps, want, j.describe(0, addr))
	}
}
