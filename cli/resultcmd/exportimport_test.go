package resultcmd_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/results/export"
	"swath/results/importer"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// exportedSearch is a multi-fidelity search whose first trial has a curve.
func exportedSearch(t *testing.T, method string, trials []*sweeps.Trial, curve []sweeps.Point) *export.Source {
	t.Helper()
	file, err := spec.Parse([]byte("method: "+method+"\nprogram: x\nrun_cap: 20\nbudget: epochs\nmetric: {name: loss}\n"+
		"parameters: {name: {values: [a, b]}, epochs: {min: 1, max: 9}}\n"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s := &export.Source{SweepStatus: &sweeps.SweepStatus{Sweep: &sweeps.Sweep{Name: "s"}}}
	s.Spec = file
	s.Trials = func(fn func(*sweeps.Trial) bool) error { slices.Values(trials)(fn); return nil }
	s.Series = func(fn func(int64, []sweeps.Point) bool) error { fn(0, curve); return nil }
	return s
}

func TestExportImportsWhole(t *testing.T) {
	values := []any{"3.10", 1.0, int64(1), []any{int64(64), 1.0}, nil, "", " a ", "0,1", "1,000", "True", "mean", "a\r\nb", "'1"}
	curve := make([]sweeps.Point, sweeps.MaxImportedTrials+1)
	for i := range curve {
		curve[i] = sweeps.Point{Metric: "loss", Step: int64(i), Value: 1}
	}
	var trials []*sweeps.Trial
	for i, v := range values {
		trials = append(trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: int64(i)}, ID: "aa", State: sweeps.TrialFinished,
			Params:  sweeps.Params{"name": v, "data.path": "p", "runtime": "onnx", "class": v, "devices": "0,1", "rows": "1,000", "epochs": int64(1)},
			Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(curve[0])},
		})
	}
	for method, write := range map[string]func(*export.Source, string) (export.Count, error){"asha": export.CSV, "hyperband": export.Parquet, "pbt": export.Parquet} {
		t.Run(method, func(t *testing.T) {
			s := exportedSearch(t, method, trials, curve)
			dir := t.TempDir()
			if _, err := write(s, dir); err != nil {
				t.Fatal(err)
			}
			got, err := importer.Options{}.Read(dir, nil)
			if err != nil {
				t.Fatal(err)
			}
			if len(got.Trials) != len(trials) {
				t.Fatalf("%d trials, want %d", len(got.Trials), len(trials))
			}
			if len(got.Notes) > 0 {
				t.Errorf("warnings %q, want none", got.Notes)
			}
			for i, want := range trials {
				if diff := cmp.Diff(want.Params, got.Trials[i].Params); diff != "" {
					t.Errorf("trial %d (-want +got):\n%s", i, diff)
				}
			}
			if n := len(got.Trials[0].Points); n != len(curve) {
				t.Errorf("the curve has %d values, want %d", n, len(curve))
			}
			imported, err := spec.Parse(got.Source, "imported.yaml")
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(s.Spec.RankingRules(), imported.RankingRules()); diff != "" {
				t.Errorf("ranking rules (-want +got):\n%s", diff)
			}
		})
	}
}

func TestImportKeepsAnEditedCell(t *testing.T) {
	dir := t.TempDir()
	trials := []*sweeps.Trial{{State: sweeps.TrialFinished, Params: sweeps.Params{"kind": "a"}, Metrics: map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: 1})}}}
	if _, err := export.CSV(exportedSearch(t, "asha", trials, nil), dir); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "trials.csv")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(strings.Replace(string(text), ",a,", ",edited,", 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	got, err := importer.Options{}.Read(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	if kind := got.Trials[0].Params["kind"]; kind != "edited" {
		t.Errorf("kind is %v, want edited", kind)
	}
}
