package kernel

// narrowChunk is the number of queries whose scores are computed at once for a narrow head. The scores of a few hundred
// keys then stay in the L1 cache from the first product to the last.
const narrowChunk = 16

// narrowLanes is the width of a vector in AVX2, the only kernel set that uses narrowAttention.
const narrowLanes = 8

// narrowAttention computes the attention of heads that are narrower than a vector, and leaves other heads to fusedAttention. Such a head
// has few multiplications per score, so its time goes into moving scores and into unused lanes. This type therefore works on
// a chunk of queries at a time, and computes the results for the queries transposed, with a lane for each query.
type narrowAttention struct{ *fusedAttention }

// narrowHead is the memory of one head.
type narrowHead struct {
	*fusedAttention
	*head
	buf  *scratch
	free []float32
}

// newHead returns the memory for h: the given number of matrices with a vector for each token, and two of scores.
func (f narrowAttention) newHead(h *head, matrices int) narrowHead {
	buf := getScratch(h.tokens*(matrices*narrowLanes+2*narrowChunk) + narrowLanes*narrowChunk)
	return narrowHead{fusedAttention: f.fusedAttention, head: h, buf: buf, free: buf.x}
}

func (h *narrowHead) allocate(n int) []float32 {
	x := h.free[:n]
	h.free = h.free[n:]
	return x
}

// paddedCopy returns a copy of x with a whole vector for each token. The lanes beyond the head's width have other heads'
// values, or old ones, which reach only lanes of results that are dropped.
func (h *narrowHead) paddedCopy(x []float32, ld int) []float32 {
	dst, last := h.allocate(h.tokens*narrowLanes), h.tokens-1
	t := 0
	for ; t <= last && t*ld+narrowLanes <= len(x); t++ {
		row := [narrowLanes]float32(x[t*ld:]) // through a variable, so that the copy is not a call
		*(*[narrowLanes]float32)(dst[t*narrowLanes:]) = row
	}
	for ; t <= last; t++ {
		copy(dst[t*narrowLanes:], x[t*ld:][:h.width])
	}
	return dst
}

func copyRows(dst []float32, ldd int, src []float32, lds, rows, cols int) {
	for r := range rows {
		copy(dst[r*ldd:], src[r*lds:][:cols])
	}
}

// scores sets s to keys·queriesᵀ for n queries. Both are padded, and t is scratch memory.
func (h *narrowHead) scores(s, keys, queries []float32, n int, t, ahead []float32) {
	for j := 0; j < n; j += narrowLanes {
		h.packCols(&t[j], narrowChunk, &queries[j*narrowLanes], narrowLanes, h.width, min(narrowLanes, n-j))
	}
	h.product(h.tokens, ceilDiv(n, narrowLanes)*narrowLanes, h.width, keys, narrowLanes, 1, t, narrowChunk, s, narrowChunk, ahead)
}

// probabilities sets p to the softmax over the keys for n queries.
func (h *narrowHead) probabilities(p, keys, queries []float32, n int, t, ahead []float32) {
	h.scores(p, keys, queries, n, t, ahead)
	h.eachColumnBlock(n, func(w *fusedWidth, j, _ int) { w.softmax(&p[j], h.tokens, narrowChunk, h.scale) })
}

// multiplyForQueries sets n rows of dst to sᵀ·x, where x is padded.
func (h *narrowHead) multiplyForQueries(dst []float32, ld int, s, x []float32, n int, t []float32) {
	h.product(h.width, ceilDiv(n, narrowLanes)*narrowLanes, h.tokens, x, 1, narrowLanes, s, narrowChunk, t, narrowChunk, nil)
	for c := range h.width {
		for j, v := range t[c*narrowChunk:][:n] {
			dst[j*ld+c] = v
		}
	}
}

// accumulateForKeys adds s·x to sum, where x has the padded rows of n queries.
func (h *narrowHead) accumulateForKeys(sum, s, x []float32, n int, part []float32) {
	h.product(h.tokens, narrowLanes, n, s, narrowChunk, 1, x, narrowLanes, part, narrowLanes, nil)
	addAVX2(sum, sum, part)
}

func (f narrowAttention) attention(head *head, y []float32, ldy int) {
	if head.width >= narrowLanes {
		f.fusedAttention.attention(head, y, ldy)
		return
	}
	h := f.newHead(head, 3)
	defer h.buf.put()
	q, k, v := h.paddedCopy(h.q, h.ld), h.paddedCopy(h.k, h.ld), h.paddedCopy(h.v, h.ld)
	p, t := h.allocate(h.tokens*narrowChunk), h.allocate(narrowLanes*narrowChunk)
	for j, chunk := 0, 0; j < h.tokens; j, chunk = j+narrowChunk, chunk+1 {
		n := min(narrowChunk, h.tokens-j)
		h.probabilities(p, k, q[j*narrowLanes:], n, t, h.prefetchRegion(chunk))
		h.multiplyForQueries(y[j*ldy:], ldy, p, v, n, t)
	}
}

// attentionGrad computes what attentionGradPortable does.
func (f narrowAttention) attentionGrad(head *head, dq, dk, dv, dyRows []float32, ldy int) {
	if head.width >= narrowLanes {
		f.fusedAttention.attentionGrad(head, dq, dk, dv, dyRows, ldy)
		return
	}
	h := f.newHead(head, 7)
	defer h.buf.put()
	q, k, v, dy := h.paddedCopy(h.q, h.ld), h.paddedCopy(h.k, h.ld), h.paddedCopy(h.v, h.ld), h.paddedCopy(dyRows, ldy)
	sumK, sumV, part := h.allocate(len(k)), h.allocate(len(k)), h.allocate(len(k))
	p, s, t := h.allocate(h.tokens*narrowChunk), h.allocate(h.tokens*narrowChunk), h.allocate(narrowLanes*narrowChunk)
	clear(sumK)
	clear(sumV)
	for j, chunk := 0, 0; j < h.tokens; j, chunk = j+narrowChunk, chunk+1 {
		n := min(narrowChunk, h.tokens-j)
		h.probabilities(p, k, q[j*narrowLanes:], n, t, h.prefetchRegion(chunk))
		h.accumulateForKeys(sumV, p, dy[j*narrowLanes:], n, part)
		h.scores(s, v, dy[j*narrowLanes:], n, t, nil)
		h.eachColumnBlock(n, func(w *fusedWidth, j, _ int) { w.softmaxGrad(&s[j], &p[j], h.tokens, narrowChunk, h.scale) })
		h.multiplyForQueries(dq[j*h.ld:], h.ld, s, k, n, t)
		h.accumulateForKeys(sumK, s, q[j*narrowLanes:], n, part)
	}
	copyRows(dk, h.ld, sumK, narrowLanes, h.tokens, h.width)
	copyRows(dv, h.ld, sumV, narrowLanes, h.tokens, h.width)
}

// prefetchRegion returns what a chunk of queries prefetches.
func (h *narrowHead) prefetchRegion(chunk int) []float32 {
	if chunk < len(h.prefetch) {
		return h.prefetch[chunk]
	}
	return nil
}
