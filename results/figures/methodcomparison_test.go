package figures_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"swath/results/plot"
	"swath/sweeps"
)

func TestFiguresOfComparedMethods(t *testing.T) {
	d := data(t, "parameters: {opt: {values: [adam, sgd], role: compare}, lr: {values: [1, 2, 3]}, wd: {values: [0, 1]}}\n", func(p sweeps.Params) float64 {
		loss := float64(10*p["lr"].(int64) + p["wd"].(int64))
		if p["opt"] == "adam" {
			return loss + 100
		}
		return loss
	})
	m, err := d.MethodsOfOnlyProblem()
	if err != nil || m.MainParameter() != "lr" {
		t.Fatalf("the main parameter is %q: %v", m.MainParameter(), err)
	}
	lines := m.Sensitivity("lr").Drawing.(plot.Figure).Series
	if diff := cmp.Diff([]plot.Point{{X: 1, Y: 10}, {X: 2, Y: 20}, {X: 3, Y: 30}}, lines[1].Points); diff != "" || lines[1].Label != "sgd" {
		t.Errorf("the line %q must join the best results: %s", lines[1].Label, diff)
	}
	// One draw gives the mean. Five of six miss the best configuration in a sixth of the cases.
	points := m.TuningCurves().Drawing.(plot.Figure).Series[1].Points
	if diff := cmp.Diff([]plot.Point{{X: 1, Y: 20.5}, {X: 5, Y: 10 + 1.0/6}, {X: 6, Y: 10}}, []plot.Point{points[0], points[4], points[5]}, about); diff != "" {
		t.Error(diff)
	}
}

func TestCaptionsSayThatSettlingSeedsAreOmitted(t *testing.T) {
	for _, settle := range []bool{false, true} {
		file := fmt.Sprintf("settle: %v\nparameters: {opt: {values: [adam, sgd], role: compare}, lr: {values: [1, 2]}}\n", settle)
		m, err := data(t, file, func(p sweeps.Params) float64 { return float64(p["lr"].(int64)) }).MethodsOfOnlyProblem()
		if err != nil {
			t.Fatal(err)
		}
		for _, caption := range []string{m.Sensitivity("lr").Caption, m.TuningCurves().Caption} {
			if strings.Contains(caption, "leaves out the seeds that settling added") != settle {
				t.Errorf("with settle: %v, the caption is %q", settle, caption)
			}
		}
	}
}
