//go:build system

package system_test

import (
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/launch"
	"swath/test/harness"
)

// After swath up with other options, a job finishes its trial and makes room for a new job, even if the coordinator restarts again.
func TestUpDrainsOutdatedSlurmJobs(t *testing.T) {
	t.Parallel()
	s := harness.Slurm{T: t, Env: []string{startSlurm(t), harness.AsProgram + "=1"}}
	home, data := t.TempDir(), t.TempDir()
	up := func(flags ...string) string {
		return s.Run(harness.TestBinary(t), slices.Concat([]string{"up", "--home", home, "--http", "off", "--launch", "slurm", "--max", "1", "--idle-exit", "1h"}, flags)...)
	}
	t.Cleanup(func() { s.Run(harness.TestBinary(t), "down", "--home", home) })
	up("--listen", "0.0.0.0:0")
	g := harness.NewGatedSweep(t, "s", 2, "")
	harness.RunInProcess(t, "submit", g.File, "--home", home).Want(t, 0)
	g.AwaitAttempts(1)
	oldJob := s.Run("squeue", "--noheader", "--format=%i")

	// Each new --lease restarts the coordinator.
	s.Env = append(s.Env, "SBATCH_PARTITION=main")
	if out := up("--lease", "61s"); strings.Contains(out, "draining") {
		t.Errorf("up from another environment should drain nothing:\n%s", out)
	}
	for _, lease := range []string{"61s", "62s"} {
		if out := up("--lease", lease, "--label", "jobs=new", "--data", data); !strings.Contains(out, "draining 1 Slurm job ") {
			t.Errorf("up should report one outdated job:\n%s", out)
		}
		testutil.WaitUntil(t, "the worker to reconnect and be drained", func() bool {
			return strings.Contains(harness.RunInProcess(t, "workers", "--home", home, "--json").Out, launch.OutdatedJobReason)
		})
	}

	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "2 finished")
	newJob := s.Run("squeue", "--noheader", "--format=%i")
	if slices.Contains(strings.Fields(newJob), oldJob) {
		t.Fatalf("job %s should have ended, but the jobs are %q", oldJob, newJob)
	}
	harness.RunInProcess(t, "results", "s", "--home", home, "--columns", "x,worker", "--format", "csv").Want(t, 0).WantStdout(t, "0,slurm-"+oldJob, "1,slurm-"+newJob)
	if got := g.StartCounts(); !slices.Equal(got, []int{1, 1}) {
		t.Errorf("the trials started %v times, want once each", got)
	}
	if script := s.Run("scontrol", "write", "batch_script", newJob, "-"); !strings.Contains(script, data) {
		t.Errorf("the new job should have --data %s:\n%s", data, script)
	}
}
