//go:build e2e

package e2e_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

// A local image directory is checked before anything is recorded: for contents that no trial could train on, and for anything that the
// trials request but that is missing.
func TestImageDirectoryIsChecked(t *testing.T) {
	t.Parallel()
	var picture bytes.Buffer
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 16, 16))); err != nil {
		t.Fatal(err)
	}
	data := t.TempDir()
	for imageDir, n := range map[string]int{"pets/train/cat": 30, "pets/train/dog": 20, "pets/val/cat": 1, "pets/val/dog": 1, "stray/train": 1, "stray/train/dog": 20, "stray/val/dog": 1} {
		dir := filepath.Join(data, filepath.FromSlash(imageDir))
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		for i := range n {
			if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".png")), picture.Bytes(), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, c := range []struct{ parameters, want string }{
		{"{dataset: {value: folder:pets}, image_class: {values: [cat, dogs]}, batch_size: {values: [8, 16]}}",
			`sweep.yaml:4:45: error: image_class: folder:pets has no class "dogs"; did you mean "dog"? It has cat and dog (in trial 1; 2 of the 4 trials cannot run)`},
		{"{dataset: {value: folder:pets}, image_class: {values: [cat, dog]}, batch_size: {values: [8, 24]}}",
			"sweep.yaml:4:80: error: batch_size: 24 is more than the 20 training images (use at most 20) (in trial 3)"},
		{"{dataset: {values: [folder:pets, folder:stray]}, batch_size: {value: 8}}",
			"stray/train contains both images (0.png) and class directories (dog)"},
	} {
		file := harness.WriteTempFile(t, "sweep.yaml", "trainer: dcgan\nmethod: grid\nmetric: {name: swd, goal: minimize}\nparameters: "+c.parameters+"\n")
		home := filepath.Join(t.TempDir(), "home")
		harness.RunInProcess(t, "run", file, "--data", data, "--home", home).Want(t, 2).WantStderr(t, c.want)
		if _, err := os.Stat(home); err == nil {
			t.Errorf("%s: a sweep that cannot run made a home", c.parameters)
		}
	}
}

// The trials of a program that reads no parameters differ in nothing, or in chance alone.
func TestProgramThatReadsNoParametersIsFound(t *testing.T) {
	t.Parallel()
	const warning = "train.py seems not to read"
	for source, deaf := range map[string]bool{
		"model.fit(Input(shape), optimizer='adam', lr=0.1)": true,
		"import sys\nlr = float(sys.argv[1][5:])":           false,
		"lr = json.load(open('settings'))['lr']":            true,
	} {
		file := harness.WriteTempFile(t, "sweep.yaml", "program: train.py\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [1, 2]}}\n")
		if err := os.WriteFile(filepath.Join(filepath.Dir(file), "train.py"), []byte(source), 0o644); err != nil {
			t.Fatal(err)
		}
		o := harness.RunInProcess(t, "plan", file).Want(t, 0)
		if strings.Contains(o.Err, warning) != deaf {
			t.Errorf("%s: %s", source, o.Err)
		}
	}
}
