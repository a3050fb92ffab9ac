package nn

import (
	"fmt"
	"slices"
)

// matrices are one factor, or the result, of a batch of products. The first matrix begins at offset, and rows are rowStride
// elements apart. The matrix of the pair (i, j) begins i·outer + j·inner elements further.
type matrices struct {
	x                 []float32
	offset, rowStride int
	outer, inner      int
}

// product is c = alpha·op(a)·op(b) + beta·c for a batch of matrices: c of m×n, op(a) of m×k, op(b) of k×n.
type product struct {
	transA, transB bool // whether op transposes
	m, n, k        int
	alpha          float32
	a, b           matrices
	beta           float32
	c              matrices
	outer, inner   int // how many i and j there are; 0 stands for 1

	// window is set if a is images that the kernel unfolds on the way; see [window.unfoldsInProducts].
	window *window
}

// precisions are in the order of their numbers in product.cl.
var precisions = []string{"float32", "tf32", "bf16"}

// launch launches the product in the way that is estimated to be the fastest.
func (p product) launch(d Recorder, space *Workspace) {
	p.launchAs(d, space, p.fastestTiling(d.Arithmetic()))
}

func (p product) launchAs(d Recorder, space *Workspace, t tiling) {
	parts, result, beta := ceilDiv(p.k, t.depth), p.c, p.beta
	if parts > 1 {
		// Gradients of weights have memory of their own, so that they can run beside the rest of the backward pass.
		partial := space.floats(fmt.Sprint("product.partial.", p.transA), parts*p.m*p.n)
		p.c, p.beta, p.outer = matrices{x: partial, rowStride: p.n, outer: p.m * p.n}, 0, parts
	}
	args := []any{p.m, p.n, p.k, t.depth, max(p.inner, 1), p.alpha, p.beta}
	for _, x := range []matrices{p.a, p.b, p.c} {
		args = append(args, x.x, x.offset, x.rowStride, x.outer, x.inner)
	}
	grid := Grid{X: ceilDiv(p.m, t.rows), Y: ceilDiv(p.n, t.cols), Z: p.batch(), Members: groupSize}
	precision := d.Arithmetic().Precision
	if t.tile == generalTile {
		d.Launch("product", grid, append(args, boolToInt(p.transA), boolToInt(p.transB), slices.Index(precisions, precision))...)
	} else {
		d.Launch(fmt.Sprintf("tiled_%s_%s_%dx%d", p.kind(), precision, t.rows, t.cols), grid, append(args, p.window.launchArgs()...)...)
	}
	if parts > 1 {
		d.Launch("add_parts", quadGrid(p.m, p.n), result.x, result.offset, result.rowStride, beta, p.c.x, parts, p.m, p.n)
	}
}

func (p product) batch() int { return max(p.outer, 1) * max(p.inner, 1) }

// kind returns the kind of the kernels in tiled.cl that compute the product, or "" if none does.
func (p product) kind() string {
	plain, unfolding, rowOfA := "ab", "down", p.k
	switch {
	case p.transA && p.transB:
		return ""
	case p.transA:
		plain, unfolding, rowOfA = "atb", "wgrad", p.m
	case p.transB:
		plain, unfolding = "abt", "up"
	}
	if p.window != nil {
		return unfolding
	}
	lengths := rowOfA | p.n
	for _, x := range []matrices{p.a, p.b, p.c} {
		lengths |= x.offset | x.rowStride | x.outer | x.inner
	}
	if lengths%quadSize != 0 {
		return ""
	}
	return plain
}

// boolToInt returns a truth value as kernels take it.
func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
