//go:build amd64

package kernel

// panel is a product whose op(B) fits the packing buffer, and how its work is cut: first all of op(B) is packed, in
// packs, then C is computed, in tasks. Packs, and then tasks, may run at the same time and in any order.
//
// A term is one of the k summands of an element of C. A sliver is what the micro-kernel reads for one tile of C: mr rows of op(A), or nr
// columns of op(B). To pack is to copy slivers into the order in which they are read.
type panel struct {
	*tile
	product
	threads int

	depth int // of a block of terms

	// packedB holds op(B): one block of terms after the other, each with the slivers from firstPacked on. If B is read in
	// place (directB), only the last sliver is packed, and only if it is not full. Its first column is edge.
	packedB     []float32
	firstPacked int
	edge        int
	directB     bool
	directA     bool // full slivers of A are read in place too
	blocksA     bool // A is packed in blocks of rows, which the micro-kernel reads only beside packed B; otherwise, in columns

	packs int

	tasks, colTasks      int
	blockRows, blockCols int // the part of C that a task computes

	prefetch *prefetcher // what the tasks prefetch, if that is known; only on one goroutine
}

// newPanel prepares p, a product of at most panelDepth terms and panelCols columns, for the given number of goroutines.
func (t *tile) newPanel(p product, threads int) panel {
	b := panel{tile: t, product: p, threads: threads, depth: t.blockDepth(p.k)}

	// Packing pays if the packed matrix is read often. B is read once for each sliver of A, and A once for each sliver
	// of B. Rows that lie a multiple of 2 KiB apart fall on few sets of the first-level cache and are packed in any case.
	b.directB = !p.transB && p.m <= 4*t.mr && p.ldb%512 != 0
	b.directA = p.n <= 2*t.nr && p.lda%512 != 0
	b.blocksA = !p.transA && !b.directB

	sliversOfB := ceilDiv(p.n, t.nr)
	b.edge = p.n / t.nr * t.nr
	if b.directB {
		b.firstPacked = b.edge / t.nr
	}
	switch {
	case sliversOfB == b.firstPacked: // all of B is read in place
	case p.transB:
		b.packs = sliversOfB - b.firstPacked
	default:
		b.packs = ceilDiv(p.k, packDepth)
	}

	// Rows are shared among tasks in blocks, and columns too where there are few rows; then A is packed once for
	// each block of columns.
	sliversOfA := ceilDiv(p.m, t.mr)
	b.blockRows = balancedPartSize(sliversOfA, max(4, min(blockSize/(p.k*t.mr), max(8, sliversOfA/wantTasks)))) * t.mr
	if p.done != nil { // the rows are to be in the cache when done gets them
		b.blockRows = min(b.blockRows, max(4, t.stripSize/(p.n*t.mr))*t.mr)
	}
	rowTasks := ceilDiv(p.m, b.blockRows)
	b.blockCols = p.n
	if n := min(wantTasks/rowTasks, sliversOfB/4); n > 1 && threads > 1 {
		b.blockCols = ceilDiv(sliversOfB, n) * t.nr
	}
	b.colTasks = ceilDiv(p.n, b.blockCols)
	b.tasks = rowTasks * b.colTasks
	return b
}

// prefetchNext makes the tasks of b prefetch the matrices of next, the product that is packed after them.
func (b *panel) prefetchNext(next product) {
	calls := ceilDiv(b.m, b.mr) * ceilDiv(b.n, b.nr) * ceilDiv(b.k, b.depth)
	b.prefetch = newPrefetcher(calls, next.regionB(), next.regionA(0, next.m))
}

// regionA returns where the rows i0 to i1 of op(A) are.
func (p *product) regionA(i0, i1 int) region {
	if p.transA {
		return region{p.a[i0:], p.lda, i1 - i0, p.k}
	}
	return region{p.a[i0*p.lda:], p.lda, p.k, i1 - i0}
}

// regionB returns where op(B) is.
func (p *product) regionB() region {
	if p.transB {
		return region{p.b, p.ldb, p.k, p.n}
	}
	return region{p.b, p.ldb, p.n, p.k}
}

// compute packs op(B) and computes C.
func (b *panel) compute() {
	if b.packs > 0 {
		buf := getScratch(b.k * (ceilDiv(b.n, b.nr) - b.firstPacked) * b.nr)
		defer buf.put()
		b.packedB = buf.x
	}
	if b.threads > 1 {
		b.computeInParallel()
		return
	}
	for i := range b.packs {
		b.pack(i)
	}
	for i := range b.tasks {
		b.runTask(i)
	}
}

// computeInParallel is compute on several goroutines. It takes a copy of b, because memory that goroutines share is allocated
// on the heap. So small products, which run on one goroutine, need no allocation.
func (b panel) computeInParallel() {
	parallel(b.threads, b.packs, 1, func(i, _ int) { b.pack(i) })
	parallel(b.threads, b.tasks, 1, func(i, _ int) { b.runTask(i) })
}

// pack does one of the packs.
func (b *panel) pack(i int) {
	if b.transB {
		b.packSliverB(b.firstPacked + i)
	} else {
		b.packRowsB(i*packDepth, min((i+1)*packDepth, b.k))
	}
}

// runTask does one of the tasks.
func (b *panel) runTask(i int) {
	row, col := i/b.colTasks*b.blockRows, i%b.colTasks*b.blockCols
	row1, col1 := min(row+b.blockRows, b.m), min(col+b.blockCols, b.n)
	ahead := b.prefetch
	if next := row + b.threads*b.blockRows; ahead == nil && next < b.m && b.colTasks == 1 && !b.directA {
		// Most likely this goroutine's next task, as all take about as long.
		calls := (row1 - row) / b.mr * ceilDiv(b.n, b.nr) * ceilDiv(b.k, b.depth)
		ahead = newPrefetcher(calls, b.regionA(next, min(next+b.blockRows, b.m)))
	}
	b.computeBlock(row, row1, col, col1, ahead)
	if b.done != nil {
		b.done(row, row1)
	}
}

