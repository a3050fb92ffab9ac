//go:build e2e

package e2e_test

import (
	"fmt"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"swath/test/harness"
)

func TestFiguresInFiles(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteFakeSweep(t, "seeds", "method: grid\nrepeat: 2\nparameters: {lr: {values: [0.1, 1.0]}, opt: {values: [adam, '<i>sgd</i>']}, steps: {value: 4}}")
	harness.RunInProcess(t, "run", file, "--home", home, "--name", "seeds", "--slots", "2").Want(t, 0)
	for _, kind := range []string{"curves", "scatter", "heatmap", "histogram", "parallel", "importance"} {
		for _, format := range []string{"svg", "PNG", "pdf"} {
			out := filepath.Join(dir, kind+"."+format)
			harness.RunInProcess(t, "plot", "seeds", kind, "-o", out, "--home", home).Want(t, 0).WantStderr(t, out+": ")
			if b, err := os.ReadFile(out); err != nil || len(b) < 1000 {
				t.Errorf("%s has %d bytes: %v", out, len(b), err)
			}
		}
	}
	b, err := os.ReadFile(filepath.Join(dir, "curves.svg"))
	if err != nil {
		t.Fatal(err)
	}
	if svg := string(b); !strings.Contains(svg, ">0.1, &lt;i&gt;sgd&lt;/i&gt;</text>") || strings.Contains(svg, "seed<") {
		t.Errorf("want a curve for each setting, named as text, and none for a seed:\n%s", svg)
	}
	nowhere := filepath.Join(dir, "none", "a.svg")
	harness.RunInProcess(t, "plot", "seeds", "-o", nowhere, "--home", home).Want(t, 2).WantStderr(t, nowhere+": cannot write the figure")
	harness.RunInProcess(t, "plot", "seeds", "parallel", "--home", home).Want(t, 2).WantStderr(t, "-o parallel.svg")
}

// A curve of one point shows nothing, so the trials stand above a parameter.
func TestFigureOfTrialsThatReportOnce(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	file := harness.WriteFakeSweep(t, "once", "method: grid\nparameters: {lr: {values: [0.1, 0.2, 0.4]}, steps: {value: 1}}")
	harness.RunInProcess(t, "run", file, "--home", home, "--name", "once", "--slots", "2").Want(t, 0)
	out := filepath.Join(dir, "a.svg")
	harness.RunInProcess(t, "plot", "once", "-o", out, "--home", home).Want(t, 0).WantStderr(t, "against lr")
	if got := harness.RunInProcess(t, "plot", "once", "--home", home).Want(t, 0).Out; !strings.Contains(got, "lr") || strings.Contains(got, "step") {
		t.Errorf("want lr across:\n%s", got)
	}
	harness.RunInProcess(t, "plot", "once", "curves", "-o", out, "--home", home).Want(t, 0).WantStderr(t, "by step")
	for kind, why := range map[string]string{"parallel": "needs a parameter that differs", "importance": "no parameter differs"} {
		harness.RunInProcess(t, "plot", "once", kind, "--where", "lr == 0.1", "-o", out, "--home", home).Want(t, 2).WantStderr(t, why)
	}
}

// Trials without a value of the parameter across leave the numbers of the others numbers.
func TestFigureAgainstAParameterThatSomeTrialsLack(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	file := harness.WriteFakeSweep(t, "lacks", `method: grid
parameters: {opt: {values: [a, b]}, lr: {values: [0.25, 1.5], when: 'opt == "a"'}, steps: {value: 2}}`)
	harness.RunInProcess(t, "run", file, "--home", home, "--name", "lacks", "--slots", "2").Want(t, 0)
	for _, kind := range [][]string{nil, {"scatter"}} {
		if got := harness.RunInProcess(t, append([]string{"plot", "lacks", "--x", "lr", "--home", home}, kind...)...).Want(t, 0).Out; strings.Contains(got, "–") || !strings.Contains(got, "1.") {
			t.Errorf("%v: want an axis of numbers:\n%s", kind, got)
		}
	}
}

func TestImagesOfTrials(t *testing.T) {
	t.Parallel()
	home, dir := t.TempDir(), t.TempDir()
	f, err := os.Create(filepath.Join(dir, "dog.png"))
	if err != nil {
		t.Fatal(err)
	}
	if err := png.Encode(f, image.NewGray(image.Rect(0, 0, 8, 8))); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	file := harness.WriteTempFile(t, "dogs.yaml", fmt.Sprintf(`name: dogs
method: grid
parameters: {lr: {values: [1, 2, 3]}}
command: [/bin/sh, -c, 'cd "$SWATH_ARTIFACT_DIR"; for e in 5 10; do cp %s samples-epoch-$e.png; done; cp %[1]s faces.png']
`, f.Name()))
	harness.RunInProcess(t, "run", file, "--home", home, "--slots", "1").Want(t, 0)
	out := filepath.Join(dir, "samples.svg")
	harness.RunInProcess(t, "plot", "dogs", "images", "-o", out, "--home", home).Want(t, 0).WantStderr(t, "samples-epoch-*.png", "--images 'faces.png'")
	b, err := os.ReadFile(out)
	if n := strings.Count(string(b), "<image"); err != nil || n != 6 || !strings.Contains(string(b), ">epoch 10</text>") {
		t.Errorf("%d images, want those of 3 trials at 2 epochs: %v", n, err)
	}
	harness.RunInProcess(t, "plot", "dogs", "images", "--limit", "2", "--x", "lr", "-o", out, "--home", home).Want(t, 0).
		WantStderr(t, "of 2 of 3 configurations: the first.", "--x has no effect")
	harness.RunInProcess(t, "plot", "dogs", "images", "--images", "cats", "-o", out, "--home", home).Want(t, 2).WantStderr(t, "have no images", "swath artifacts dogs")
	harness.RunInProcess(t, "plot", "dogs", "images", "--home", home).Want(t, 2).WantStderr(t, "-o images.svg")
}
