package sweeps

import (
	"math"
	"testing"
)

func TestCountingApply(t *testing.T) {
	curve := []Point{{Step: 1, Value: 8}, {Step: 2, Value: 1}, {Step: 3, Value: 4}, {Step: 4, Value: 100, Partial: true}, {Step: 4, Value: 7}}
	for _, c := range []struct {
		last   int
		points []Point
		want   float64
	}{
		{0, curve, 1},
		{1, curve, 7},
		{2, curve, 5.5},
		{10, curve, 5},
		{AllValues, curve, 5},
		{AllValues, []Point{{Value: 0.8}, {Value: 0.8}, {Value: 0.8}}, 0.8},
		{AllValues, []Point{{Value: 1}, {Value: 3, Result: true}}, 3},
		{2, []Point{{Value: 1, Partial: true}}, 1},
		{2, []Point{{Value: 1}, {Value: math.NaN()}, {Value: 1}}, math.NaN()},
	} {
		var s Summary
		for _, p := range c.points {
			s = s.Add(p)
		}
		got, _ := Aggregation{c.last}.Apply(s, c.points).Best(Minimize)
		if got != c.want && !(math.IsNaN(got) && math.IsNaN(c.want)) {
			t.Errorf("the %s of %v is %v, want %v", Aggregation{c.last}, c.points, got, c.want)
		}
	}
}
