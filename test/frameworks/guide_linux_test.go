//go:build e2e

package frameworks_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"swath/test/harness"
	"swath/trainer/datatest"
	"swath/trainer/device/devicetest"
)

// smallModels has the values that make the guide's sweeps small enough for an emulated GPU.
var smallModels = map[string]string{
	"vit.yaml":   "dataset=folder:pets classes=2 train_images=0 test_images=0 image_size=8 embed_dim=8 mlp_dim=8 encoder_layers=1 batch_size=9 epochs=1",
	"dcgan.yaml": "train_images=8 image_size=16 generator_features=4 discriminator_features=4 latent_dim=4 batch_size=4 epochs=1",
}

// The test runs the guide's own files and commands. Both workers start outside the project, and one has an emulated GPU.
func TestTheViTAndDCGANGuide(t *testing.T) {
	skipWithoutPyTorch(t)
	root := harness.InCheckout(".")
	guide, err := os.ReadFile(filepath.Join(root, "docs/guides/vit-and-dcgan.md"))
	if err != nil {
		t.Fatal(err)
	}
	startGuideCluster(t, root)
	enterGuideProject(t)

	for _, block := range regexp.MustCompile("(?s)```yaml title=\"(.*?)\"\n(.*?)```").FindAllSubmatch(guide, -1) {
		if err := os.WriteFile(string(block[1]), block[2], 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var printed strings.Builder
	for _, line := range regexp.MustCompile(`(?m)^(swath|python|go|\./\w+) .*`).FindAllString(string(guide), -1) {
		printed.WriteString(runGuideCommand(t, strings.ReplaceAll(line, "/path/to/swath", root)))
	}

	if len(regexp.MustCompile(`photo\.jpg\s+(cat|dog)\s`).FindAllString(printed.String(), -1)) != 2 {
		t.Errorf("want the photo to be a cat or a dog, in Go and in Python:\n%s", &printed)
	}
	for name := range strings.FieldsSeq("curves.png report.html samples.png vit.safetensors generator.safetensors generated/samples.png generated/interpolation.png") {
		if content, err := os.ReadFile(name); len(content) == 0 {
			t.Errorf("%s is empty or missing: %v", name, err)
		}
	}
	for _, sweep := range []string{"vit", "dcgan"} {
		table := harness.RunInProcess(t, "results", sweep, "--format", "csv", "--columns", "worker", "--sort", "index").WantStdout(t, "with-gpu", "with-cpu")
		for i, worker := range strings.Fields(table.Out)[1:] {
			log := harness.RunInProcess(t, "logs", fmt.Sprint(sweep, "/", i)).Err
			if got, want := strings.Contains(log, "training on a GPU"), worker == "with-gpu"; got != want {
				t.Errorf("%s/%d on %s used a GPU: %t, want %t\n%s", sweep, i, worker, got, want, log)
			}
		}
	}
}

func startGuideCluster(t *testing.T, root string) {
	t.Helper()
	t.Setenv(devicetest.Required, "1")
	devicetest.UseCUDAEmulator(t, filepath.Join(root, "trainer/device"))
	home := t.TempDir()
	t.Setenv("SWATH_HOME", home)
	_, addr, token := harness.StartTLSCoordinator(t, home)
	startWorker := func(args ...string) {
		t.Chdir(t.TempDir())
		worker := harness.Start(t, append([]string{"worker"}, args...)...)
		worker.AwaitStdout(`worker \S+ ready`)
		t.Cleanup(func() { worker.Stop() })
	}
	startWorker("--name", "with-cpu")
	t.Setenv("CUDA_VISIBLE_DEVICES", "0")
	startWorker("--name", "with-gpu", "--gpus", "1", "--join", addr+"/"+token, "--home", harness.WorkerHome(t))
}

func enterGuideProject(t *testing.T) {
	t.Helper()
	t.Chdir(t.TempDir())
	for dir, images := range map[string]int{"pets/cat": 10, "pets/dog": 10, "dogs": 80} {
		datatest.WritePictures(t, dir, images)
	}
	cats, _ := filepath.Glob("pets/cat/*")
	if err := os.Symlink(cats[0], "photo.jpg"); err != nil {
		t.Fatal(err)
	}
}

// runGuideCommand runs a line of the guide, and returns its standard output.
func runGuideCommand(t *testing.T, line string) string {
	t.Helper()
	switch words := strings.Fields(line); words[1] {
	case "coordinator", "worker": // see startGuideCluster
		return ""
	case "submit":
		line += " --set " + strings.ReplaceAll(smallModels[words[2]], " ", " --set ")
	}
	program, args, _ := strings.Cut(line, " ")
	path := cmp.Or(map[string]string{"swath": harness.TestBinary(t), "python": python}[program], program)
	return harness.StartCommand(t, exec.Command("sh", "-c", `exec "$0" `+args, path), []string{line}).Wait().Want(t, 0).Out
}
