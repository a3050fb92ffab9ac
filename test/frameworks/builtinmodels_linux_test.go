//go:build e2e

package frameworks_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"swath/test/harness"
	"swath/trainer/checkpoint"
)

const (
	builtinExamples     = "../../examples/builtin"
	classifyScript      = builtinExamples + "/classify.py"
	generateScript      = builtinExamples + "/generate.py"
	releasedCheckpoints = "../../trainer/builtin/testdata/59db5252"
)

// The fetched ViT has, in PyTorch and in Go, the loss that `checkpoints get` shows and the accuracy that the trial reported.
func TestClassifyMatchesTheTrainer(t *testing.T) {
	data := t.TempDir()
	runBuiltinScript(t, "testdata/builtin/write_datasets.py", data).Want(t, 0)
	// The models overfit, so their loss is sensitive to the pixels.
	const tiny = "image_size=8 patch_size=2 heads=2 encoder_layers=2 mlp_dim=8 batch_size=4 epochs=30 learning_rate=0.003 "
	for _, tc := range []struct{ name, images, params string }{
		{"more outputs than classes", "pets", "dataset=folder:pets"},
		{"other options", "pets", "dataset=folder:pets classes=3 embed_dim=12 crop=none class_token_layer=1 dropout=0 " +
			"probe_layers=true schedule=cosine optimizer=adamw weight_decay=0.1 augment=flip"},
		{"grayscale", "fashion-mnist", "dataset=fashion-mnist"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			model := trainAndFetchBuiltin(t, "vit", "test_loss", tiny+tc.params, data)
			images, _ := filepath.Glob(filepath.Join(data, tc.images, "test", "*", "*"))
			exported := filepath.Join(t.TempDir(), "vit.safetensors")
			classified := runBuiltinScript(t, append([]string{classifyScript, model.Path, "--safetensors", exported}, images...)...).Want(t, 0)
			evaluated := runBuiltinScript(t, append([]string{"testdata/builtin/evaluate.py", model.Path, exported}, images...)...).Want(t, 0)
			var torch struct {
				Loss          float64
				Probabilities []float64
			}
			if err := json.Unmarshal([]byte(evaluated.Out), &torch); err != nil {
				t.Fatal(err)
			}
			t.Logf("the loss is %v in PyTorch and %v in swath", torch.Loss, model.Objective)
			if math.Abs(torch.Loss-model.Objective) > 1e-5 {
				t.Error("want losses that differ by at most 1e-5")
			}

			rows := harness.ParseRows(t, harness.RunInProcess(t, "results", "tiny", "--json", "--home", model.home).Want(t, 0))
			classifiedInGo := runGoExample(t, "classify", append([]string{model.Path}, images...)...).Want(t, 0)
			for language, out := range map[string]string{"Python": classified.Out, "Go": classifiedInGo.Out} {
				if got, want := checkClasses(t, out, images, torch.Probabilities), rows[0].Metrics["test_accuracy"]; got != want {
					t.Errorf("in %s, the printed classes have an accuracy of %v, want %v", language, got, want)
				}
			}
		})
	}
}

// checkClasses checks that the output has a line with the probability of each image, and returns the accuracy of its classes.
func checkClasses(t *testing.T, out string, images []string, probabilities []float64) float64 {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if len(lines) != len(images) {
		t.Fatalf("want a line for each of %d images, got:\n%s", len(images), out)
	}
	correct := 0.0
	for i, line := range lines {
		class, text, _ := strings.Cut(strings.TrimPrefix(line, images[i]+"\t"), "\t")
		probability, err := strconv.ParseFloat(text, 64)
		if err != nil || math.Abs(probability-probabilities[i]) > 1e-4 {
			t.Errorf("got %q, want %s, a class and %.4f", line, images[i], probabilities[i])
		}
		if class == filepath.Base(filepath.Dir(images[i])) {
			correct++
		}
	}
	return correct / float64(len(images))
}

