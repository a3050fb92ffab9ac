//go:build linux

package kernel

// Products in bf16 are made by AMX, a tile of 16×16 at a time. Both matrices are rounded while they are packed, into
// tiles of 16×32; gen/kernel/amx.go says how. A strip is 16 rows of A, or 16 columns of B, with all their terms.
//
// An element of C is always the same sum in the same order, however a product is cut. So the cut may depend on the
// number of threads.
const (
	tileSide  = 16
	tileTerms = 32
	tileWords = tileSide * tileTerms / 2 // a word of 32 bits holds two numbers
	// stripPad keeps strips from beginning in the same set of a cache.
	stripPad = cacheLine

	// tileDepth is how many tiles of a strip are summed before C is touched again. A pair of B's strips of this length
	// stays in the first-level cache.
	tileDepth = 16
	// tileRows is how many rows of A are packed at once, and tilePanel how many elements of B: both stay in the
	// second-level cache.
	tileRows  = 128
	tilePanel = 1 << 19
	// fetchLines is how many cache lines the kernels prefetch at every step, as in gen/kernel/amx.go.
	fetchLines = 4
)

// withAMXProducts returns the kernel set with products in bf16.
func (s *set) withAMXProducts() *set {
	b := *s
	b.float32Set, b.adamProduct = s, nil
	b.gemm = func(p product, threads int) {
		if p.usesBF16() {
			p.gemmTiles(threads, tilePanel)
			return
		}
		s.gemm(p, threads)
	}
	b.packUnit, b.packedLen, b.packB, b.gemmPacked = tileTerms, tilesLen, packTilesOfB, gemmPackedTiles
	return &b
}

// gemmTiles computes p on at most threads goroutines, each of which packs up to panel elements of B at once.
func (p *product) gemmTiles(threads, panel int) {
	if p.beta != 0 {
		p.scaleC()
		p.beta = 1
	}
	if p.m*p.n*p.k < 4*serialWork {
		threads = 1
	}
	rows, cols := partSizePerThread(p.m, p.n, threads)
	across, done := ceilDiv(p.n, cols), p.done
	if across > 1 {
		done = nil
	}
	parallel(threads, ceilDiv(p.m, rows)*across, 1, func(task, _ int) {
		i, j := task/across*rows, task%across*cols
		q := p.subproduct(i, min(rows, p.m-i), j, min(cols, p.n-j), 0, p.k)
		q.gemmTilesSerial(panel, func(lo, hi int) {
			if done != nil {
				done(i+lo, i+hi)
			}
		})
	})
	if across > 1 {
		p.reportAllRowsDone(threads)
	}
}

// partSizePerThread returns the size of the parts of C, m×n, that threads take one by one. Each thread packs for itself the rows of A
// and the columns of B that its part needs. The longer side is cut, so that these are few.
func partSizePerThread(m, n, threads int) (rows, cols int) {
	const unit = 2 * tileSide
	rows, cols = m, n
	for threads > 1 && ceilDiv(m, rows)*ceilDiv(n, cols) < 2*threads && max(rows, cols) > unit {
		if rows >= cols {
			rows = ceilDiv(rows, 2*unit) * unit
		} else {
			cols = ceilDiv(cols, 2*unit) * unit
		}
	}
	return rows, cols
}

// gemmTilesSerial computes p on this goroutine, and calls done for rows that are computed.
func (p *product) gemmTilesSerial(panel int, done func(lo, hi int)) {
	strips := ceilDiv(p.n, tileSide)
	depth := min(ceilDiv(p.k, tileTerms), max(tileDepth, panel/(strips*tileSide*tileTerms))) * tileTerms
	strip := stripLen(depth)
	buf := getScratch((strips + tileRows/tileSide) * strip)
	defer buf.put()
	b, a := buf.x[:strips*strip], buf.x[strips*strip:]
	for l := 0; l < p.k; l += depth {
		k := min(depth, p.k-l)
		q := p.subproduct(0, p.m, 0, p.n, l, k)
		tilesOfB.pack(b, strip, q.transB, k, q.n, q.b, q.ldb)
		for i := 0; i < p.m; i += tileRows {
			r := q.subproduct(i, min(tileRows, p.m-i), 0, p.n, 0, k)
			tilesOfA.pack(a, strip, !r.transA, k, r.m, r.a, r.lda)
			var next []float32
			if i+tileRows < p.m && !r.transA {
				next = r.a[tileRows*r.lda:][:min(tileRows, p.m-i-tileRows-1)*r.lda+k]
			}
			multiplyTiles(r.m, r.n, k, a, strip, b, strip, r.c, r.ldc, r.beta != 0, next)
			if l+depth >= p.k {
				done(i, i+r.m)
			}
		}
	}
}

// stripLen is the distance between strips of k terms, in words.
func stripLen(k int) int { return ceilDiv(k, tileTerms)*tileWords + stripPad }

// tilePacker has the functions that pack a matrix into tiles: packContiguous if the terms of a row or column lie side by side, and
// packStrided if they are ld apart.
type tilePacker struct {
	packContiguous func(dst *float32, src *float32, ld, k, n int)
	packStrided    func(dst *float32, ss int, src *float32, ld, k, n int)
}

