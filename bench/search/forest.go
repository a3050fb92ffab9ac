package search

import (
	"math"
	"math/rand/v2"
	"slices"
)

// forest interpolates between recorded training runs. Its learning curve for a configuration is the mean over random trees.
type forest []*tree

// tree divides the space into boxes. Its learning curve in a box is the mean of the training runs there.
type tree struct {
	curve        []float64
	below, above *tree // nil in a box
	dimension    int   // of the cut between the two
	cut          float64
}

// Smaller groups of training runs are not divided, and no box has fewer training runs than smallestBox.
const (
	smallestGroup = 10
	smallestBox   = 4
)

// plant grows the trees of a forest. A training has a point, and its losses after each epoch, or only the last loss.
func plant(points, curves [][]float64) forest {
	r := rand.New(rand.NewPCG(1, 1))
	all, losses := make([]int, len(points)), make([]float64, len(points))
	for i := range all {
		all[i], losses[i] = i, slices.Min(curves[i])
	}
	f := make(forest, 100)
	for i := range f {
		f[i] = grow(points, curves, losses, all, r)
	}
	return f
}

// grow makes a tree of the training runs with the given indices. It draws a cut in each dimension, and keeps the cut that
// explains most of the differences between the losses.
func grow(points, curves [][]float64, losses []float64, members []int, r *rand.Rand) *tree {
	t := &tree{curve: make([]float64, len(curves[0]))}
	for _, i := range members {
		for epoch, loss := range curves[i] {
			t.curve[epoch] += loss / float64(len(members))
		}
	}
	if len(members) < smallestGroup {
		return t
	}
	most := math.Inf(-1)
	var below, above []int
	for d := range points[0] {
		low, high := math.Inf(1), math.Inf(-1)
		for _, i := range members {
			low, high = min(low, points[i][d]), max(high, points[i][d])
		}
		if low == high {
			continue
		}
		cut := low + r.Float64()*(high-low)
		var b, a []int
		for _, i := range members {
			if points[i][d] <= cut {
				b = append(b, i)
			} else {
				a = append(a, i)
			}
		}
		if len(b) < smallestBox || len(a) < smallestBox {
			continue
		}
		explained := float64(len(b))*square(mean(losses, b)) + float64(len(a))*square(mean(losses, a))
		if explained > most {
			most = explained
			below = b
			above = a
			t.dimension = d
			t.cut = cut
		}
	}
	if below != nil {
		t.below, t.above = grow(points, curves, losses, below, r), grow(points, curves, losses, above, r)
	}
	return t
}

func mean(values []float64, members []int) (mean float64) {
	for _, i := range members {
		mean += values[i] / float64(len(members))
	}
	return mean
}

// curve returns the losses after each epoch.
func (f forest) curve(point []float64) []float64 {
	curve := make([]float64, len(f[0].curve))
	for _, t := range f {
		for t.below != nil {
			if point[t.dimension] <= t.cut {
				t = t.below
			} else {
				t = t.above
			}
		}
		for epoch, loss := range t.curve {
			curve[epoch] += loss / float64(len(f))
		}
	}
	return curve
}
