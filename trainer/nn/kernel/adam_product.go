package kernel

import "fmt"

// adamPanel is the number of columns of the gradient that [AdamProduct] holds at once, unless the kernel set needs fewer.
const adamPanel = 2048

// AdamProduct is [Adam] for a rows×cols matrix of weights whose gradient is Aᵀ·B, where A is k×rows and B is k×cols. It
// computes the gradient block by block and never stores all of it, which saves memory and two passes over it. w, m and v
// have the leading dimension ld, and constants are those of [AdamConstants]. The result does not depend on the number of
// threads.
func AdamProduct(w, m, v []float32, ld, rows, cols, k int, a []float32, lda int, b []float32, ldb int, constants [8]float32) {
	if rows < 1 || cols < 1 || k < 1 {
		panic(fmt.Sprintf("kernel.AdamProduct: sizes rows=%d cols=%d k=%d", rows, cols, k))
	}
	checkSameLength("AdamProduct", len(w), len(m), len(v))
	p := product{transA: true, m: rows, n: cols, k: k, alpha: 1, a: a, lda: lda, b: b, ldb: ldb, c: w, ldc: ld}
	p.check()
	recordProductFLOPs(rows, cols, k)
	s, threads := active.Load(), Threads()
	u := &adamUpdate{w: w, m: m, v: v, ld: ld, constants: constants, adam: s.adam}
	if s.adamProduct != nil && s.adamProduct(p, u, threads) {
		return
	}
	buf := getScratch(rows * min(cols, adamPanel))
	defer buf.put()
	for j := 0; j < cols; j += adamPanel {
		n := min(adamPanel, cols-j)
		p.n, p.b, p.c, p.ldc = n, b[j:], buf.x, n
		p.done = func(lo, hi int) { u.apply(lo, hi-lo, j, n, buf.x[lo*n:], n) }
		s.gemm(p, threads)
	}
}

// adamUpdate is one step of Adam on a matrix of weights, applied block by block.
type adamUpdate struct {
	w, m, v   []float32
	ld        int
	constants adamConstants
	adam      func(w, m, v, g []float32, c *adamConstants)
}

// apply updates the block of rows×cols weights that starts at row i and column j by its gradient g.
func (u *adamUpdate) apply(i, rows, j, cols int, g []float32, ldg int) {
	for r := range rows {
		at := (i+r)*u.ld + j
		u.adam(u.w[at:at+cols], u.m[at:at+cols], u.v[at:at+cols], g[r*ldg:][:cols], &u.constants)
	}
}
