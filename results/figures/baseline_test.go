package figures_test

import (
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/results/plot"
	"swath/sweeps"
)

// The baseline has a named curve even if it is the worst of many, and a line in a scatter plot even if its value is unknown.
func TestBaselineIsMarked(t *testing.T) {
	for baseline, label := range map[string]string{"{x: 99}": "99 (baseline)", "defaults": "baseline"} {
		d := data(t, "baseline: "+baseline+"\nparameters: {x: {min: 1, max: 20}}\n", func(p sweeps.Params) float64 {
			if x, has := p["x"].(int64); has {
				return float64(x)
			}
			return 99
		})
		curves, err := d.Curves(nil, func(trials []*results.Row) (map[int64][]plot.Point, error) {
			points := map[int64][]plot.Point{}
			for _, r := range trials {
				points[r.Index] = []plot.Point{{X: 1, Y: 100}, {X: 2, Y: r.Best["loss"]}}
			}
			return points, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		series := curves.Drawing.(plot.Figure).Series
		for _, s := range series {
			if isMarked := s.Reference && s.Style == 1; isMarked != (s.Label == label) {
				t.Errorf("baseline %s: the curve %q is dashed and gray: %t", baseline, s.Label, isMarked)
			}
		}
		if last := series[len(series)-1]; len(series) != 21 || last.Label != label || !strings.Contains(curves.Caption, "the 5 best of 21 configurations and the baseline") {
			t.Errorf("baseline %s: %d curves, the last is %+v: %s", baseline, len(series), last, curves.Caption)
		}
		scatter := d.Scatter("x", "")
		if !slices.ContainsFunc(scatter.Drawing.(plot.Figure).Series, func(s plot.Series) bool { return s.Label == "baseline" && s.Points[0].Y == 99 }) {
			t.Errorf("baseline %s: the scatter plot has no line for it: %s", baseline, scatter.Caption)
		}
	}
}
