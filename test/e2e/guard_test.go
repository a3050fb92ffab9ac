//go:build e2e

package e2e_test

import (
	"testing"

	"swath/test/harness"
)

func TestPlanSaysWhetherThePrunerHasTheGuard(t *testing.T) {
	t.Parallel()
	for rule, want := range map[string]string{"{type: median}": "has the guard", "{type: asha, guard: false}": "has no guard"} {
		p := newPlainRuns(t, "method: grid\nparameters: {x: {value: 1}}\nearly_terminate: "+rule, "echo loss=$x")
		p.do("plan FILE").WantStderr(t, "early_terminate "+want)
	}
}

// The limit cancels the good trial. The hopeless one that it has stopped must not win instead.
func TestTrialThatARunningOneStoppedDoesNotWin(t *testing.T) {
	t.Parallel()
	p := newPlainRuns(t, "method: grid\ntime_limit: 20s\nearly_terminate: {type: asha}\nparameters: {x: {values: [1, 50]}}",
		`epoch=0; while epoch=$((epoch + 1)); do echo "epoch=$epoch loss=$x.5"; sleep 0.2; done`)
	harness.RunInProcess(t, "run", p.file, "--slots", "2", "--home", p.home).Want(t, 1).WantStdout(t, "1 stopped early", "no finished trial has a result")
	p.do("reread s") // it computes the results again
	harness.RunInProcess(t, "best", "s", "--home", p.home).Want(t, 2).WantStderr(t, "has no winner, because no feasible configuration has a result")
}
