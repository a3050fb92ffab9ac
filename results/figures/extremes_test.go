package figures_test

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/results/figures"
	"swath/results/plot"
	"swath/sweeps"
)

// extremeValues have ranges, sums or margins that overflow or vanish.
var extremeValues = map[string][]float64{
	"both signs":     {-1e308, 0, 1e308},
	"largest":        {-math.MaxFloat64, 1, math.MaxFloat64},
	"penalty":        {0.001, 0.1, math.MaxFloat64},
	"one value":      {math.MaxFloat64},
	"one negative":   {-1.5e308},
	"close together": {1.7e308, 1.75e308, math.MaxFloat64},
}

var notFinite = regexp.MustCompile(`NaN|Inf\b`)

// extremeSweep has the values as losses, and more rates between the first and the last of them than a heat map has cells.
func extremeSweep(t *testing.T, values []float64) figures.Data {
	t.Helper()
	var rates []string
	for i := range 14 {
		rates = append(rates, fmt.Sprintf("%.17e", plot.Interpolate(values[0], values[len(values)-1], float64(i)/13)))
	}
	trials := 0
	file := fmt.Sprintf("parameters: {lr: {values: [%s]}, depth: {values: [1, 2]}}", strings.Join(slices.Compact(rates), ", "))
	return data(t, file, func(sweeps.Params) float64 {
		trials++
		return values[trials%len(values)]
	})
}

func TestFiguresOfExtremeValues(t *testing.T) {
	for name, values := range extremeValues {
		t.Run(name, func(t *testing.T) {
			d := extremeSweep(t, values)
			curves, err := d.Curves([]string{"depth"}, func(trials []*results.Row) (map[int64][]plot.Point, error) {
				points := map[int64][]plot.Point{}
				for _, r := range trials {
					for step, v := range slices.Concat([]float64{1}, values) {
						points[r.Index] = append(points[r.Index], plot.Point{X: float64(step), Y: v})
					}
				}
				return points, nil
			})
			if err != nil {
				t.Fatal(err)
			}
			for kind, f := range map[string]figures.Figure{
				"histogram": d.Histogram(), "parallel": d.ParallelCoordinates(), "importance": d.Importance(), "curves": curves,
				"scatter": d.Scatter("lr", "depth"), "heatmap": d.HeatMap("lr", "depth"), "means": d.ConfigurationMeans([]string{"depth"}),
			} {
				t.Run(kind, func(t *testing.T) { wantFiniteDrawing(t, f) })
			}
		})
	}
}

// wantFiniteDrawing draws a figure in every format, and checks the coordinates and labels of those that are text.
func wantFiniteDrawing(t *testing.T, f figures.Figure) {
	t.Helper()
	page := plot.Column
	page.DPI = 30
	for _, format := range plot.Formats() {
		var b bytes.Buffer
		if _, err := plot.Write(&b, f, format, page); err != nil {
			t.Errorf("%s: %v", format, err)
		}
		if format == "svg" && notFinite.Match(b.Bytes()) {
			t.Errorf("the SVG contains %s", notFinite.Find(b.Bytes()))
		}
	}
	drawing, isForTerminals := f.Drawing.(interface{ Draw(plot.Size) []string })
	if !isForTerminals {
		return
	}
	for _, size := range []plot.Size{{Width: 80, Height: 24}, {Width: 0, Height: -1}} { // the second is for a terminal of one cell
		if text := strings.Join(drawing.Draw(size), "\n"); notFinite.MatchString(text) {
			t.Errorf("at %v, the figure is\n%s", size, text)
		}
	}
}

func TestHistogramOfExtremeValuesCountsEveryTrial(t *testing.T) {
	for name, values := range extremeValues {
		d := extremeSweep(t, values)
		outline := d.Histogram().Drawing.(plot.Figure).Series[0].Points
		corners := 0.0 // each bar has two at its height
		for _, p := range outline {
			corners += p.Y
			if math.IsInf(p.X, 0) || math.IsNaN(p.X) {
				t.Errorf("%s: a bar ends at %v", name, p.X)
			}
		}
		if int(corners) != 2*len(d.Rows) {
			t.Errorf("%s: the bars count %v of %d trials", name, corners/2, len(d.Rows))
		}
	}
}
