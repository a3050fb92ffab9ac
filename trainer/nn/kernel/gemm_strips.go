//go:build amd64

package kernel

// Block sizes of products in strips, measured on CPUs with 512 KiB and 1 MiB of L2 cache.
const (
	// stripSlivers is the number of slivers of A in a block, which stays in the L2 cache.
	stripSlivers = 12
	// stripCols is the maximum width of a strip. Adam's strips are wider, because it is limited by memory, which is read
	// faster in long rows.
	stripCols     = 256
	adamStripCols = 512
	// largeB is the number of elements from which B is too large to be read again for each block of rows.
	largeB = 1 << 19
)

// strips is a product of at most maxDepth terms, computed in vertical strips of C. It is the counterpart of [panel] for a
// B that is larger than A, such as the weights of a wide layer: A is packed once and shared, and each task packs its own
// strip of B. [panel] also defines terms and slivers.
//
// The loops are in the order of BLIS: a block of A passes by one sliver of B. That needs less cache bandwidth than the
// order of panel.
type strips struct {
	*tile
	product

	// adam, if set, receives each block of the result in place of C.
	adam *adamUpdate

	packedA []float32
	sliver  int // distance between slivers in packedA

	rowTasks, colTasks int
}

// usesStrips reports whether p is computed in strips. The answer depends only on the shape, because it affects rounding.
func (t *tile) usesStrips(p *product) bool {
	isWide := p.k*p.n >= largeB && p.m > 4*t.mr && p.m <= 2*p.n
	staysSplit := splitCount(p.m, p.n, p.k) > 1 && (p.transA || t.roundsAsPanels)
	return isWide && !staysSplit
}

// gemmStrips computes p in strips on at most threads goroutines.
func (t *tile) gemmStrips(p product, threads int) {
	for l := 0; l < p.k; {
		s := strips{tile: t, product: p.subproduct(0, p.m, 0, p.n, l, t.stripDepth(l, p.k))}
		s.compute(stripCols, threads)
		l += s.k
	}
	p.reportAllRowsDone(threads)
}

// stripDepth returns the size of the block that begins at term l of k.
func (t *tile) stripDepth(l, k int) int {
	if !t.roundsAsPanels {
		return min(balancedPartSize(k, maxDepth), k-l)
	}
	panel := balancedPartSize(k, panelDepth)
	first := l / panel * panel
	end := min(first+panel, k)
	return min(t.blockDepth(end-first), end-l)
}

// tryAdamInStrips applies u with the gradient p, unless p has too many terms, and reports whether it did. The weights and
// moments of a block are prefetched while its gradient is computed.
func (t *tile) tryAdamInStrips(p product, u *adamUpdate, threads int) (applied bool) {
	if p.k > maxDepth {
		return false
	}
	s := strips{tile: t, product: p, adam: u}
	s.compute(adamStripCols, threads)
	return true
}

// compute computes the product in strips of at most cols columns.
func (s *strips) compute(cols, threads int) {
	s.sliver = s.mr*s.k + cacheLine // packing may overrun a sliver by one vector
	down, across := ceilDiv(s.m, s.mr), ceilDiv(s.n, s.nr)
	buf := getScratch(down * s.sliver)
	defer buf.put()
	s.packedA = buf.x
	parallel(threads, s.m, stripSlivers*s.mr, s.packRowsA)

	// An element of C is the same sum however C is divided, so the number of tasks may depend on the number of threads.
	// Rows are divided only if strips would become too narrow, because each part packs its strip of B again.
	s.colTasks = ceilDiv(ceilDiv(across, cols/s.nr), threads) * threads
	s.colTasks = max(1, min(s.colTasks, across/4))
	s.rowTasks = min(ceilDiv(threads, s.colTasks), ceilDiv(down, stripSlivers))
	parallel(threads, s.rowTasks*s.colTasks, 1, func(i, _ int) { s.runTask(i) })
}

// packRowsA packs the rows i0 to i1 of op(A).
func (s *strips) packRowsA(i0, i1 int) {
	if s.transA {
		s.packA(&s.packedA[i0/s.mr*s.sliver], s.sliver, &s.a[i0], s.lda, s.k, (i1-i0)/s.mr, (i1-i0)%s.mr)
		return
	}
	for i := i0; i < i1; i += s.mr {
		s.packCols(&s.packedA[i/s.mr*s.sliver], s.mr, &s.a[i*s.lda], s.lda, s.k, min(s.mr, i1-i))
	}
}

// runTask computes one strip, or some of its rows.
func (s *strips) runTask(task int) {
	bounds := func(part, parts, n, unit int) (int, int) {
		units := ceilDiv(n, unit)
		return part * units / parts * unit, min(n, (part+1)*units/parts*unit)
	}
	i0, i1 := bounds(task/s.colTasks, s.rowTasks, s.m, s.mr)
	j0, j1 := bounds(task%s.colTasks, s.colTasks, s.n, s.nr)
	cols, width := j1-j0, ceilDiv(j1-j0, s.nr)*s.nr
	b := getScratch(s.k * width)
	defer b.put()
	if s.transB {
		s.packRows(b.x, true, s.k, cols, 0, cols, s.b[j0*s.ldb:], s.ldb)
	} else {
		s.packRows(b.x, false, s.k, cols, 0, s.k, s.b[j0:], s.ldb)
	}

	height := balancedPartSize(ceilDiv(i1-i0, s.mr), stripSlivers) * s.mr
	if s.adam == nil {
		for i := i0; i < i1; i += height {
			s.computeBlock(i, min(height, i1-i), cols, b.x, s.c[i*s.ldc+j0:], s.ldc, nil)
		}
		return
	}
	gradient := getScratch(height * width)
	defer gradient.put()
	for i := i0; i < i1; i += height {
		u, rows := s.adam, min(height, i1-i)
		at := i*u.ld + j0
		ahead := newPrefetcher(ceilDiv(rows, s.mr)*width/s.nr,
			region{u.w[at:], u.ld, cols, rows}, region{u.m[at:], u.ld, cols, rows}, region{u.v[at:], u.ld, cols, rows})
		s.computeBlock(i, rows, cols, b.x, gradient.x, width, ahead)
		u.apply(i, rows, j0, cols, gradient.x, width)
	}
}

// computeBlock computes c, rows×cols, from the rows of A that start at i0 and a packed strip of B.
func (s *strips) computeBlock(i0, rows, cols int, b, c []float32, ldc int, ahead *prefetcher) {
	mr, nr, k := s.mr, s.nr, s.k
	a := s.packedA[i0/mr*s.sliver:]
	for j := 0; j < cols; j += nr {
		width := min(nr, cols-j)
		kernel := s.kernels[(width-1)/s.lanes]
		for i, at := 0, 0; i < rows; i, at = i+mr, at+s.sliver {
			fetch, stride := ahead.nextPiece(k/fetchSteps, &b[j*k])
			kernel(k, &a[at], 1, mr, &b[j*k], nr, &c[i*ldc+j], ldc, min(mr, rows-i), width, s.alpha, s.beta, fetch, stride)
		}
	}
}
