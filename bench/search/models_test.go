package search

import (
	"bytes"
	"compress/gzip"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/internal/testutil"
	"swath/sweeps/search"
)

// A forest of exact results comes close to the function between them, and ignores a dimension that does not matter.
func TestForest(t *testing.T) {
	var points, curves [][]float64
	for i := range 30 {
		for k := range 30 {
			far := math.Abs(float64(i) - 20)
			points, curves = append(points, []float64{float64(i), float64(k)}), append(curves, []float64{far + 10, far})
		}
	}
	f := fitForest(points, curves)
	for _, at := range [][]float64{{3.5, 7.5}, {12.5, 28}, {20, 0}, {27.3, 14}} {
		got, want := f.predictCurve(at), math.Abs(at[0]-20)
		if math.Abs(got[0]-want-10) > 1 || math.Abs(got[1]-want) > 1 {
			t.Errorf("the losses at %v are %g, want about %g and %g", at, got, want+10, want)
		}
	}
}

// Every recorded model can be read, and regret 1 is that of a typical random trial.
func TestLoadModelProblems(t *testing.T) {
	paths, err := filepath.Glob("models/*.json.gz")
	if err != nil || len(paths) < 10 {
		t.Fatalf("%d recorded models (%v), want at least 10", len(paths), err)
	}
	for _, path := range paths {
		if _, err := readModel(path); err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
	dir := t.TempDir()
	text, err := os.ReadFile("models/svm-digits.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "svm.json.gz"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	problems, err := LoadModelProblems(dir)
	if err != nil || len(problems) != 1 || problems[0].Name != "svm" {
		t.Fatalf("the folder with svm.json.gz has problems %v, error %v", problems, err)
	}
	first := make([]float64, 301)
	for seed := range first {
		regret := Run(problems[0], search.Random, 20, 1, uint64(seed))
		if first[seed] = regret[0]; regret[19] < 0 {
			t.Errorf("a search has regret %g, better than the best", regret[19])
		}
	}
	if typical := median(first); typical < 0.8 || typical > 1.2 {
		t.Errorf("a typical random trial has regret %g, want about 1", typical)
	}
}

func writeModel(t *testing.T, path, text string) {
	t.Helper()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write([]byte(text))
	if err := errors.Join(err, z.Close(), os.WriteFile(path, packed.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestBadModels(t *testing.T) {
	const space = `{"space": [{"name": "lr", "low": 0.1, "high": 1}, {"name": "kernel", "choices": 2}], "trials": `
	for text, want := range map[string]string{
		`{}`:                                  "it needs a space and trials",
		space + `[[0.5, 1]]}`:                 "trial 0 has 2 numbers, want 2 parameters, and as many losses as the others",
		space + `[[0.5, 1, 3], [2, 1, 3]]}`:   "trial 1: lr is 2, outside of its range",
		space + `[[0.5, 2, 3]]}`:              "trial 0: kernel is 2, outside of its range",
		space + `[[0.5, 1, 3], [0.6, 1, 3]]}`: "a typical random trial has the best loss",
		"":                                    "there is no .json.gz file in the directory",
	} {
		dir := t.TempDir()
		if text != "" {
			writeModel(t, filepath.Join(dir, "bad.json.gz"), text)
		}
		if _, err := LoadModelProblems(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %s", text, err, want)
		}
	}
}

// valley has learning curves of three epochs: each epoch halves the loss, whose lowest values are at 3.
func valley() *Problem {
	curve := func(at search.Point) []float64 {
		far := math.Abs(at[0]-3) + float64(int(at[1])%2)
		return []float64{4 * far, 2 * far, far}
	}
	return &Problem{
		Name: "valley", Space: search.Space{linearRange("lr", 0, 10), choice("kernel", 4)},
		Loss: func(at search.Point) float64 { return curve(at)[2] }, Curve: curve,
	}
}

// A method that begins with short training runs has the epoch budget of the full training runs, and finds the lowest losses.
func TestShortFirst(t *testing.T) {
	testutil.E2E(t)
	for method := range epochMethods {
		regret, err := RunWithEpochBudget(valley(), method, 40, 1)
		if err != nil || len(regret) != 40 {
			t.Fatalf("%s: %d values, error %v", method, len(regret), err)
		}
		if regret[39] > 1 || regret[0] < regret[39] {
			t.Errorf("%s: the regret is %g at first, and %g in the end", method, regret[0], regret[39])
		}
	}
	if _, err := RunWithEpochBudget(Problems()[0], "asha", 4, 1); err == nil {
		t.Error("asha ran on a problem without learning curves")
	}
}

// The rival of the tests stops a training whose loss is above 9. It proposes the lower ends first, and then the best point.
func TestRivalStops(t *testing.T) {
	t.Setenv("SWATH_TEST_RIVAL", "1")
	r, err := StartRival(t.Context(), []string{os.Args[0]})
	if err != nil {
		t.Fatal(err)
	}
	regret, err := r.Run(valley(), "rival", 2, 1, 1)
	if err != nil {
		t.Fatal(err)
	}
	// The lower ends have losses 12, 6 and 3. The first loss ends the training, so six epochs are six training runs.
	if !slices.Equal(regret, []float64{12, 12}) {
		t.Errorf("the regret is %v, want 12 and 12: trainings that stop after one epoch", regret)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
}
