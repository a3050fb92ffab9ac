//go:build e2e && unix

package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

const largeModels = `name: s
method: grid
metric: {name: loss, goal: minimize}
parameters: {x: {values: [2, 1, 3]}}
command: [sh, -c, 'yes "model $0" | head -c 300000 >$SWATH_CHECKPOINT_DIR/model; echo $0 >$SWATH_ARTIFACT_DIR/plot; echo loss=$0', "${x}"]
`

func wantModel(t *testing.T, dir, prefix string) {
	t.Helper()
	if got, err := os.ReadFile(filepath.Join(dir, "model")); err != nil || len(got) != 300000 || !strings.HasPrefix(string(got), prefix) {
		t.Errorf("%s has %.20q (%d bytes, %v), want %q", dir, got, len(got), err, prefix)
	}
}

func filesNamed(t *testing.T, pattern ...string) []string {
	t.Helper()
	list, err := filepath.Glob(filepath.Join(pattern...))
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestModelAboveTheQuotaStaysOnTheWorker(t *testing.T) {
	t.Parallel()
	home, out := t.TempDir(), filepath.Join(t.TempDir(), "best")
	do := func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--home", home)...).Want(t, 0)
	}
	do("run", harness.WriteTempFile(t, "s.yaml", largeModels), "--slots", "1", "--config", harness.WriteTempFile(t, "config.yaml", "checkpoint-quota: 100KiB\n")).
		WantStdout(t, "model: ", "only in").WantStderr(t, "trial 1 has its final model only in")
	left := filesNamed(t, home, "worker", "*", "unsent", "*", "model")
	if len(left) != 1 {
		t.Fatalf("the worker has %v, want only the best model", left)
	}
	dir := filepath.Dir(left[0])
	for _, command := range [][]string{{"status", "s"}, {"explain", "s/best"}, {"checkpoints", "s"}} {
		if o := do(command...); !strings.Contains(o.Out+o.Err, dir) {
			t.Errorf("%s does not name %s:\n%s", command, dir, o.Transcript())
		}
	}
	var listed struct{ Path string }
	if err := json.Unmarshal([]byte(do("checkpoints", "s", "--unsent", "--json").Out), &listed); err != nil || listed.Path != dir {
		t.Errorf("listed %+v, %v", listed, err)
	}
	do("checkpoints", "get", "s/best", "--out", out)
	wantModel(t, out, "model 1")

	_, addr := harness.StartCoordinator(t, home) // without the quota
	harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--gpus", "none")
	testutil.WaitUntil(t, "the upload", func() bool { return len(filesNamed(t, home, "worker", "*", "unsent", "*")) == 0 })
	do("checkpoints", "get", "s/best", "--out", out+"2")
	wantModel(t, out+"2", "model 1")
	if o := do("status", "s"); strings.Contains(o.Out+o.Err, "only in") {
		t.Errorf("the warning remains:\n%s", o.Transcript())
	}
}

func TestCleanAndRemoveFreeTheWorkers(t *testing.T) {
	t.Parallel()
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--checkpoint-quota", "100KiB")
	home := harness.WorkerHome(t)
	start := func() *harness.Process {
		return harness.Start(t, "worker", "--home", home, "--coordinator", addr, "--gpus", "none")
	}
	do := func(args ...string) harness.Outcome {
		t.Helper()
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	w := start()
	do("submit", harness.WriteTempFile(t, "s.yaml", largeModels)).Want(t, 0)
	do("watch", "s").Want(t, 0)
	testutil.WaitUntil(t, "the artifacts", func() bool { return len(filesNamed(t, home, "artifacts", "s", "*", "plot")) == 3 })
	do("clean", "s").Want(t, 2).WantStderr(t, "--checkpoints")
	do("clean", "s", "--artifacts").Want(t, 2) // it needs a confirmation
	do("clean", "s", "--artifacts", "--yes").Want(t, 0).WantStdout(t, "deleted the artifacts")
	testutil.WaitUntil(t, "the deletion", func() bool { return len(filesNamed(t, home, "artifacts", "s")) == 0 })
	do("results", "s").Want(t, 0).WantStdout(t, "finished")
	w.Stop()
	if left := filesNamed(t, home, "worker", "*", "unsent", "*", "model"); len(left) != 1 {
		t.Fatalf("the worker has %v, want the best model", left)
	}
	do("rm", "s", "--yes").Want(t, 0)
	start()
	testutil.WaitUntil(t, "the deletion", func() bool { return len(filesNamed(t, home, "worker", "*", "unsent", "*")) == 0 })
}
