package plot_test

import (
	"math"
	"testing"

	"swath/results/plot"
)

func TestSparkline(t *testing.T) {
	curve := func(values ...float64) (points []plot.Point) {
		for i, v := range values {
			points = append(points, plot.Point{X: float64(10 * i), Y: v})
		}
		return points
	}
	for _, c := range []struct {
		points []plot.Point
		width  int
		want   string
	}{
		{curve(0, 1, 2, 3, 4, 5, 6, 7), 12, "▁▂▃▄▅▆▇█"},
		{curve(7, 7, 0, 0), 2, "█▁"},
		{curve(1, math.NaN(), 3), 12, "▁ █"},
		{curve(5, 5, 5), 12, "▅▅▅"},
		{curve(1e308, -1e308), 12, "█▁"},
		{curve(1e308, 1e308, -1e308, -1e308), 2, "█▁"},
		{curve(5e-324, 0), 2, "█▁"},
		{curve(math.Inf(1), 1), 12, ""},
		{curve(1), 12, ""},
		{nil, 12, ""},
	} {
		if got := plot.Sparkline(c.points, c.width); got != c.want {
			t.Errorf("%v in %d letters is %q, want %q", c.points, c.width, got, c.want)
		}
	}
}
