package figures_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/results"
	"swath/results/figures"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// searchOfRates has a finished trial for each rate. A trial with the rate nil lacks the parameter.
func searchOfRates(t *testing.T, method string, rates ...any) figures.Data {
	t.Helper()
	s, err := spec.Parse([]byte("program: a\nmethod: "+method+"\nmetric: {name: loss, goal: minimize}\n"+
		"parameters: {lr: {min: 0.0001, max: 0.1}, depth: {values: [0, 1]}}\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	d := figures.Data{File: s, Metric: "loss"}
	for i, rate := range rates {
		trial := &sweeps.Trial{Params: sweeps.Params{"depth": int64(i % 2)}, State: sweeps.TrialFinished, Attempt: 1}
		if rate != nil {
			trial.Params["lr"] = rate
		}
		trial.Index = int64(i)
		trial.Metrics = map[string]sweeps.Summary{"loss": sweeps.Summary{}.Add(sweeps.Point{Value: float64(100 + i)})}
		d.Rows = append(d.Rows, results.FromTrial(trial, results.ObjectivesOf(s), time.Time{}))
	}
	return d
}

var mostlyHighRates = []any{0.0001, 0.001, 0.01, 0.05, 0.055, 0.06, 0.065, 0.07, 0.075, 0.08, 0.085, 0.09, 0.095, 0.1}

func TestAxisHasScaleOfSearch(t *testing.T) {
	if f, _ := searchOfRates(t, "bayes", mostlyHighRates...).TrialScatter("lr"); !f.X.Log {
		t.Error("a range that was searched on a log scale has a linear axis")
	}
	if f, _ := searchOfRates(t, "random", 0.0001, 0.001, 0.01, 0.1).TrialScatter("lr"); f.X.Log {
		t.Error("a range that was searched evenly has a log axis")
	}
}

func TestLogAxisKeepsEveryTrial(t *testing.T) {
	for label, outside := range map[string][]any{"0": {0.0}, "-1": {int64(-1)}, "≤0": {-1.0, 0.0}, "0.0001": {nil}} {
		d := searchOfRates(t, "bayes", slices.Concat(outside, mostlyHighRates)...)
		lines := d.Scatter("lr", "").Drawing.(plot.Figure).Draw(plot.Size{Width: 80, Height: 20})
		ticks := strings.Fields(lines[len(lines)-2])
		if ticks[0] != label || !slices.Contains(ticks, "0.001") {
			t.Errorf("with %v, the figure is\n%s", outside, strings.Join(lines, "\n"))
		}
	}
	heatMap := searchOfRates(t, "bayes", slices.Concat([]any{0.0, nil}, mostlyHighRates)...).HeatMap("lr", "depth").Drawing.(plot.HeatMap)
	if got := heatMap.Values[0][0]; got != 100 {
		t.Errorf("the cell of the rate 0 has %v, want 100", got)
	}
}

func TestAxisHasScaleOfRangeThatTrialsDefine(t *testing.T) {
	d := searchOfRates(t, "random", mostlyHighRates...)
	var err error
	d.File, err = spec.Parse([]byte("program: a\nmethod: random\ndefine_by_run: true\nmetric: {name: loss, goal: minimize}\n"), "test.yaml")
	if err != nil {
		t.Fatal(err)
	}
	err = d.ReadRanges(nil, func([]int64) ([]*sweeps.Trial, error) {
		trial := &sweeps.Trial{}
		trial.Suggested = `{"name": "lr", "value": 0.01, "min": 0.0001, "max": 0.1, "log": true}` + "\n"
		return []*sweeps.Trial{trial}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if f, _ := d.TrialScatter("lr"); !f.X.Log {
		t.Error("a range that the trials defined with a log scale has a linear axis")
	}
}
