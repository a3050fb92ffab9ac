package figures_test

import (
	"strings"
	"testing"

	"swath/results"
	"swath/results/figures"
	"swath/results/plot"
	"swath/sweeps"
)

func TestAValueHasOneColorInAllFigures(t *testing.T) {
	for _, values := range [][]string{{"1", "2", "3", "4"}, {"a", "b", "c", "d"}} {
		file := "parameters: {layer: {values: [" + strings.Join(values, ", ") + "], role: compare}, lr: {values: [1, 2]}}\n"
		d := data(t, file, func(p sweeps.Params) float64 { return float64(p["lr"].(int64)) })
		// The first value has no curve.
		curves, err := d.Curves([]string{"layer"}, func(trials []*results.Row) (map[int64][]plot.Point, error) {
			points := map[int64][]plot.Point{}
			for _, r := range trials {
				if results.CompareValues(r.Params["layer"], d.Rows[0].Params["layer"]) != 0 {
					points[r.Index] = []plot.Point{{X: 1, Y: 1}, {X: 2, Y: 2}}
				}
			}
			return points, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		m, err := d.MethodsOfOnlyProblem()
		if err != nil {
			t.Fatal(err)
		}
		for name, figure := range map[string]figures.Figure{
			"curves":      curves,
			"overlay":     figures.Overlay([]figures.Part{{Name: "train", Figure: curves}, {Name: "test", Figure: curves}}),
			"scatter":     d.Scatter("lr", "layer"),
			"sensitivity": m.Sensitivity("lr"),
			"tuning":      m.TuningCurves(),
		} {
			f := figure.Drawing.(plot.Figure)
			if f.HueCount != len(values) || f.Ordered != (values[0] == "1") {
				t.Errorf("%s of %v: %d hues, ordered: %v", name, values, f.HueCount, f.Ordered)
			}
			for _, s := range f.Series {
				if s.Label != "" && !strings.HasPrefix(s.Label, values[s.Hue-1]) {
					t.Errorf("%s: %q has hue %d", name, s.Label, s.Hue)
				}
			}
		}
	}
}

func TestOverlayGivesValuesOfDifferentSweepsDifferentColors(t *testing.T) {
	part := func(first, second string) figures.Part {
		series := []plot.Series{{Label: first, Hue: 1}, {Label: second, Hue: 2}}
		return figures.Part{Figure: figures.Figure{Drawing: plot.Figure{Series: series, HueCount: 2, Ordered: true}}}
	}
	f := figures.Overlay([]figures.Part{part("2", "3"), part("1", "2")}).Drawing.(plot.Figure)
	if f.Ordered || f.Series[2].Hue != 3 || f.Series[3].Hue != 1 {
		t.Errorf("the figure is %+v", f)
	}
}
