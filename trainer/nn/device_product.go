package nn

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
}

// tile is how many rows and columns of c a group computes, TILE in product.cl.
const tile = 64

// launch launches the product.
func (p *product) launch(d Recorder) {
	grid := Grid{X: (p.m + tile - 1) / tile, Y: (p.n + tile - 1) / tile, Z: max(p.outer, 1) * max(p.inner, 1), Members: groupSize}
	args := []any{boolToInt(p.transA), boolToInt(p.transB), p.m, p.n, p.k, max(p.inner, 1), p.alpha, p.beta}
	for _, x := range []matrices{p.a, p.b, p.c} {
		args = append(args, x.x, x.offset, x.rowStride, x.outer, x.inner)
	}
	d.Launch("product", grid, args...)
}

// boolToInt returns a truth value as kernels take it.
func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
