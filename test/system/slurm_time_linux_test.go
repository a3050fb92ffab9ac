//go:build system

package system_test

import (
	"fmt"
	"testing"

	"swath/test/harness"
)

// A trial that outlasts the partition's default time gets a longer job. A job that a maintenance would block starts with less time.
func TestSlurmJobsFitTheirTrials(t *testing.T) {
	t.Parallel()
	s := harness.Slurm{T: t, Env: []string{startSlurm(t, "PartitionName=brief Nodes=node1,node2 DefaultTime=1 MaxTime=600")}}
	s.Run("scontrol", "create", "reservation", "StartTime=now+100minutes", "Duration=60", "Flags=MAINT", "Nodes=ALL", "Users=root")
	// A trial's value is the time limit of its job, in minutes.
	const script = `minutes=$(squeue --noheader --jobs="$SLURM_JOB_ID" --format=%l | awk -F: '{ print NF == 3 ? 60 * $1 + $2 : $1 }')
while test "$minutes" = 1; do sleep 1; done
echo "minutes=$minutes"`
	for name, c := range map[string]struct{ keys, where string }{
		"raised":    {"", `minutes == 4 and attempts == 2 and worker contains "-longer1-"`},
		"shortened": {"timeout: 1h", "minutes > 70 and minutes <= 100 and attempts == 1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := t.TempDir()
			harness.StartCoordinator(t, home, "--http", "off")
			file := fmt.Sprintf("method: grid\nmetric: {name: minutes, goal: minimize}\nparameters: {x: {value: 1}}\ncommand: [sh, -c, %q]\n%s\n", script, c.keys)
			harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "s.yaml", file), "--home", home).Want(t, 0)
			l := harness.Slurm{T: t, Env: s.Env}.Launch("--home", home, "--", "--partition=brief")
			harness.RunInProcess(t, "watch", "s", "--home", home).Want(t, 0).WantStdout(t, "1 finished")
			harness.RunInProcess(t, "results", "s", "--home", home, "--where", c.where, "--format", "jsonl").Want(t, 0).WantStdout(t, `"finished"`)
			t.Log(l.Stop().Want(t, 0).Err)
		})
	}
}
