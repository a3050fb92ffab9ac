package search

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// dominatedCells counts the cells of a grid from 0 to size whose lowest corner a point dominates.
func dominatedCells(points [][]float64, goals, size int) (count float64) {
	corner := make([]float64, goals)
	for cell := range int(math.Pow(float64(size), float64(goals))) {
		for k := range corner {
			corner[k], cell = float64(cell%size), cell/size
		}
		if slices.ContainsFunc(points, func(p []float64) bool {
			for k := range p {
				if p[k] > corner[k] {
					return false
				}
			}
			return true
		}) {
			count++
		}
	}
	return count
}

// The gain of a certain result is the volume that it adds. The points have ties, dominate each other, and may lie beyond the reference.
func TestGainIsTheAddedVolume(t *testing.T) {
	const size = 5
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 300 {
		goals := 2 + i%3
		points := make([][]float64, 1+r.IntN(12))
		for n := range points {
			for range goals {
				points[n] = append(points[n], float64(r.IntN(size+2)))
			}
		}
		want := dominatedCells(points, goals, size) - dominatedCells(points[1:], goals, size)
		got := newImprovementRegion(points[1:], slices.Repeat([]float64{size}, goals)).expectedGain(points[0], slices.Repeat([]float64{1e-9}, goals))
		if math.Abs(got-want) > 1e-5 {
			t.Fatalf("%v adds %g to %v, want %g", points[0], got, points[1:], want)
		}
	}
}

func TestGainOfAnUncertainResultIsTheMeanGain(t *testing.T) {
	g := newImprovementRegion([][]float64{{0, 2}, {1, 1}, {2, -1}}, []float64{3, 3})
	r, want := rand.New(rand.NewPCG(1, 1)), 0.0
	const samples = 20_000
	for range samples {
		want += g.expectedGain([]float64{1 + r.NormFloat64(), 1.5 + 0.5*r.NormFloat64()}, []float64{1e-9, 1e-9}) / samples
	}
	if got := g.expectedGain([]float64{1, 1.5}, []float64{1, 0.5}); math.Abs(got/want-1) > 0.05 {
		t.Errorf("the expected gain is %g, but the mean of the samples is %g", got, want)
	}
}

func TestManyGoalsHaveFewBoxes(t *testing.T) {
	const goals = 8
	r, s := rand.New(rand.NewPCG(1, 1)), cube(goals)
	var points [][]float64
	for range 200 {
		points = append(points, sphere(s.Random(r), goals))
	}
	if n := len(newImprovementRegion(points, slices.Repeat([]float64{2}, goals)).boxes); n > maxBoxes || n < maxBoxes/10 {
		t.Errorf("the region has %d boxes, want nearly %d", n, maxBoxes)
	}
}
