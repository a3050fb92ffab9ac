//go:build e2e && unix

package e2e_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/test/harness"
)

const (
	oneStepViT = `name: tiny
method: grid
trainer: vit
metric: {name: test_accuracy, goal: maximize}
parameters: {dataset: {value: shapes}, train_images: {value: 10}, test_images: {value: 10}, batch_size: {value: 10}, encoder_layers: {value: 1},
  embed_dim: {value: 12}, mlp_dim: {value: 8}, image_size: {value: 8}, epochs: {value: 1}}
`
	fallbackWarning = "training fell back to the CPU"
)

// useGPUsWithBrokenDriver simulates GPUs whose driver cannot be loaded, even on a machine that has a real one.
func useGPUsWithBrokenDriver(t *testing.T) {
	t.Helper()
	standInGPUs(t)
	t.Setenv("LD_LIBRARY_PATH", filepath.Dir(harness.WriteTempFile(t, "libcuda.so.1", "")))
}

func TestOnlyAnOptionalGPUFallsBackToTheCPU(t *testing.T) {
	useGPUsWithBrokenDriver(t)
	for _, c := range []struct {
		keys, flags string
		exitCode    int
		fallsBack   bool
	}{
		{fallsBack: true},
		{flags: "--slots 2", fallsBack: true},
		{flags: "--gpus none"},
		{flags: "--set device=cpu"},
		{keys: "resources: {gpus: 0}"},
		{flags: "--set device=gpu --set device=cpu --gpus none"},
		{keys: "resources: {gpus: 1}", exitCode: 1},
		{flags: "--set device=gpu", exitCode: 1},
		{keys: "resources: {gpus: 0}", flags: "--set device=gpu", exitCode: 1},
	} {
		home := t.TempDir()
		run := []string{"run", harness.WriteTempFile(t, "a.yaml", oneStepViT+c.keys+"\nretries: 0\n"), "--home", home}
		harness.RunInProcess(t, append(run, strings.Fields(c.flags)...)...).Want(t, c.exitCode)
		status := harness.RunInProcess(t, "status", "tiny", "--json", "--home", home)
		if got := strings.Contains(status.Out, fallbackWarning); got != c.fallsBack {
			t.Errorf("%+v: warning of a fallback: %t, want %t\n%s", c, got, c.fallsBack, status.Out)
		}
		results := harness.RunInProcess(t, "results", "tiny", "--columns", "index,gpu", "--format", "csv", "--home", home)
		if c.exitCode == 0 && strings.Contains(results.Want(t, 0).Out, "H200") {
			t.Errorf("%+v: the results of a training on the CPU name a GPU\n%s", c, results.Out)
		}
	}
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "a.yaml", oneStepViT+"repeat: 2\n"), "--home", t.TempDir(), "--gpus", "1", "--cpus", "8").
		Want(t, 0).WantStderr(t, "1 at a time")
	contradiction := strings.Replace(oneStepViT, "{dataset", "{device: {value: gpu}, dataset", 1) + "resources: {gpus: 0}\n"
	harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "a.yaml", contradiction)).Want(t, 2).WantStderr(t, "add resources: {gpus: 1}")
	harness.RunInProcess(t, "plan", harness.WriteTempFile(t, "a.yaml", oneStepViT), "--set", "precision=bf16").Want(t, 0).
		WantStderr(t, "beside 2 idle GPU", "--set device=gpu")
}

func TestAFallbackIsReportedWhileTheTrialRuns(t *testing.T) {
	useGPUsWithBrokenDriver(t)
	_, addr := harness.StartCoordinator(t, t.TempDir())
	worker := harness.StartWorker(t, addr)
	defer worker.Stop()
	t.Setenv("SWATH_COORDINATOR", addr)
	harness.RunInProcess(t, "submit", harness.WriteTempFile(t, "a.yaml", oneStepViT), "--set", "epochs=100000", "--set", "train_images=1000").Want(t, 0)
	testutil.WaitUntil(t, "the warning", func() bool {
		return strings.Contains(harness.RunInProcess(t, "status", "tiny", "--json").Out, fallbackWarning)
	})
	host, _ := os.Hostname()
	harness.RunInProcess(t, "status", "tiny", "--json").WantStdout(t, "on "+host+": ", "libcuda", "swath doctor")
	harness.RunInProcess(t, "cancel", "tiny").Want(t, 0)
}

// The step gpu runs this test.
func TestAChangeBetweenEmulatedGPUsAndTheCPUIsReported(t *testing.T) {
	useEmulatedGPUs(t)
	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "a.yaml", oneStepViT)).Want(t, 0)
	harness.RunInProcess(t, "logs", "tiny/0").WantStderr(t, "training on a GPU")

	harness.RunInProcess(t, "run", harness.WriteTempFile(t, "c.yaml", oneStepViT), "--name", "slots", "--slots", "2", "--set", "learning_rate=0.002").Want(t, 0)
	harness.RunInProcess(t, "results", "slots", "--columns", "index,gpu", "--format", "csv").WantStdout(t, "H200")

	faulty := harness.WriteTempFile(t, "b.yaml", oneStepViT+"env: {SWATH_CUDA_FAULT: 'adam 1.001'}\n")
	harness.RunInProcess(t, "run", faulty, "--name", "faulty").Want(t, 0)
	harness.RunInProcess(t, "status", "faulty", "--json").WantStdout(t, fallbackWarning, "failed its self-check")

	t.Setenv("SWATH_GPUS", "none")
	harness.RunInProcess(t, "extend", "tiny/0", "epochs=2").Want(t, 0)
	harness.RunInProcess(t, "results", "tiny").WantStderr(t, "partly on a GPU")
}
