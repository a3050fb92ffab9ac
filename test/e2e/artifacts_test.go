//go:build e2e

package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// The pictures of two machines are in one place, and can be taken from there.
func TestArtifactsOfTwoWorkers(t *testing.T) {
	home, out := t.TempDir(), filepath.Join(t.TempDir(), "pictures")
	_, addr := harness.StartCoordinator(t, home, "--artifact-quota", "100KB")
	for _, name := range []string{"one", "two"} {
		harness.StartWorker(t, addr, "--slots", "1", "--name", name)
	}
	file := harness.WriteTempFile(t, "pics.yaml", `name: pics
method: grid
metric: {name: loss}
parameters: {lr: {values: [1, 2, 3, 4]}}
command:
  - /bin/sh
  - -c
  - |
    cd "$SWATH_ARTIFACT_DIR"; mkdir samples
    echo $SWATH_INDEX > samples/epoch-9.png; echo $SWATH_INDEX$SWATH_INDEX > samples/epoch-10.png; head -c 2000 /dev/zero > model
    sleep 0.3; echo loss=1
`)
	harness.RunInProcess(t, "submit", file, "--coordinator", addr).Want(t, 0)
	harness.RunInProcess(t, "watch", "pics", "--coordinator", addr).Want(t, 0)
	list := harness.RunInProcess(t, "artifacts", "pics", "--coordinator", addr).Want(t, 0)
	list.WantStdout(t, "epoch 9 ", "epoch 10 ", "worker one", "worker two")
	if strings.Index(list.Out, "epoch-9") > strings.Index(list.Out, "epoch-10") {
		t.Error("epoch 10 stands before epoch 9")
	}
	if n := strings.Count(list.Out, "coordinator"); n != 8 {
		t.Errorf("the coordinator has %d files, want 8:\n%s", n, list.Out)
	}
	harness.RunInProcess(t, "artifacts", "pics/2", "--json", "--coordinator", addr).Want(t, 0).
		WantStdout(t, `{"index":2,"name":"samples/epoch-9.png","epoch":9,"bytes":2,`, `"kept":false`)

	harness.RunInProcess(t, "artifacts", "get", "pics", "*.png", "--out", out, "--coordinator", addr).Want(t, 0).WantStderr(t, "saved 8 of 8 artifacts")
	for i := range 4 {
		for epoch, want := range map[int]string{9: fmt.Sprintln(i), 10: fmt.Sprintf("%d%[1]d\n", i)} {
			b, err := os.ReadFile(filepath.Join(out, fmt.Sprint(i), "samples", fmt.Sprintf("epoch-%d.png", epoch)))
			if string(b) != want || err != nil {
				t.Errorf("epoch %d of trial %d is %q, %v", epoch, i, b, err)
			}
		}
	}
	harness.RunInProcess(t, "artifacts", "get", "pics", "*.png", "--out", out, "--coordinator", addr).Want(t, 0).WantStderr(t, "saved 0 of 8")
	// Files of the user's own are left alone.
	mine := filepath.Join(out, "0", "samples", "epoch-9.png")
	if err := os.WriteFile(mine, []byte("mine"), 0o644); err != nil {
		t.Fatal(err)
	}
	harness.RunInProcess(t, "artifacts", "get", "pics", "--out", out, "--coordinator", addr).Want(t, 2).WantStderr(t, "--force")
	if b, err := os.ReadFile(mine); string(b) != "mine" || err != nil {
		t.Errorf("the user's file is %q, %v", b, err)
	}
	harness.RunInProcess(t, "artifacts", "get", "pics", "--out", out, "--force", "--coordinator", addr).Want(t, 2).WantStderr(t, "saved 1 of 8", `"model"`, "and 3 more")
	harness.RunInProcess(t, "artifacts", "get", "pics/1", "model", "--out", out, "--coordinator", addr).Want(t, 2).WantStderr(t, "on worker")
	harness.RunInProcess(t, "artifacts", "nope", "--coordinator", addr).Want(t, 2).WantStderr(t, `no sweep "nope"`)
	harness.RunInProcess(t, "rm", "pics", "--yes", "--coordinator", addr).Want(t, 0)
	if left, err := os.ReadDir(filepath.Join(home, "gathered")); err != nil || len(left) != 0 {
		t.Errorf("left of the removed sweep: %v, %v", left, err)
	}
}

// A script that takes its output path from an option writes into the trial's directories.
func TestDirectoriesInACommand(t *testing.T) {
	t.Parallel()
	file := harness.WriteTempFile(t, "made.yaml", "name: made\nmethod: grid\ncommand: [mkdir, \"${artifacts}/model-${index}\", \"${envvar:SWATH_CHECKPOINT_DIR}/a\"]\nparameters: {x: {values: [1, 2]}}\n")
	home := t.TempDir()
	harness.RunInProcess(t, "run", file, "--home", home).Want(t, 0).WantStdout(t, "2 finished")
	for _, name := range []string{"0/model-0", "1/model-1"} {
		if st, err := os.Stat(filepath.Join(home, "artifacts", "made", name)); err != nil || !st.IsDir() {
			t.Errorf("the folder %s: %v", name, err)
		}
	}
}
