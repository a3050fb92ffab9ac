package kernel

// fusedAttention computes an attention head in one pass, while all of it is in the nearest caches. A general product spends as long
// on packing and on the edges of its tiles as on such small matrices themselves.
//
// The scores lie transposed, a row for each key and a lane for each query: a softmax then needs no sums across a vector, and
// every product reads its matrices in place.
type fusedAttention struct {
	lanes    int
	packCols func(dst *float32, ds int, src *float32, ld, k, n int)
	widths   []fusedWidth // widths[v-1] is for v vectors
}

// fusedWidth has the functions for matrices of one width; see gen/kernel/attention.go.
type fusedWidth struct {
	tiles       []narrowTile // the highest first, the last of one row
	softmax     func(p *float32, n, ld int, scale float32)
	softmaxGrad func(dp, p *float32, n, ld int, scale float32)
}

// narrowTile is a product for any number of whole tiles, each with the given number of rows.
type narrowTile struct {
	rows    int
	product func(m, k int, a *float32, rs, ks int, b *float32, bs, cols int, c *float32, ldc int, ahead *float32, stride int)
}

// scoreStride returns how far apart the rows of the scores of n queries are: an odd number of vectors, so that they fall on all
// sets of a cache.
func (f *fusedAttention) scoreStride(n int) int { return (ceilDiv(n, f.lanes) | 1) * f.lanes }

// eachColumnBlock calls do for blocks of n columns, with the functions for the block's width.
func (f *fusedAttention) eachColumnBlock(n int, do func(w *fusedWidth, from, cols int)) {
	step := balancedPartSize(ceilDiv(n, f.lanes), len(f.widths)) * f.lanes
	for j := 0; j < n; j += step {
		cols := min(step, n-j)
		do(&f.widths[ceilDiv(cols, f.lanes)-1], j, cols)
	}
}

// product sets C, m×n, to A·B, with A[r,l] at a[r·rs+l·ks], and fetches from ahead meanwhile.
func (f *fusedAttention) product(m, n, k int, a []float32, rs, ks int, b []float32, bs int, c []float32, ldc int, ahead []float32) {
	f.eachColumnBlock(n, func(w *fusedWidth, j, cols int) {
		rowsDone := 0
		multiplyRows := func(t narrowTile, from, n int) {
			fetch, stride := &b[j], 0
			if len(ahead) > 0 {
				fetch, stride, ahead = &ahead[0], 4*cacheLine, nil
			}
			t.product(n, k, &a[from*rs], rs, ks, &b[j], bs, cols, &c[from*ldc+j], ldc, fetch, stride)
			rowsDone = from + n
		}
		for i, t := range w.tiles {
			if n := (m - rowsDone) / t.rows * t.rows; n > 0 {
				multiplyRows(t, rowsDone, n)
			}
			switch rest := m - rowsDone; {
			case rest == 0:
				return
			case m >= t.rows && rest > w.tiles[i+1].rows:
				multiplyRows(t, m-t.rows, t.rows) // computes some rows again, which is faster than several lower tiles
				return
			}
		}
	})
}

// transpose sets dst, width rows that are ld apart, to the transpose of x. It fills each row with zeros up to a whole vector.
func (f *fusedAttention) transpose(dst []float32, ld int, h *head, x []float32, ldx int) {
	for t := 0; t < h.tokens; t += f.lanes {
		f.packCols(&dst[t], ld, &x[t*ldx], ldx, h.width, min(f.lanes, h.tokens-t))
	}
}

// scores sets s, a row of ld for each key, to keys·queriesᵀ. qt has room for the transposed queries.
func (f *fusedAttention) scores(s []float32, ld int, h *head, keys, queries []float32, ldq int, qt, ahead []float32) {
	f.transpose(qt, ld, h, queries, ldq)
	f.product(h.tokens, ceilDiv(h.tokens, f.lanes)*f.lanes, h.width, keys, h.ld, 1, qt, ld, s, ld, ahead)
}

// probabilities sets p to the softmax over the keys.
func (f *fusedAttention) probabilities(p []float32, ld int, h *head, qt []float32) {
	f.scores(p, ld, h, h.k, h.q, h.ld, qt, h.prefetch[0])
	f.eachColumnBlock(h.tokens, func(w *fusedWidth, j, _ int) { w.softmax(&p[j], h.tokens, ld, h.scale) })
}

func (f *fusedAttention) attention(h *head, y []float32, ldy int) {
	t, ld := h.tokens, f.scoreStride(h.tokens)
	buf := getScratch((t + h.width) * ld)
	defer buf.put()
	p, qt := buf.x, buf.x[t*ld:]
	f.probabilities(p, ld, h, qt)
	f.product(t, h.width, t, p, 1, ld, h.v, h.ld, y, ldy, h.prefetch[1])
}

// attentionGrad computes what attentionGradPortable does.
func (f *fusedAttention) attentionGrad(h *head, dq, dk, dv, dy []float32, ldy int) {
	t, ld := h.tokens, f.scoreStride(h.tokens)
	buf := getScratch((2*t + h.width) * ld)
	defer buf.put()
	p, s, qt := buf.x, buf.x[t*ld:], buf.x[2*t*ld:]
	f.probabilities(p, ld, h, qt)
	f.product(t, h.width, t, p, ld, 1, dy, ldy, dv, h.ld, h.prefetch[1])
	f.scores(s, ld, h, h.v, dy, ldy, qt, h.prefetch[2])
	f.eachColumnBlock(t, func(w *fusedWidth, j, _ int) { w.softmaxGrad(&s[j], &p[j], t, ld, h.scale) })
	f.product(t, h.width, t, s, 1, ld, h.k, h.ld, dq, h.ld, nil)
	f.product(t, h.width, t, s, ld, 1, h.q, h.ld, dk, h.ld, nil)
}