var (
	tilesOfA = tilePacker{packRowsOfA, packColsOfA}
	tilesOfB = tilePacker{packRowsOfB, packColsOfB}
)

// pack packs n rows or columns into strips, with k terms each.
func (x tilePacker) pack(dst []float32, strip int, contiguous bool, k, n int, src []float32, ld int) {
	if contiguous {
		for j := 0; j < n; j += tileSide {
			x.packContiguous(&dst[j/tileSide*strip], &src[j*ld], ld, k, min(tileSide, n-j))
		}
		return
	}
	for l := 0; l < k; l += tileTerms {
		x.packStrided(&dst[l/tileTerms*tileWords], 4*strip, &src[l*ld], ld, min(tileTerms, k-l), n)
	}
}

// multiplyTiles sets C to the product of packed matrices, or adds the product to C. as and bs are the distances between
// strips. Meanwhile it prefetches next, which will be packed afterwards.
func multiplyTiles(m, n, k int, a []float32, as int, b []float32, bs int, c []float32, ldc int, add bool, next []float32) {
	const side = 2 * tileSide
	whole := n / side * side
	for l := 0; l < k; l += tileDepth * tileTerms {
		at, steps := l/tileTerms*tileWords, ceilDiv(min(tileDepth*tileTerms, k-l), tileTerms)
		for i := 0; i < m; i += side { // along rows of C, as memory is written fastest
			rows := min(side, m-i)
			ai := &a[i/tileSide*as+at]
			if whole > 0 {
				next = multiplyTileBlocks(rows, side, steps, ai, 4*as, &b[at], 4*bs, &c[i*ldc], ldc, whole/side, add, next)
			}
			if whole < n {
				next = multiplyTileBlocks(rows, n-whole, steps, ai, 4*as, &b[whole/tileSide*bs+at], 4*bs, &c[i*ldc+whole], ldc, 1, add, next)
			}
		}
		add = true
	}
}

// multiplyTileBlocks computes blocks of rows×cols of C side by side, each of at most two tiles each way. It returns the part of next
// that it has not prefetched.
func multiplyTileBlocks(rows, cols, steps int, a *float32, as int, b *float32, bs int, c *float32, ldc, blocks int, add bool, next []float32) []float32 {
	sizes := amxTileConfig(rows, cols)
	ahead, end := c, c
	if len(next) > 0 {
		ahead, end = &next[0], &next[len(next)-1]
	}
	switch {
	case rows > tileSide && cols > tileSide:
		tiles2x2(steps, a, as, b, bs, c, ldc, blocks, &sizes, add, ahead, end)
	case rows > tileSide:
		tiles2x1(steps, a, as, b, bs, c, ldc, blocks, &sizes, add, ahead, end)
	case cols > tileSide:
		tiles1x2(steps, a, as, b, bs, c, ldc, blocks, &sizes, add, ahead, end)
	default:
		tiles1x1(steps, a, as, b, bs, c, ldc, blocks, &sizes, add, ahead, end)
	}
	return next[min(len(next), steps*blocks*fetchLines*cacheLine):]
}

// amxTileConfig is what LDTILECFG takes for products of rows×cols of C, at most two tiles each way: for each tile the bytes of
// a row, and how many rows.
func amxTileConfig(rows, cols int) (s [64]uint8) {
	s[0] = 1 // the palette: eight tiles of 16 rows of 64 bytes
	set := func(tile, rows, words int) {
		if rows > 0 && words > 0 {
			s[16+2*tile], s[48+tile] = uint8(4*words), uint8(rows)
		}
	}
	for i := range 2 {
		r := min(tileSide, rows-i*tileSide)
		for j := range 2 {
			set(2*i+j, r, min(tileSide, cols-j*tileSide))
		}
		set(4+i, r, tileSide)
		set(6+i, tileSide, min(tileSide, cols-i*tileSide))
	}
	return s
}

// The functions of packedmatrix.go: op(B) is packed whole.

func tilesLen(k, n int) int { return ceilDiv(n, tileSide) * stripLen(k) }

func packTilesOfB(dst []float32, transB bool, k, n, lo, hi int, b []float32, ldb int) {
	strip := stripLen(k)
	if transB {
		tilesOfB.pack(dst[lo/tileSide*strip:], strip, true, k, hi-lo, b, ldb)
		return
	}
	tilesOfB.pack(dst[lo/tileTerms*tileWords:], strip, false, hi-lo, n, b, ldb)
}

func gemmPackedTiles(m, n, k int, a []float32, lda int, b []float32, c []float32, ldc int) {
	strip := stripLen(k)
	buf := getScratch(tileRows / tileSide * strip)
	defer buf.put()
	for i := 0; i < m; i += tileRows {
		rows := min(tileRows, m-i)
		tilesOfA.pack(buf.x, strip, true, k, rows, a[i*lda:], lda)
		multiplyTiles(rows, n, k, buf.x, strip, b, strip, c[i*ldc:], ldc, false, nil)
	}
}