func TestGenerateMatchesTheTrainer(t *testing.T) {
	skipWithoutPyTorch(t)
	const tiny = "dataset=shapes train_images=64 image_size=32 latent_dim=6 generator_features=4 discriminator_features=2 " +
		"batch_size=4 epochs=2 learning_rate=0.01 swd_images=8 "
	seeds := map[string]string{"dcgan": "-3", "adain": "0", "style": "5"}
	for name, params := range map[string]string{
		"dcgan": "",
		"adain": "generator=adain",
		"style": "generator=style mapping_depth=2 mapping_width=8",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			model := trainAndFetchBuiltin(t, "dcgan", "swd", tiny+params+" seed="+seeds[name], t.TempDir(), "--last") // which has drawn the last images
			artifacts, out := t.TempDir(), filepath.Join(t.TempDir(), "new")
			harness.RunInProcess(t, "artifacts", "get", "tiny/best", "--out", artifacts, "--home", model.home).Want(t, 0)
			exported := filepath.Join(out, "generator.safetensors")
			runBuiltinScript(t, generateScript, model.Path, "--out", out, "--safetensors", exported).Want(t, 0)
			wantSamePixels(t, filepath.Join(out, "samples.png"), filepath.Join(artifacts, "samples-epoch-002.png"))
			wantSamePixels(t, filepath.Join(out, "interpolation.png"), filepath.Join(artifacts, "interpolation-z-linear.png"))
			inGo, withOtherSeed := t.TempDir(), t.TempDir()
			runGoExample(t, "generate", "--out", inGo, "--seed", seeds[name], model.Path).Want(t, 0)
			runGoExample(t, "generate", "--out", withOtherSeed, "--seed", "8", model.Path).Want(t, 0)
			for file, artifact := range map[string]string{"samples.png": "samples-epoch-002.png", "interpolation.png": "interpolation-z-linear.png"} {
				want := decodeRGBA(t, filepath.Join(artifacts, artifact)).Pix
				if !bytes.Equal(decodeRGBA(t, filepath.Join(inGo, file)).Pix, want) {
					t.Errorf("in Go, %s differs from the trial's", file)
				}
				if bytes.Equal(decodeRGBA(t, filepath.Join(withOtherSeed, file)).Pix, want) {
					t.Errorf("in Go, %s does not depend on the seed", file)
				}
			}
			const list = "import sys, safetensors.numpy; print(*safetensors.numpy.load_file(sys.argv[1]))"
			runBuiltinScript(t, "-c", list, exported).Want(t, 0).WantStdout(t, "image.weight")
		})
	}
}

// A released generator works. A released ViT can be exported, but would misclassify without its normalization.
func TestExamplesWithReleasedCheckpoints(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	runBuiltinScript(t, generateScript, releasedCheckpoints+"/dcgan-adain/checkpoint", "--out", out).Want(t, 0)
	vit := releasedCheckpoints + "/vit/checkpoint"
	runBuiltinScript(t, classifyScript, vit, "--safetensors", filepath.Join(out, "vit.safetensors")).Want(t, 0)
	runBuiltinScript(t, classifyScript, vit, filepath.Join(out, "samples.png")).Want(t, 1).WantStderr(t, "no class names or normalization", "hint:")

	runGoExample(t, "generate", "--out", out, releasedCheckpoints+"/dcgan-adain/checkpoint").Want(t, 0)
	runGoExample(t, "classify", vit, filepath.Join(out, "samples.png")).Want(t, 1).WantStderr(t, "no class names or normalization", "hint:")
}

func TestClassifyInGoNamesFilesThatAreNoImages(t *testing.T) {
	t.Parallel()
	model := trainAndFetchBuiltin(t, "vit", "test_loss", "dataset=shapes train_images=20 test_images=10 image_size=16 embed_dim=4 heads=1 mlp_dim=4 batch_size=10 epochs=1", t.TempDir())
	text, picture := harness.WriteTempFile(t, "notes.jpg", "no image"), "../../docs/findings/dcgan-learning-rate.jpg"
	runGoExample(t, "classify", model.Path, text, picture).Want(t, 1).WantStderr(t, text+" is not a readable image").WantStdout(t, picture+"\t")
	runGoExample(t, "classify", model.Path, model.Path).Want(t, 1).WantStderr(t, "is a directory")
	runGoExample(t, "classify", model.Path).Want(t, 2).WantStderr(t, "usage:")
}

func TestExamplesRejectUnusableCheckpoints(t *testing.T) {
	t.Parallel()
	original, err := os.ReadFile(filepath.Join(releasedCheckpoints, "dcgan", "checkpoint", checkpoint.FileName(3)))
	if err != nil {
		t.Fatal(err)
	}
	withParam := func(name, value string) string {
		c, err := checkpoint.Read(original)
		if err != nil {
			t.Fatal(err)
		}
		c.Identity.Params[name] = value
		dir := checkpoint.Dir{Path: t.TempDir(), Identity: c.Identity}
		if err := dir.Save(c); err != nil {
			t.Fatal(err)
		}
		return dir.Path
	}
	truncated := harness.WriteTempFile(t, checkpoint.FileName(3), string(original[:len(original)/2]))
	for message, dir := range map[string]string{
		"is not a directory with a checkpoint": t.TempDir(),
		"incomplete or damaged":                filepath.Dir(truncated),
		"of vit, not of dcgan":                 releasedCheckpoints + "/vit/checkpoint",
		"unknown hyperparameters: activation":  withParam("activation", "gelu"),
		`unknown generator "resnet"`:           withParam("generator", "resnet"),
		`no "generator.project.weight"`:        withParam("latent_dim", "7"),
	} {
		runBuiltinScript(t, generateScript, dir, "--out", t.TempDir()).Want(t, 1).WantStderr(t, message, "hint:")
	}
	for message, dir := range map[string]string{
		"has no checkpoint":                 t.TempDir(),
		"incomplete or damaged":             filepath.Dir(truncated),
		"of vit, not of dcgan":              releasedCheckpoints + "/vit/checkpoint",
		"unknown hyperparameter activation": withParam("activation", "gelu"),
		`"resnet" is not one of`:            withParam("generator", "resnet"),
		"generator.project.weight":          withParam("latent_dim", "7"),
	} {
		runGoExample(t, "generate", "--out", t.TempDir(), dir).Want(t, 1).WantStderr(t, message)
	}
}

