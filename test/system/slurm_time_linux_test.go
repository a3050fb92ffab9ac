//go:build system

package system_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/launch"
	"swath/test/harness"
)

// A trial that outlasts the partition's default time gets a longer job. A job that a reservation would block starts with less time, and one
// that backfill starts gets its whole time.
func TestSlurmJobsFitTheirTrials(t *testing.T) {
	t.Parallel()
	reserve := func(options ...string) func(harness.Slurm) {
		return func(s harness.Slurm) {
			s.Run("scontrol", append([]string{"create", "reservation", "StartTime=now+100minutes", "Duration=60", "Users=root"}, options...)...)
		}
	}
	// One node is busy for nine hours, and an earlier job waits for both. So only backfill can start a job on the other.
	occupy := func(s harness.Slurm) {
		s.Run("sbatch", "--partition=brief", "--output=/dev/null", "--nodelist=node2", "--exclusive", "--time=540", "--wrap=sleep 32400")
		testutil.WaitUntil(s.T, "a node to be busy", func() bool { return s.Run("squeue", "--noheader", "--format=%T") == "RUNNING" })
		s.Run("sbatch", "--partition=brief", "--output=/dev/null", "--nodes=2", "--exclusive", "--wrap=true")
	}
	// A trial reports the time limit of its job, in minutes, and whether backfill has started it.
	const script = `minutes=$(squeue --noheader --jobs="$SLURM_JOB_ID" --format=%l | awk -F: '{ print NF == 3 ? 60 * $1 + $2 : $1 }')
while test "$minutes" = 1; do sleep 1; done
echo "minutes=$minutes backfilled=$(scontrol show job "$SLURM_JOB_ID" | grep -c Scheduler=Backfill)"`
	const shortened = "minutes > 70 and minutes <= 100 and attempts == 1"
	for name, c := range map[string]struct {
		prepare     func(harness.Slurm)
		keys, where string
	}{
		"raised":      {func(harness.Slurm) {}, "", `minutes == 4 and attempts == 2 and worker contains "-longer1-"`},
		"maintenance": {reserve("Flags=MAINT", "Nodes=ALL"), "timeout: 1h", shortened},
		"reservation": {reserve("Nodes=node1,node2"), "timeout: 1h", shortened},
		"backfilled":  {occupy, "timeout: 1h", "minutes == 182 and backfilled == 1 and attempts == 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := harness.Slurm{T: t, Env: []string{startSlurm(t, "PartitionName=brief Nodes=node1,node2 DefaultTime=1 MaxTime=600")}}
			c.prepare(s)
			home := t.TempDir()
			harness.StartCoordinator(t, home, "--http", "off")
			file := fmt.Sprintf("method: grid\nmetric: {name: minutes, goal: minimize}\nparameters: {x: {value: 1}}\ncommand: [sh, -c, %q]\n%s\n", script, c.keys)
			harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "s.yaml", file), "--home", home).Want(t, 0)
			l := s.Launch("--home", home, "--", "--partition=brief")
			harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
			t.Log(harness.RunInProcess(t, "results", "s", "--home", home, "--format", "jsonl").Out)
			harness.RunInProcess(t, "results", "s", "--home", home, "--where", c.where, "--format", "jsonl").Want(t, 0).WantStdout(t, `"finished"`)
			t.Log(l.Stop().Want(t, 0).Err)
		})
	}
}

// The end of a job whose limit was raised after its launch is Slurm's, in any time zone.
func TestSlurmKnowsTheEndOfAJob(t *testing.T) {
	s := harness.Slurm{T: t, Env: []string{startSlurm(t)}}
	job := s.Run("sbatch", "--parsable", "--output=/dev/null", "--time=10", "--wrap=sleep 600")
	testutil.WaitUntil(t, "the job to run", func() bool { return s.Run("squeue", "--noheader", "--format=%T") == "RUNNING" })
	s.Run("scontrol", "update", "JobId="+job, "TimeLimit=3-0")
	now := time.Now()
	t.Setenv("SLURM_CONF", strings.TrimPrefix(s.Env[0], "SLURM_CONF="))
	t.Setenv("SLURM_JOB_ID", job)
	t.Setenv("SLURM_JOB_END_TIME", fmt.Sprint(now.Add(10*time.Minute).Unix()))
	t.Setenv("SLURM_TIME_FORMAT", "relative")
	t.Setenv("TZ", "JST-9")
	if left := launch.AllocationEnd(t.Context(), now).Sub(now); left.Round(time.Hour) != 72*time.Hour {
		t.Errorf("the job has %s left, want three days", left)
	}
}