// packRowsB packs the terms l to end of op(B) = B, all slivers.
func (b *panel) packRowsB(l, end int) {
	slivers := ceilDiv(b.n, b.nr) - b.firstPacked
	cols := b.n - b.firstPacked*b.nr
	for l < end { // up to the end of the chunk or of the block of terms
		block := l / b.depth * b.depth
		terms := min(b.depth, b.k-block)
		k := min(end, block+terms) - l
		b.tile.packB(&b.packedB[(block*slivers+l-block)*b.nr], terms*b.nr, &b.product.b[l*b.ldb+b.firstPacked*b.nr], b.ldb, k, cols/b.nr, cols%b.nr)
		l += k
	}
}

// packSliverB packs sliver j of op(B) = Bᵀ, all terms.
func (b *panel) packSliverB(j int) {
	slivers := ceilDiv(b.n, b.nr) - b.firstPacked
	cols := min(b.nr, b.n-j*b.nr)
	for l := 0; l < b.k; l += b.depth {
		k := min(b.depth, b.k-l)
		for v := 0; v < cols; v += b.lanes {
			b.packCols(&b.packedB[(l*slivers+(j-b.firstPacked)*k)*b.nr+v], b.nr, &b.product.b[(j*b.nr+v)*b.ldb+l], b.ldb, k, min(b.lanes, cols-v))
		}
	}
}

// sliverB returns where the micro-kernel finds the columns of B from j for the k terms from l, and their stride.
func (b *panel) sliverB(j, l, k int) (start *float32, stride int) {
	switch {
	case !b.directB:
		return &b.packedB[l*ceilDiv(b.n, b.nr)*b.nr+j*k], b.nr
	case j == b.edge:
		return &b.packedB[l*b.nr], b.nr
	default:
		return &b.product.b[l*b.ldb+j], b.ldb
	}
}

// computeBlock computes rows i0 to i1 and columns j0 to j1 of C, and prefetches meanwhile.
func (b *panel) computeBlock(i0, i1, j0, j1 int, ahead *prefetcher) {
	mr := b.mr
	sliverLen := mr*b.depth + b.lanes // packing may run over the end by a vector
	slivers := ceilDiv(i1-i0, mr)
	buf := getScratch(ceilDiv(b.k, b.depth) * slivers * sliverLen)
	defer buf.put()
	b.packRowsA(buf.x, sliverLen, i0, i1)
	beta := b.beta
	strip := b.stripWidth(j1-j0, b.depth)
	rsPacked, ksPacked := 1, mr
	if b.blocksA {
		rsPacked, ksPacked = b.lanes, 1
	}
	for l := 0; l < b.k; l += b.depth {
		k := min(b.depth, b.k-l)
		packed := buf.x[l/b.depth*slivers*sliverLen:]
		for jb := j0; jb < j1; jb += strip {
			for i := i0; i < i1; i += mr {
				ap, rs, ks := &packed[(i-i0)/mr*sliverLen], rsPacked, ksPacked
				if b.directA && i1-i >= mr {
					ap, rs, ks = b.elementA(i, l)
				}
				for j := jb; j < min(jb+strip, j1); j += b.nr {
					cols := min(b.nr, j1-j)
					kernel := b.kernels[(cols-1)/b.lanes]
					bp, bs := b.sliverB(j, l, k)
					fetch, stride := ahead.nextPiece(k/fetchSteps, bp)
					kernel(k, ap, rs, ks, bp, bs, &b.c[i*b.ldc+j], b.ldc, min(mr, i1-i), cols, b.alpha, beta, fetch, stride)
				}
			}
		}
		beta = 1
	}
}

// elementA returns the address of op(A)[i,l] and the distances to the next row and to the next term.
func (b *panel) elementA(i, l int) (element *float32, rowStride, termStride int) {
	if b.transA {
		return &b.a[l*b.lda+i], 1, b.lda
	}
	return &b.a[i*b.lda+l], b.lda, 1
}

// packRowsA packs the rows i0 to i1 of op(A), one block of terms after the other, into slivers that start sliver elements apart.
func (b *panel) packRowsA(dst []float32, sliver, i0, i1 int) {
	slivers := ceilDiv(i1-i0, b.mr)
	from := i0 // rows before are read in place
	if b.directA {
		from = i1 - (i1-i0)%b.mr
	}
	if from == i1 {
		return
	}
	block := func(l int) (to []float32, k int) { return dst[l/b.depth*slivers*sliver:], min(b.depth, b.k-l) }
	if b.transA {
		for l := 0; l < b.k; l += b.depth {
			to, k := block(l)
			b.tile.packA(&to[(from-i0)/b.mr*sliver], sliver, &b.a[l*b.lda+from], b.lda, k, (i1-from)/b.mr, (i1-from)%b.mr)
		}
		return
	}
	for i := from; i < i1; i += b.mr { // all of a row before the next, as it lies in memory
		for l := 0; l < b.k; l += b.depth {
			to, k := block(l)
			to = to[(i-i0)/b.mr*sliver:][:sliver]
			rows := min(b.mr, i1-i)
			if !b.blocksA {
				b.packCols(&to[0], b.mr, &b.a[i*b.lda+l], b.lda, k, rows)
				continue
			}
			if rows < b.mr {
				clear(to)
			}
			b.packBlocks(&to[0], &b.a[i*b.lda+l], b.lda, k, rows)
		}
	}
}
