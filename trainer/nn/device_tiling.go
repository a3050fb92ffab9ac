package nn

import (
	"math"
)

// tile is the part of a product's result that one group computes.
type tile struct {
	rows, cols int
	speed      float64 // multiplications of a busy multiprocessor in a microsecond
}

// The speeds are estimates for an H200. They choose the tiling on every device, so that the order of sums depends only on the
// product and the [Arithmetic].
var (
	generalTile = tile{64, 64, 120e3} // of product.cl
	// tensorTiles are those of tiled.cl, by precision.
	tensorTiles = map[string][]tile{
		"float32": {{128, 64, 400e3}, {64, 64, 330e3}},
		"tf32":    {{128, 128, 650e3}, {64, 64, 400e3}},
		"bf16":    {{128, 128, 750e3}, {64, 64, 400e3}},
	}
)

const (
	stripDepth      = 16  // elements of the sum that a group takes at a time, DEPTH in product.cl
	multiprocessors = 132 // of a large GPU
	// A group's start and end take as long as so many elements of the sum.
	groupOverhead = 48
	// A multiprocessor with one group takes as long as for so many, because nothing hides the group's waiting.
	minGroups = 1.5
	// Adding the parts of a sum takes a launch, and the time to write and read each element of each part.
	launchMicroseconds = 3
	partMicroseconds   = 2e-6
)

// tiling says how groups share a product. A product with few tiles and a long sum, such as the gradient of a weight, would leave
// most of a GPU idle, so its sum is split into parts of depth elements.
type tiling struct {
	tile
	depth int
}

// tiles returns the tiles that can compute the product.
func (p product) tiles(a Arithmetic) []tile {
	if a.TensorCores && p.kind() != "" {
		return tensorTiles[a.Precision]
	}
	return []tile{generalTile}
}

func (p product) fastestTiling(a Arithmetic) (fastest tiling) {
	maxParts := 1
	if p.outer == 0 { // a grid has only one dimension for the batch or the parts
		maxParts = min(ceilDiv(p.k, 2*stripDepth), 4*multiprocessors)
	}
	least := math.Inf(1)
	for _, size := range p.tiles(a) {
		for parts := 1; parts <= maxParts; parts++ {
			t := tiling{size, ceilDiv(p.k, parts*stripDepth) * stripDepth}
			if time := p.estimateMicroseconds(t); time < least {
				fastest, least = t, time
			}
		}
	}
	return fastest
}

func (p product) estimateMicroseconds(t tiling) float64 {
	parts := ceilDiv(p.k, t.depth)
	groups := ceilDiv(p.m, t.rows) * ceilDiv(p.n, t.cols) * p.batch() * parts
	turns := max(float64(ceilDiv(groups, multiprocessors)), minGroups)
	time := turns * float64(t.rows*t.cols*(t.depth+groupOverhead)) / t.speed
	if parts > 1 {
		// The conversion keeps the compiler from fusing the multiplication and the addition, which only some CPUs would do.
		time += launchMicroseconds + float64(float64(parts*p.m*p.n)*partMicroseconds)
	}
	return time
}
