package search

import (
	"math"
	"slices"

	"swath/sweeps"
)

// maxBoxes bounds the time of a proposal, because the number of boxes grows exponentially with the number of goals.
const maxBoxes = 4000

// improvementRegion is the set of costs that would improve a Pareto front: those below a reference point that no point of the front dominates.
// It is a union of disjoint boxes, which gives the expected hypervolume gain a closed form (Emmerich et al. 2011).
type improvementRegion struct {
	edges           [][]float64 // for each goal, ascending: -∞, the front's costs, and the reference
	boxes           []box
	expectedMargins [][]float64 // scratch of expectedGain
}

// box has, for each goal, the indices of its lower and its upper edge.
type box [][2]int

// newImprovementRegion returns the region that the points leave. If that takes too many boxes, it uses an even share of their front.
func newImprovementRegion(points [][]float64, reference []float64) *improvementRegion {
	var front [][]float64
	for _, indices := range sweeps.ParetoFronts(points, 1) {
		for _, i := range indices {
			front = append(front, points[i])
		}
	}
	slices.SortFunc(front, slices.Compare) // in this order, later points cut few of the boxes
	for {
		if g := splitIntoBoxes(front, reference); g != nil {
			return g
		}
		front = subsampleEvenly(front, len(front)*3/4)
	}
}

// splitIntoBoxes returns the region that a front leaves, or nil if it has too many boxes.
func splitIntoBoxes(front [][]float64, reference []float64) *improvementRegion {
	g := &improvementRegion{}
	whole := make(box, len(reference))
	for k, last := range reference {
		edges := []float64{math.Inf(-1), last}
		for _, p := range front {
			edges = append(edges, min(p[k], last))
		}
		slices.Sort(edges)
		edges = slices.Compact(edges)
		g.edges = append(g.edges, edges)
		g.expectedMargins = append(g.expectedMargins, make([]float64, len(edges)))
		whole[k][1] = len(edges) - 1
	}
	g.boxes = []box{whole}
	corner := make([]int, len(reference))
	for _, p := range front {
		for k := range corner {
			corner[k], _ = slices.BinarySearch(g.edges[k], p[k])
		}
		var rest []box
		for _, b := range g.boxes {
			rest = b.appendOutside(rest, corner)
		}
		g.boxes = rest
		if len(rest) > maxBoxes {
			return nil
		}
	}
	return g
}

// appendOutside appends the parts of the box that a corner does not dominate. It may change the box.
func (b box) appendOutside(parts []box, corner []int) []box {
	for k, c := range corner {
		if c >= b[k][1] {
			return append(parts, b)
		}
	}
	for k, c := range corner {
		if c > b[k][0] {
			part := slices.Clone(b)
			part[k][1], b[k][0] = c, c
			parts = append(parts, part)
		}
	}
	return parts
}

// expectedGain returns the expected volume of the region that a result dominates, if its costs are independent and normally distributed.
func (g *improvementRegion) expectedGain(means, deviations []float64) (sum float64) {
	for k, edges := range g.edges {
		for i := 1; i < len(edges); i++ { // how far the cost is expected to lie below each edge
			z := (edges[i] - means[k]) / deviations[k]
			g.expectedMargins[k][i] = deviations[k] * (normalPDF(z) + z*normalCDF(z))
		}
	}
	for _, b := range g.boxes {
		volume := 1.0
		for k, side := range b {
			volume *= max(g.expectedMargins[k][side[1]]-g.expectedMargins[k][side[0]], 0)
		}
		sum += volume
	}
	return sum
}
