//go:build e2e

package e2e_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"swath/test/harness"
)

// modelSweep has three trials, of which trial 1 is the best. Each saves a model after its last metric, once as a checkpoint and once as a
// large artifact.
const modelSweep = `name: s
method: grid
metric: {name: loss}
parameters: {lr: {values: [2, 1, 3]}}
command:
  - /bin/sh
  - -c
  - |
    echo loss=$lr
    echo "weights $lr" > "$SWATH_CHECKPOINT_DIR/model"
    head -c 17000000 /dev/zero > "$SWATH_ARTIFACT_DIR/large"
`

func TestBestModelIsKeptOnThisMachine(t *testing.T) {
	t.Setenv("SWATH_ARTIFACT_QUOTA", "2MiB")
	home, out := t.TempDir(), t.TempDir()
	swath := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	kept := filepath.Join(home, "artifacts", "s", "1")
	swath("run", harness.WriteTempFile(t, "s.yaml", modelSweep)).Want(t, 0).
		WantStdout(t, "best trial: 1 ", "swath checkpoints get s/best ", "swath artifacts get s/best ")
	swath("checkpoints", "get", "s/best", "--out", filepath.Join(out, "model")).Want(t, 0)
	if b, err := os.ReadFile(filepath.Join(out, "model", "model")); string(b) != "weights 1\n" || err != nil {
		t.Errorf("the best model is %q, %v", b, err)
	}
	swath("checkpoints", "get", "s/0", "--out", filepath.Join(out, "beaten")).Want(t, 0).WantStderr(t, "loss 2")

	swath("artifacts", "get", "s/best", "--out", out).Want(t, 0)
	swath("artifacts", "get", "s/best", "--out", out).Want(t, 0).WantStderr(t, "saved 0 of 1")
	original, _ := os.Stat(filepath.Join(kept, "large"))
	stored, _ := filepath.Glob(filepath.Join(home, "gathered", "*", "1", "*"))
	if len(stored) != 1 {
		t.Fatalf("the coordinator stores %v, want one file", stored)
	}
	if info, err := os.Stat(stored[0]); err != nil || !os.SameFile(original, info) {
		t.Errorf("%s is not a link to the worker's file: %v", stored[0], err)
	}

	swath("logs", "s/best").Want(t, 0).WantStdout(t, "loss=1")
	swath("explain", "s/best").Want(t, 0)
	swath("compare", "s/best", "s/0").Want(t, 0)
	swath("series", "s/best", "--format", "csv").Want(t, 0).WantStdout(t, ",1,")
	swath("tag", "s/best", "winner").Want(t, 0)
	swath("results", "s", "--columns", "index,tags", "--format", "csv").Want(t, 0).WantStdout(t, "1,winner")
	swath("discard", "s/best").Want(t, 0).WantStderr(t, "swath discard s/1 ")
	swath("logs", "s/best").Want(t, 0).WantStdout(t, "loss=2")
}

// Users fine-tune a fetched model and save it under the same name, which writes in place.
func TestFetchedFilesAreCopies(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	swath := func(args ...string) harness.Outcome { return harness.RunInProcess(t, append(args, "--home", home)...) }
	swath("run", harness.WriteTempFile(t, "s.yaml", modelSweep)).Want(t, 0)
	large := make([]byte, 17_000_000)
	for _, test := range []struct {
		name, command, file string
		content             []byte
		oldLink             string // a hard link that an earlier release left in the output directory
	}{
		{"checkpoint", "checkpoints", "model", []byte("weights 1\n"), ""},
		{"artifact", "artifacts", "large", large, ""},
		{"artifact that was partly linked", "artifacts", "large", large, "large.part"},
	} {
		first, second := t.TempDir(), t.TempDir()
		if test.oldLink != "" {
			if err := os.Link(filepath.Join(home, "artifacts", "s", "1", test.file), filepath.Join(first, test.oldLink)); err != nil {
				t.Fatal(err)
			}
		}
		swath(test.command, "get", "s/best", "--out", first).Want(t, 0)
		if err := os.WriteFile(filepath.Join(first, test.file), bytes.Repeat([]byte("x"), len(test.content)), 0o644); err != nil {
			t.Fatal(err)
		}
		swath(test.command, "get", "s/best", "--out", second).Want(t, 0)
		if got, err := os.ReadFile(filepath.Join(second, test.file)); err != nil || !bytes.Equal(got, test.content) {
			t.Fatalf("%s: overwriting the fetched file changed the stored one (error %v)", test.name, err)
		}
	}
}

func TestBestModelComesFromAnotherMachine(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	_, addr := harness.StartCoordinator(t, t.TempDir(), "--artifact-quota", "20MB")
	harness.StartWorker(t, addr, "--slots", "1", "--name", "far")
	swath := func(args ...string) harness.Outcome {
		return harness.RunInProcess(t, append(args, "--coordinator", addr)...)
	}
	swath("submit", harness.WriteTempFile(t, "s.yaml", modelSweep)).Want(t, 0)
	swath("watch", "s").Want(t, 0).WantStdout(t, "swath checkpoints get s/best", "swath artifacts get s/best")
	swath("checkpoints", "get", "s/best", "--out", filepath.Join(out, "model")).Want(t, 0)
	swath("artifacts", "get", "s/best", "--out", out).Want(t, 0)
	if info, err := os.Stat(filepath.Join(out, "large")); err != nil || info.Size() != 17_000_000 {
		t.Errorf("the large artifact: %v, %v", info, err)
	}
	swath("artifacts", "get", "s/0", "--out", filepath.Join(out, "beaten")).Want(t, 2).WantStderr(t, `"large"`, "on worker far, in artifacts/s/0")
}

// A script that announces its checkpoints may save the final model beside them.
func TestModelSavedAfterTheLastCheckpointIsKept(t *testing.T) {
	t.Parallel()
	home, out := t.TempDir(), t.TempDir()
	harness.RunInProcess(t, "run", "--home", home, harness.WriteTempFile(t, "s.yaml", `name: s
method: grid
metric: {name: loss}
parameters: {lr: {values: [1]}}
command:
  - /bin/sh
  - -c
  - |
    echo state > "$SWATH_CHECKPOINT_DIR/epoch-1"
    echo '{"loss": 1, "step": 1}' >> "$SWATH_REPORT"
    echo '{"checkpoint": "epoch-1", "step": 1}' >> "$SWATH_REPORT"
    echo weights > "$SWATH_CHECKPOINT_DIR/model"
`)).Want(t, 0)
	harness.RunInProcess(t, "checkpoints", "get", "s/best", "--out", out, "--home", home).Want(t, 0)
	for _, name := range []string{"epoch-1", "model"} {
		if _, err := os.Stat(filepath.Join(out, name)); err != nil {
			t.Error(err)
		}
	}
}
