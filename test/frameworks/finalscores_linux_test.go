//go:build e2e

package frameworks_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"swath/test/harness"
)

// endings has the name under which the test loss is recorded, for each ending of testdata/endings.py.
var endings = map[string]string{
	"titled": "test_eval_loss", "logged": "test_eval_loss", "heading_dict": "test_eval_loss", "heading_keys": "test_eval_loss",
	"log_metrics": "test_eval_loss", "bare": "final_eval_loss", "own_words": "test_loss", "prefixed": "test_loss",
}

// However a script prints the Trainer's test loss, the validation curve selects the winner. The trials replay recorded output, because
// importing the framework takes much longer than the training.
func TestAFinalTestScoreDoesNotRank(t *testing.T) {
	if python == "" {
		t.Skip("no Python with PyTorch and transformers: set SWATH_FRAMEWORKS to one")
	}
	t.Parallel()
	dir, rates := t.TempDir(), []string{"0.005", "0.0005"}
	want := recordEndings(t, dir, rates)
	if best := slices.Min(want[1].Curve); best >= slices.Min(want[0].Curve) || want[0].Test >= min(best, want[1].Test) {
		t.Fatalf("the validation set must favor trial 1, and the test set trial 0: %+v", want)
	}
	for ending, testName := range endings {
		t.Run(ending, func(t *testing.T) {
			script := harness.WriteTempFile(t, "replay.sh",
				fmt.Sprintf(`cd %q; for part in training %s; do cat "$1-$part.stderr" >&2; cat "$1-$part.stdout"; done`, dir, ending))
			file := harness.WriteTempFile(t, "s.yaml", fmt.Sprintf(`name: s
command: [sh, %q, '${rate}']
method: grid
metric: {name: eval_loss, goal: minimize}
parameters: {rate: {values: [%s]}}
`, script, strings.Join(rates, ", ")))
			home := harness.WorkerHome(t)
			o := harness.RunInProcess(t, "run", file, "--home", home, "--http", "off").Want(t, 0).WantStdout(t, "best trial: 1", testName)
			if strings.Contains(o.Out+o.Err, "warning:") {
				t.Errorf("the ending causes a warning:\n%s", o.Transcript())
			}
			for i, w := range want {
				for metric, values := range map[string][]float64{"eval_loss": w.Curve, testName: {w.Test}} {
					if got := curveOf(t, fmt.Sprint("s/", i), metric, "--home", home); !slices.EqualFunc(got, values, isRounded) {
						t.Errorf("trial %d has the %s %v, want %v", i, metric, got, values)
					}
				}
			}
		})
	}
}

// isRounded reports whether a point of curveOf has a value, up to the four digits that the Trainer prints.
func isRounded(point string, value float64) bool {
	_, text, _ := strings.Cut(point, ":")
	got, err := strconv.ParseFloat(text, 64)
	return err == nil && math.Abs(got-value) <= max(6e-5, 5e-4*value)
}

type losses struct {
	Curve []float64
	Test  float64
}

// recordEndings runs testdata/endings.py in a directory, and returns the losses for each learning rate.
func recordEndings(t *testing.T, dir string, rates []string) []losses {
	t.Helper()
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(python, append([]string{filepath.Join(here, "testdata", "endings.py")}, rates...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PYTHONPATH="+filepath.Join(here, framework{name: "huggingface"}.example()))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("training: %v\n%s", err, out)
	}
	list := make([]losses, len(rates))
	for i, rate := range rates {
		text, err := os.ReadFile(filepath.Join(dir, rate+".json"))
		if err == nil {
			err = json.Unmarshal(text, &list[i])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return list
}
