package sweeps

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// slowFronts peels off the points that nothing left dominates.
func slowFronts(costs [][]float64) (fronts [][]int) {
	dominates := func(a, b []float64) bool { return weaklyDominates(a, b) && !slices.Equal(a, b) }
	var left []int
	for i, c := range costs {
		if !slices.ContainsFunc(c, math.IsNaN) {
			left = append(left, i)
		}
	}
	for len(left) > 0 {
		var front, rest []int
		for _, i := range left {
			if slices.ContainsFunc(left, func(j int) bool { return dominates(costs[j], costs[i]) }) {
				rest = append(rest, i)
			} else {
				front = append(front, i)
			}
		}
		fronts, left = append(fronts, front), rest
	}
	return fronts
}

func TestParetoFronts(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		costs := make([][]float64, r.IntN(40))
		for i := range costs {
			costs[i] = make([]float64, 1+seed%4)
			for k := range costs[i] {
				costs[i][k] = float64(r.IntN(6)) // so that many are equal
				if r.IntN(30) == 0 {
					costs[i][k] = math.NaN()
				}
			}
		}
		want := slowFronts(costs)
		if got := ParetoFronts(costs, 0); !slices.EqualFunc(got, want, slices.Equal[[]int]) {
			t.Fatalf("the fronts of %v are %v, want %v", costs, got, want)
		}
		if got := ParetoFronts(costs, 1); len(want) > 0 && (len(got) != 1 || !slices.Equal(got[0], want[0])) {
			t.Fatalf("the first front of %v is %v, want %v", costs, got, want[0])
		}
	}
}
