//go:build unix

package smoke_test

import (
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestKilledWorkerLosesNoTrial(t *testing.T) {
	t.Parallel()
	g := harness.NewGatedSweep(t, "killed-worker", 4, "")
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--lease", "2s")
	doomed := harness.StartWorker(t, addr, "--name", "doomed", "--slots", "2")
	harness.RunInProcess(t, "submit", g.File, "--coordinator", addr).Want(t, 0)
	g.AwaitAttempts(2)
	harness.StartWorker(t, addr, "--name", "heir", "--slots", "2")
	g.AwaitAttempts(4)
	doomed.Kill()
	g.ReleaseTrials()
	harness.RunInProcess(t, "watch", "killed-worker", "--coordinator", addr).Want(t, 0).WantStdout(t, "4 trials: 4 finished")
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "killed-worker", "--coordinator", addr, "--format", "jsonl").Want(t, 0))
	harness.AttemptCounts(t, rows)
	if got := g.StartCounts(); !slices.Equal(got, []int{2, 2, 1, 1}) {
		t.Errorf("the trials began %v times, want two lost and run again", got)
	}
	for _, r := range rows {
		if r.Worker != "heir" {
			t.Errorf("trial %d finished on %s", r.Index, r.Worker)
		}
	}
}

func TestRun(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "bowl", "method: grid\nparameters: {x: {values: [0.9, 0.5, 0.1]}, depth: {value: 0.5}, seed: {value: 0}}")
	o := harness.RunInProcess(t, "run", file, "--home", home, "--slots", "2").Want(t, 0)

	for _, line := range []string{"bowl: 3 trials: 3 finished in ", "\nbest trial: 1 (loss 0 at step "} {
		if !strings.Contains(o.Out, line) {
			t.Errorf("standard output lacks %q:\n%s", line, o.Out)
		}
	}
	// The table begins with the best.
	_, table, _ := strings.Cut(o.Out, "\ntrial ")
	if _, rows, _ := strings.Cut(table, "\n"); !strings.HasPrefix(strings.TrimSpace(rows), "1 ") {
		t.Errorf("the best trial is not the first:\n%s", o.Out)
	}
	for _, line := range []string{
		"bowl: 3 trials, grid over x (0.9, 0.5, 0.1); minimize loss; 2 at a time\ndashboard: ",
		"\nnext:       `swath extend bowl --home " + home + " --best 3 --seeds 5` checks the ranking (12 trials)\n",
	} {
		if !strings.Contains(o.Err, line) {
			t.Errorf("standard error lacks %q:\n%s", line, o.Err)
		}
	}
	if last := o.Err[strings.LastIndex(strings.TrimSpace(o.Err), "\n")+1:]; !strings.HasPrefix(last, "next: ") {
		t.Errorf("the last line is %q", last)
	}
	// The home answers when nothing runs.
	rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "bowl", "--home", home, "--format", "jsonl").Want(t, 0))
	if len(rows) != 3 || rows[0].Index != 1 || rows[0].Metrics["loss"] != 0.0 || rows[0].Params["x"] != 0.5 {
		t.Errorf("results are %+v", rows)
	}
	o = harness.RunInProcess(t, "series", "bowl", "--metric", "loss", "--trial", "1", "--home", home, "--format", "csv").Want(t, 0)
	if n := strings.Count(o.Out, ",1,loss,"); n != 10 {
		t.Errorf("series has %d points of trial 1, want 10:\n%s", n, o.Out)
	}
}
