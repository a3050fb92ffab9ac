package figures_test

import (
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Only a grid has the same other values behind each mean curve.
func TestCurvesAreNotAveragedOverASearchedRange(t *testing.T) {
	const two = "parameters: {depth: {values: [1, 2]}, width: {values: [1, 2, 3]}}\n"
	loss := func(p sweeps.Params) float64 { return float64(p["depth"].(int64)) + 0.01*float64(p["width"].(int64)) }
	d := data(t, two, loss)
	if apart := d.CurveGroupParams(); !slices.Equal(apart, []string{"depth"}) {
		t.Errorf("the curves of a grid are grouped by %q", apart)
	}
	d.File.Method = spec.Random
	if apart := d.CurveGroupParams(); apart != nil {
		t.Errorf("the curves of a search are grouped by %q", apart)
	}
	if apart := data(t, "parameters: {depth: {values: [1, 2]}, width: {min: 1, max: 20}}\n", loss).CurveGroupParams(); apart != nil {
		t.Errorf("the curves over a range are grouped by %q", apart)
	}
}

func TestFiguresFollowRoles(t *testing.T) {
	d := data(t, "parameters: {lr: {values: [1, 2, 8]}, width: {values: [1, 2]}, dataset: {values: [a, b]}, fold: {values: [0, 1]}}\n", func(p sweeps.Params) float64 {
		return float64(p["lr"].(int64)) + 0.1*float64(p["width"].(int64)) + 0.01*float64(p["fold"].(int64))
	})
	if ranked, apart := d.ParamsByImportance(), d.CurveGroupParams(); !slices.Equal(ranked, []string{"lr", "dataset", "width"}) || !slices.Equal(apart, []string{"lr", "dataset"}) {
		t.Errorf("figures show %q, and curves are grouped by %q", ranked, apart)
	}
	if caption := d.HeatMap("lr", "width").Caption; !strings.Contains(caption, "averaged over fold, dataset") {
		t.Errorf("the caption is %q", caption)
	}
	if cells := d.HeatMap("lr", "fold").Drawing.(plot.HeatMap).Values; len(cells) != 2 || !(cells[0][0] < cells[1][0]) {
		t.Errorf("the folds have the means %v", cells)
	}
	f, err := d.Curves(nil, func(rows []*results.Row) (map[int64][]plot.Point, error) {
		points := map[int64][]plot.Point{}
		for _, r := range rows {
			points[r.Index] = []plot.Point{{X: 1, Y: 2}, {X: 2, Y: r.Best[d.Metric]}}
		}
		return points, nil
	})
	if err != nil || !strings.Contains(f.Caption, "mean of 2 trials") {
		t.Errorf("the caption is %q, and the error %v", f.Caption, err)
	}
}
