package export

import (
	"encoding/csv"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	parquet "github.com/parquet-go/parquet-go"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// began is when the trials of the tests began.
var began = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// source is a sweep of three trials. Their parameter kind is a number in one and a text in others, and one
// trial has no points.
func source(t *testing.T) *Source {
	t.Helper()
	text := "name: tried\nprogram: x\nmethod: grid\nmetric: {name: loss}\nparameters: {lr: {values: [1, 2.5]}, kind: {values: [a, 3]}}\n"
	file, err := spec.Parse([]byte(text), "tried.yaml")
	if err != nil {
		t.Fatal(err)
	}
	points := map[int64][]sweeps.Point{
		0: {{Metric: "loss", Step: 1, Value: 2, Time: began}, {Metric: "loss", Step: 2, Value: 0.5, Time: began.Add(time.Second)}},
		2: {{Metric: "größe", Step: 7, Value: math.NaN()}, {Metric: "loss", Step: 7, Value: 1, Time: began}},
	}
	var trials []*sweeps.Trial
	for i, params := range []sweeps.Params{{"lr": int64(1), "kind": "a"}, {"lr": 2.5, "kind": int64(3)}, {"lr": 2.5, "kind": "=1+1"}} {
		trial := &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Sweep: "s1", Index: int64(i)}, ID: sweeps.TrialID([]string{"aa", "bb", "cc"}[i]), Params: params,
			State: sweeps.TrialFinished, Attempt: 1, Started: began, Ended: began.Add(3 * time.Second), Metrics: map[string]sweeps.Summary{},
		}
		for _, p := range points[int64(i)] {
			trial.Metrics[p.Metric] = trial.Metrics[p.Metric].Add(p)
		}
		trials = append(trials, trial)
	}
	return &Source{
		SweepStatus: &sweeps.SweepStatus{Sweep: &sweeps.Sweep{ID: "s1", Name: "tried", Next: 3}}, Spec: file,
		Trials: func(fn func(*sweeps.Trial) bool) error {
			for _, trial := range trials {
				if !fn(trial) {
					break
				}
			}
			return nil
		},
		Series: func(fn func(int64, []sweeps.Point) bool) error {
			for _, i := range []int64{0, 2} {
				for _, p := range points[i] { // a piece each
					if !fn(i, []sweeps.Point{p}) {
						return nil
					}
				}
			}
			return nil
		},
	}
}

func TestParquet(t *testing.T) {
	dir := t.TempDir()
	for range 2 { // the second takes the place of the first
		if n, err := Parquet(source(t), dir); err != nil || n != (Count{3, 4}) {
			t.Fatalf("%+v, %v", n, err)
		}
	}
	columns, rows := readParquet(t, filepath.Join(dir, "trials.parquet"))
	if want := []string{"trial", "index", "state", "kind", "lr", "loss", "größe", "best.loss"}; !slices.Equal(columns[:len(want)], want) {
		t.Errorf("columns %q, want %q first", columns, want)
	}
	want := [][]any{{"aa", int64(0), "finished", "a", 1.0, 0.5, nil, 0.5}, {"bb", int64(1), "finished", "3", 2.5, nil, nil, nil}}
	for i := range want {
		if diff := cmp.Diff(want[i], rows[i][:8]); diff != "" {
			t.Errorf("trial %d (-want +got):\n%s", i, diff)
		}
	}
	if v, ok := rows[2][6].(float64); !ok || !math.IsNaN(v) {
		t.Errorf("größe is %v, want NaN", rows[2][6])
	}

	columns, rows = readParquet(t, filepath.Join(dir, "series.parquet"))
	if want := []string{"trial", "index", "metric", "step", "value", "time"}; !slices.Equal(columns, want) {
		t.Errorf("columns %q, want %q", columns, want)
	}
	if diff := cmp.Diff([]any{"aa", int64(0), "loss", int64(2), 0.5, began.Add(time.Second).UnixMicro()}, rows[1]); len(rows) != 4 || diff != "" {
		t.Errorf("%d points; the second (-want +got):\n%s", len(rows), diff)
	}
	if rows[2][5] != nil {
		t.Errorf("a point without a time has %v", rows[2][5])
	}
	if left, _ := filepath.Glob(filepath.Join(dir, ".*")); len(left) > 0 {
		t.Errorf("left over: %q", left)
	}
}

// readParquet returns the names of the columns and the values of the rows.
func readParquet(t *testing.T, path string) (columns []string, rows [][]any) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }() // opened for reading
	r := parquet.NewGenericReader[any](f)
	for _, field := range r.Schema().Fields() {
		columns = append(columns, field.Name())
	}
	for {
		batch := make([]parquet.Row, 2)
		n, err := r.ReadRows(batch)
		for _, row := range batch[:n] {
			var values []any
			for _, v := range row {
				values = append(values, map[bool]any{true: nil, false: plain(v)}[v.IsNull()])
			}
			rows = append(rows, values)
		}
		if errors.Is(err, io.EOF) {
			return columns, rows
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func plain(v parquet.Value) any {
	switch v.Kind() {
	case parquet.Int64:
		return v.Int64()
	case parquet.Double:
		return v.Double()
	default:
		return v.String()
	}
}

func TestCSV(t *testing.T) {
	dir := t.TempDir()
	if n, err := CSV(source(t), dir); err != nil || n != (Count{3, 4}) {
		t.Fatalf("%+v, %v", n, err)
	}
	for name, want := range map[string]string{"trials.csv": "aa 0 finished a 1", "series.csv": "aa 0 loss 1 2"} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		rows, err := csv.NewReader(strings.NewReader(string(b))).ReadAll()
		if err != nil || len(rows) < 4 || strings.Join(rows[1][:5], " ") != want {
			t.Errorf("%s, %v: want %s in\n%s", name, err, want, b)
		}
	}
}

// An error while points are read is told, and leaves no file.
func TestExportThatFails(t *testing.T) {
	s, dir := source(t), t.TempDir()
	broken := errors.New("the coordinator went away")
	s.Series = func(fn func(int64, []sweeps.Point) bool) error {
		fn(0, []sweeps.Point{{Metric: "loss", Value: 1}})
		return broken
	}
	if _, err := Parquet(s, dir); !errors.Is(err, broken) {
		t.Errorf("the error is %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "series.parquet")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("half a file is there: %v", err)
	}
}

func TestExportOfAFrontBeginsWithItsGoals(t *testing.T) {
	s, dir := source(t), t.TempDir()
	var err error
	if s.Spec, err = spec.Parse([]byte("program: x\nmethod: grid\nmetrics: [{name: loss, goal: minimize}, {name: size, goal: minimize}]\nparameters: {lr: {value: 1}}\n"), "front.yaml"); err != nil {
		t.Fatal(err)
	}
	if _, err := CSV(s, dir); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"trials.csv": ",loss,size,größe,best.loss,best.size,", spec.RankingRulesFile: `{"metric":"size","goal":"minimize"}],"front":true`} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%s has no %s: %s, %v", name, want, got, err)
		}
	}
}
