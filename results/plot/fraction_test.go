package plot_test

import (
	"math"
	"testing"

	"swath/results/plot"
)

func TestFractionAndItsInverse(t *testing.T) {
	const largest, smallest = math.MaxFloat64, math.SmallestNonzeroFloat64
	for _, c := range []struct{ v, low, high, fraction float64 }{
		{3, 2, 6, 0.25},
		{0, -largest, largest, 0.5},
		{largest, -largest, largest, 1},
		{-largest, -largest, largest, 0},
		{largest, largest, largest, 0.5},
		{smallest, 0, smallest, 1},
	} {
		if got := plot.Fraction(c.v, c.low, c.high); got != c.fraction {
			t.Errorf("%+v: the fraction is %v", c, got)
		}
		if got := plot.Interpolate(c.low, c.high, c.fraction); got != c.v {
			t.Errorf("%+v: the value is %v", c, got)
		}
	}
}
