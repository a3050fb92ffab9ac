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
	curve                  []float64
	lowerChild, upperChild *tree // nil in a box
	dimension              int   // of the cut between the two
	cut                    float64
}

// Smaller groups of training runs are not divided, and no box has fewer training runs than minLeafSize.
const (
	minSplitSize = 10
	minLeafSize  = 4
)

// fitForest grows the trees of a forest. A training has a point, and its losses after each epoch, or only the last loss.
func fitForest(points, curves [][]float64) forest {
	r := rand.New(rand.NewPCG(1, 1))
	all := make([]int, len(points))
	losses := make([]float64, len(points))
	for i := range all {
		all[i] = i
		losses[i] = slices.Min(curves[i])
	}
	f := make(forest, 100)
	for i := range f {
		f[i] = fitTree(points, curves, losses, all, r)
	}
	return f
}

// fitTree makes a tree of the training runs with the given indices. It draws a cut in each dimension, and keeps the cut that
// explains most of the differences between the losses.
func fitTree(points, curves [][]float64, losses []float64, members []int, r *rand.Rand) *tree {
	t := &tree{curve: make([]float64, len(curves[0]))}
	for _, i := range members {
		for epoch, loss := range curves[i] {
			t.curve[epoch] += loss / float64(len(members))
		}
	}
	if len(members) < minSplitSize {
		return t
	}
	maxExplained := math.Inf(-1)
	var bestBelow, bestAbove []int
	for d := range points[0] {
		low, high := math.Inf(1), math.Inf(-1)
		for _, i := range members {
			low, high = min(low, points[i][d]), max(high, points[i][d])
		}
		if low == high {
			continue
		}
		cut := low + r.Float64()*(high-low)
		var belowCut, aboveCut []int
		for _, i := range members {
			if points[i][d] <= cut {
				belowCut = append(belowCut, i)
			} else {
				aboveCut = append(aboveCut, i)
			}
		}
		if len(belowCut) < minLeafSize || len(aboveCut) < minLeafSize {
			continue
		}
		explained := float64(len(belowCut))*square(meanAtIndices(losses, belowCut)) + float64(len(aboveCut))*square(meanAtIndices(losses, aboveCut))
		if explained > maxExplained {
			maxExplained = explained
			bestBelow = belowCut
			bestAbove = aboveCut
			t.dimension = d
			t.cut = cut
		}
	}
	if bestBelow != nil {
		t.lowerChild = fitTree(points, curves, losses, bestBelow, r)
		t.upperChild = fitTree(points, curves, losses, bestAbove, r)
	}
	return t
}

func meanAtIndices(values []float64, indices []int) (mean float64) {
	for _, i := range indices {
		mean += values[i] / float64(len(indices))
	}
	return mean
}

// predictCurve returns the losses after each epoch.
func (f forest) predictCurve(point []float64) []float64 {
	curve := make([]float64, len(f[0].curve))
	for _, t := range f {
		for t.lowerChild != nil {
			if point[t.dimension] <= t.cut {
				t = t.lowerChild
			} else {
				t = t.upperChild
			}
		}
		for epoch, loss := range t.curve {
			curve[epoch] += loss / float64(len(f))
		}
	}
	return curve
}
