//go:build e2e && unix

package e2e_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
	"swath/trainer/checkpoint"
	"swath/trainer/device/devicetest"
)

// largeViT has a checkpoint of 50 MB, and epochs of one short step. Its loss falls, so its first epoch is its best.
const largeViT = `name: large
method: grid
trainer: vit
metric: {name: train_loss, goal: maximize}
parameters: {dataset: {value: shapes}, train_images: {value: 10}, test_images: {value: 10}, batch_size: {value: 10}, encoder_layers: {value: 1},
  embed_dim: {value: 240}, mlp_dim: {value: 8192}, image_size: {value: 8}, patch_size: {value: 8}, dropout: {value: 0}, learning_rate: {value: 0.00001}, epochs: {value: 3}}
`

// fetchModel runs checkpoints get, and reads the model.
func fetchModel(t *testing.T, args ...string) *checkpoint.Checkpoint {
	t.Helper()
	out := filepath.Join(t.TempDir(), "model")
	harness.RunInProcess(t, append([]string{"checkpoints", "get", "--out", out}, args...)...).Want(t, 0)
	c, err := checkpoint.ReadLatest(out)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// wantSameTensors checks that want has all tensors of got.
func wantSameTensors(t *testing.T, got, want *checkpoint.Checkpoint) {
	t.Helper()
	if got.Step != want.Step || len(got.Tensors) == 0 {
		t.Fatalf("got %d tensors of step %d, want step %d", len(got.Tensors), got.Step, want.Step)
	}
	for _, tensor := range got.Tensors {
		if data, err := want.Tensor(tensor.Name, len(tensor.Data)); !slices.Equal(tensor.Data, data) {
			t.Fatalf("the tensor %s differs (%v)", tensor.Name, err)
		}
	}
}

func TestTheBestEpochIsFetchedAlthoughItsCheckpointIsSkipped(t *testing.T) {
	t.Setenv("SWATH_HOME", t.TempDir())
	t.Setenv("SWATH_GPUS", "none")
	file := harness.WriteTempFile(t, "a.yaml", largeViT)
	harness.RunInProcess(t, "run", file, "--name", "short", "--set", "epochs=1").Want(t, 0)
	want := fetchModel(t, "short/best")
	for name, keys := range map[string]string{"default": "", "kept": "checkpoints: {keep_best: 1}\n"} {
		harness.RunInProcess(t, "run", harness.WriteTempFile(t, "b.yaml", largeViT+keys), "--name", name, "--no-reuse").Want(t, 0)
		wantSameTensors(t, fetchModel(t, name+"/best"), want)
		harness.RunInProcess(t, "extend", name+"/0", "epochs=4").Want(t, 0)
		harness.RunInProcess(t, "logs", name+"/1").WantStderr(t, "resuming from a checkpoint", "step=3")
	}
}

// The learning rate grows until the loss overflows, long after the first epoch, which is the best.
func TestADivergedTrialKeepsItsBestEpoch(t *testing.T) {
	t.Setenv("SWATH_HOME", t.TempDir())
	t.Setenv("SWATH_GPUS", "none")
	file := harness.WriteTempFile(t, "a.yaml", `name: s
method: grid
trainer: vit
metric: {name: test_loss, goal: minimize}
parameters: {dataset: {value: shapes}, train_images: {value: 100}, test_images: {value: 10}, batch_size: {value: 10}, encoder_layers: {value: 1},
  embed_dim: {value: 240}, mlp_dim: {value: 3000}, image_size: {value: 8}, patch_size: {value: 8}, dropout: {value: 0},
  optimizer: {value: sgd}, warmup_epochs: {value: 12}, learning_rate: {value: 3}, epochs: {value: 12}}
`)
	harness.RunInProcess(t, "run", file).Want(t, 1).WantStdout(t, "diverged")
	if model := fetchModel(t, "s/0"); model.Step != 10 {
		t.Errorf("got the model of step %d, want that of the first epoch", model.Step)
	}
}

func useEmulatedGPUs(t *testing.T) {
	t.Helper()
	t.Setenv(devicetest.Required, deviceTests)
	devicetest.UseCUDAEmulator(t, harness.InCheckout("trainer/device"))
	standInGPUs(t)
	t.Setenv("SWATH_HOME", t.TempDir())
}

// The step gpu runs this test.
func TestATrialWaitsForFullEmulatedGPUs(t *testing.T) {
	useEmulatedGPUs(t)
	for _, full := range []string{"context", "memory"} {
		file := harness.WriteTempFile(t, "a.yaml", oneStepViT+"env: {SWATH_CUDA_FULL: "+full+"}\n")
		run := harness.Start(t, "run", file, "--name", full)
		log := func() string { return harness.RunInProcess(t, "logs", full+"/0").Transcript() }
		testutil.WaitUntil(t, "the trial to wait", func() bool { return strings.Contains(log(), "waiting for free GPU memory") })
		run.Stop()
		if text := log(); strings.Contains(text, "on the CPU") || strings.Contains(text, "self-check") || !strings.Contains(text, "interrupted before training") {
			t.Errorf("without room for %s, the log is:\n%s", full, text)
		}
	}
}

// The step gpu runs this test.
func TestATrialOnEmulatedGPUsSavesWhenStoppedAndResumesExactly(t *testing.T) {
	useEmulatedGPUs(t)
	file := harness.WriteTempFile(t, "a.yaml", oneStepViT)
	run := []string{"run", file, "--set", "device=gpu", "--set", "train_images=60", "--set", "batch_size=1", "--set", "report_every=1"}
	stopped := harness.Start(t, run...)
	testutil.WaitUntil(t, "the first step", func() bool {
		return strings.Count(harness.RunInProcess(t, "series", "tiny", "--metric", "loss", "--format", "csv").Out, "\n") > 1
	})
	stopped.Stop()
	log := harness.RunInProcess(t, "logs", "tiny/0").WantStderr(t, "training on a GPU", "progress is saved")
	if strings.Contains(log.Transcript(), "driver") {
		t.Errorf("a stop is blamed on the driver:\n%s", log.Transcript())
	}

	harness.RunInProcess(t, run...).Want(t, 0)
	harness.RunInProcess(t, "logs", "tiny/0").WantStderr(t, "training on a GPU", "resuming from a checkpoint")
	harness.RunInProcess(t, append(run, "--name", "whole", "--no-reuse")...).Want(t, 0)
	wantSameTensors(t, fetchModel(t, "tiny/0", "--last"), fetchModel(t, "whole/0", "--last"))
}
