package figures_test

import (
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/results/plot"
	"swath/sweeps"
)

func TestFiguresFollowRoles(t *testing.T) {
	d := data(t, "parameters: {lr: {values: [1, 2, 8]}, width: {values: [1, 2]}, dataset: {values: [a, b]}, fold: {values: [0, 1]}}\n", func(p sweeps.Params) float64 {
		return float64(p["lr"].(int64)) + 0.1*float64(p["width"].(int64)) + 0.01*float64(p["fold"].(int64))
	})
	if ranked, apart := d.Ranked(), d.Apart(); !slices.Equal(ranked, []string{"lr", "dataset", "width"}) || !slices.Equal(apart, []string{"lr", "dataset"}) {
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
