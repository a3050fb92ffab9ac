//go:build e2e

package frameworks_test

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"swath/test/harness"
)

// The winner of `method: asha` is promoted twice, and has the same curve and the same model as a plain run with its parameters.
func TestPromotionsDoNotChangeTheResult(t *testing.T) {
	if python == "" {
		t.Skip("no Python with PyTorch, transformers and Lightning: set SWATH_FRAMEWORKS to one")
	}
	for _, f := range frameworks {
		t.Run(f.name, func(t *testing.T) {
			t.Parallel()
			const last = 3 // the trial with the longest training
			j, home := newJob(t, f), harness.WorkerHome(t)
			j.release(loser, "before")
			run := func(name, search string) (curve []string, model string) {
				file := filepath.Join(filepath.Dir(j.file), name+".yaml")
				text := fmt.Sprintf("name: %s\nprogram: train.py\nwarm: true\nmetric: {name: %s, goal: minimize}\n%s", name, f.objective, search)
				if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
				if o := j.start("run", file, "--home", home, "--slots", "1").Wait().Want(t, 0); strings.Contains(o.Err, "warning:") {
					t.Errorf("the sweep causes a warning:\n%s", o.Transcript())
				}
				trial := map[string]string{"asha": fmt.Sprint("asha/", last), "plain": "plain/0"}[name]
				model = filepath.Join(t.TempDir(), "model")
				harness.RunInProcess(t, "checkpoints", "get", trial, "--out", model, "--home", home).Want(t, 0)
				return curveOf(t, trial, f.objective, "--home", home), model
			}
			got, gotModel := run("asha", fmt.Sprintf("method: asha\nbudget: {parameter: %s, eta: 2, resume: true}\nrun_cap: 4\n", f.length)+f.parameters("[1e-3, 1e-7]", "[1, 2, 4]"))
			if n := j.timesWritten(last, f.first(2)); n > 0 {
				t.Errorf("the last promotion trained epoch 2 again")
			}
			want, wantModel := run("plain", "method: grid\n"+f.parameters("[1e-3]", "[4]"))
			if !slices.Equal(got, want) || len(want) != 4 {
				t.Errorf("the promoted trial has the curve %q, and a plain run has %q", got, want)
			}
			f.compareModels(t, gotModel, wantModel)
		})
	}
}

// parameters returns the parameters of a sweep with a constant learning rate.
func (f framework) parameters(rates, lengths string) string {
	return fmt.Sprintf("parameters:\n  %s: {values: %s}\n  %s: {values: %s}\n  output_dir: {value: '${checkpoints}'}\n  %s\n",
		f.rate, rates, f.length, lengths, strings.Join(f.resumable, "\n  "))
}

// curveOf returns a trial's curve as step:value.
func curveOf(t *testing.T, trial, metric string, where ...string) (curve []string) {
	t.Helper()
	o := harness.RunInProcess(t, append([]string{"series", trial, "--metric", metric, "--format", "csv"}, where...)...).Want(t, 0)
	rows, err := csv.NewReader(strings.NewReader(o.Out)).ReadAll()
	if err != nil || len(rows) == 0 {
		t.Fatalf("the series has %d rows: %v", len(rows), err)
	}
	for _, row := range rows[1:] {
		curve = append(curve, row[slices.Index(rows[0], "step")]+":"+row[slices.Index(rows[0], "value")])
	}
	return curve
}
