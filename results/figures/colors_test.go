package figures_test

import (
	"slices"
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

// wantHues checks that each labeled series has the hue of the value in its label, and that no two look alike.
func wantHues(t *testing.T, name string, figure figures.Figure, values ...string) {
	t.Helper()
	f := figure.Drawing.(plot.Figure)
	seen := map[[2]int]bool{}
	for _, s := range f.Series {
		if s.Label == "" {
			continue
		}
		look := [2]int{s.Hue, s.Style % plot.LineStyles}
		if f.HueCount != len(values) || !strings.Contains(s.Label, values[s.Hue-1]) || seen[look] {
			t.Errorf("%s: %q has hue %d of %d, and style %d", name, s.Label, s.Hue, f.HueCount, s.Style)
		}
		seen[look] = true
	}
	if len(seen) < 2 {
		t.Errorf("%s has %d series", name, len(seen))
	}
}

func TestComparedValuesKeepTheirColorsInCurvesOfConfigurations(t *testing.T) {
	for name, tuned := range map[string]string{
		"more values of another parameter": "lr: {values: [1, 2, 3]}",
		"only the best have colors":        "lr: {values: [1, 2, 3, 4, 5, 6, 7]}",
		"three parameters":                 "lr: {values: [1, 2, 3]}, wd: {values: [1, 2]}",
	} {
		d := data(t, "parameters: {opt: {values: [sgd, lion], role: compare}, "+tuned+"}\n", func(p sweeps.Params) float64 {
			return float64(p["lr"].(int64)) + float64(len(p["opt"].(string)))
		})
		curves, err := d.Curves(nil, flatCurves)
		if err != nil {
			t.Fatal(err)
		}
		wantHues(t, name, curves, "lion", "sgd")
		wantHues(t, name+", tuning", d.Methods()[0].TuningCurves(), "lion", "sgd")

		d.Parts = 2
		if curves, err = d.Curves(nil, flatCurves); err != nil {
			t.Fatal(err)
		}
		wantHues(t, name+", overlay", figures.Overlay([]figures.Part{{Name: "train", Figure: curves}, {Name: "test", Figure: curves}}), "lion", "sgd")
	}
}

func TestCombinationsOfComparedValuesKeepTheirColors(t *testing.T) {
	const file = "parameters: {opt: {values: [sgd, lion], role: compare}, net: {values: [cnn, vit], role: compare}, lr: {values: [1, 2]}}\n"
	d := data(t, file, func(p sweeps.Params) float64 { return float64(p["lr"].(int64)) })
	curves, err := d.Curves(nil, flatCurves)
	if err != nil {
		t.Fatal(err)
	}
	hues := map[[2]bool]int{}
	for _, s := range slices.Concat(d.Methods()[0].TuningCurves().Drawing.(plot.Figure).Series, curves.Drawing.(plot.Figure).Series) {
		method := [2]bool{strings.Contains(s.Label, "sgd"), strings.Contains(s.Label, "vit")}
		if hues[method] == 0 {
			hues[method] = s.Hue
		}
		if !s.Background && (s.Hue != hues[method] || s.Hue > 4) {
			t.Errorf("%q has hue %d, and the methods have %v", s.Label, s.Hue, hues)
		}
	}
}