// runGoExample builds a program of examples/builtin, and runs it. `go run` would hide its exit code.
func runGoExample(t *testing.T, name string, args ...string) harness.Outcome {
	t.Helper()
	buildMu.Lock() // the first build fills the cache for the others
	program := filepath.Join(t.TempDir(), name)
	out, err := exec.Command("go", "build", "-C", harness.PackageDir, "-ldflags=-s -w", "-o", program, builtinExamples+"/"+name).CombinedOutput()
	buildMu.Unlock()
	if err != nil {
		t.Fatalf("build %s: %v\n%s", name, err, out)
	}
	return harness.StartCommand(t, exec.Command(program, args...), args).Wait()
}

var buildMu sync.Mutex

func skipWithoutPyTorch(t *testing.T) {
	t.Helper()
	if python == "" {
		t.Skip("no Python with PyTorch, Pillow and safetensors: set SWATH_FRAMEWORKS to one")
	}
}

// runBuiltinScript runs Python with the examples' modules on its path.
func runBuiltinScript(t *testing.T, args ...string) harness.Outcome {
	t.Helper()
	skipWithoutPyTorch(t)
	cmd := exec.Command("env", append([]string{"PYTHONPATH=" + builtinExamples, python}, args...)...)
	return harness.StartCommand(t, cmd, args).Wait()
}

// fetchedBuiltin is the output of `checkpoints get --json`, and the home that has the sweep.
type fetchedBuiltin struct {
	Path      string
	Objective float64
	home      string
}

// trainAndFetchBuiltin runs the sweep "tiny" with one trial. params has words of the form name=value.
func trainAndFetchBuiltin(t *testing.T, trainer, objective, params, data string, fetchFlags ...string) fetchedBuiltin {
	t.Helper()
	sweep := fmt.Sprintf("name: tiny\ntrainer: %s\nmethod: grid\nmetric: {name: %s, goal: minimize}\nparameters:\n", trainer, objective)
	for param := range strings.FieldsSeq(params + " device=cpu threads=1") {
		name, value, _ := strings.Cut(param, "=")
		sweep += fmt.Sprintf("  %s:\n    value: %s\n", name, value)
	}
	model := fetchedBuiltin{home: t.TempDir()}
	harness.Start(t, "run", harness.WriteTempFile(t, "sweep.yaml", sweep), "--home", model.home, "--data", data).Wait().Want(t, 0)
	fetch := []string{"checkpoints", "get", "tiny/best", "--out", t.TempDir(), "--json", "--home", model.home}
	o := harness.RunInProcess(t, append(fetch, fetchFlags...)...).Want(t, 0)
	if err := json.Unmarshal([]byte(o.Out), &model); err != nil {
		t.Fatal(err)
	}
	return model
}

// wantSamePixels allows only differences of rounding: one level, in at most 1% of the values.
func wantSamePixels(t *testing.T, gotPath, wantPath string) {
	t.Helper()
	got, want := decodeRGBA(t, gotPath), decodeRGBA(t, wantPath)
	if got.Rect != want.Rect {
		t.Fatalf("%s has the bounds %v, want %v", gotPath, got.Rect, want.Rect)
	}
	different := 0
	for i, w := range want.Pix {
		difference := max(got.Pix[i], w) - min(got.Pix[i], w)
		if difference > 1 {
			t.Fatalf("value %d of %s is %d, want %d", i, gotPath, got.Pix[i], w)
		}
		different += int(difference)
	}
	t.Logf("%d of %d values of %s differ", different, len(want.Pix), filepath.Base(gotPath))
	if different > len(want.Pix)/100 {
		t.Error("want at most 1% of the values to differ")
	}
}

func decodeRGBA(t *testing.T, path string) *image.RGBA {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := png.Decode(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	rgba := image.NewRGBA(decoded.Bounds())
	draw.Draw(rgba, rgba.Rect, decoded, image.Point{}, draw.Src)
	return rgba
}
