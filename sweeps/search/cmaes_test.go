package search

import (
	"math"
	"testing"

	"swath/internal/testutil"
)

// The distribution stretches along a narrow valley that lies across the axes, and follows it to its lowest point. With
// steps of one size in every direction it would take far longer.
func TestCMAESFollowsAValley(t *testing.T) {
	testutil.E2E(t)
	s := Space{{Name: "a", High: 1}, {Name: "b", High: 1}, {Name: "c", High: 1}}
	valley := func(p Point) float64 {
		along, across := p[0]+p[1]+p[2]-2.1, math.Hypot(p[0]-p[1], p[1]-p[2])
		return along*along + 400*across*across
	}
	for seed := range uint64(3) {
		if found := lowest(explore(t, s, valley, CMAES, 500, 5, seed)); found > 1e-3 {
			t.Errorf("seed %d: the lowest value after 500 trials is %.2g, want less than 0.001", seed, found)
		}
	}
}
