//go:build amd64

package kernel

const (
	// splitMemory is the space for the partial results of a split product, 4 MiB.
	splitMemory = 1 << 20
	// splitBlock is how many rows and columns of C one task computes at most; it packs its own A and B, splitDepth
	// terms at a time, so that the packed B stays in the second-level cache. With these sizes there are about as
	// many calls of the micro-kernel as rows of A or B to fetch for the next terms.
	splitBlock = 576
	splitDepth = 288
	// reduceGrain is how many elements of C one goroutine sums at a time.
	reduceGrain = 4096
)

// splitCount returns the number of parts that the terms of a product are divided into. Each part is summed on its own. There
// is more than one for a small C with many terms, such as the gradient of a weight matrix: C then has too few rows to be
// shared among cores. The number depends on the shape only, because rounding depends on the number.
func splitCount(m, n, k int) int {
	if k < 2048 || m*n > splitMemory/2 || m*n*k < 2*serialWork {
		return 1
	}
	return min(16, splitMemory/(m*n), k/512)
}

// gemmSplit computes p as s products, each over a part of the terms, and adds them up in order. A task computes one part
// of the terms for one block of C.
func (t *tile) gemmSplit(p product, s, threads int) {
	if p.transA && !p.transB && p.beta == 0 && p.m >= 4*p.n {
		t.gemmSplitTransposed(p, s, threads)
		return
	}
	size := p.m * p.n
	buf := getScratch(s * size)
	defer buf.put()
	depth := ceilDiv(p.k, s)
	rows := balancedPartSize(ceilDiv(p.m, t.mr), splitBlock/t.mr) * t.mr
	cols := balancedPartSize(ceilDiv(p.n, t.nr), splitBlock/t.nr) * t.nr
	rowTasks, colTasks := ceilDiv(p.m, rows), ceilDiv(p.n, cols)
	parallel(threads, ceilDiv(p.k, depth)*rowTasks*colTasks, 1, func(task, _ int) {
		part := task / (rowTasks * colTasks)
		i, j := task/colTasks%rowTasks*rows, task%colTasks*cols
		l := part * depth
		q := p.subproduct(i, min(rows, p.m-i), j, min(cols, p.n-j), l, min(depth, p.k-l))
		q.alpha, q.beta, q.done = 1, 0, nil
		q.c, q.ldc = buf.x[part*size+i*p.n+j:], p.n
		t.gemmPanels(&q, 1, balancedPartSize(q.k, splitDepth), cols)
	})

	parts := ceilDiv(p.k, depth)
	reduce := func(c []float32, at int) {
		sum := buf.x[at:][:len(c)]
		for i := 1; i < parts; i++ {
			t.set.add(sum, sum, buf.x[i*size+at:][:len(c)])
		}
		switch p.beta {
		case 0:
			t.set.scale(c, p.alpha, sum)
		case 1:
			t.set.axpy(p.alpha, sum, c)
		default:
			t.set.scale(c, p.beta, c)
			t.set.axpy(p.alpha, sum, c)
		}
	}
	if p.ldc == p.n {
		parallel(threads, size, reduceGrain, func(lo, hi int) { reduce(p.c[lo:hi], lo) })
		return
	}
	parallel(threads, p.m, max(1, reduceGrain/p.n), func(lo, hi int) {
		for i := lo; i < hi; i++ {
			reduce(p.c[i*p.ldc:][:p.n], i*p.n)
		}
	})
}

// gemmSplitTransposed computes C = Aᵀ·B as the transpose of Bᵀ·A, for an A that is much wider than B. Packing then costs
// less, because a sliver of B takes whole cache lines, and a sliver of A only a part of each.
func (t *tile) gemmSplitTransposed(p product, s, threads int) {
	buf := getScratch(p.m * p.n)
	defer buf.put()
	t.gemmSplit(product{transA: true, m: p.n, n: p.m, k: p.k, alpha: p.alpha, a: p.b, lda: p.ldb, b: p.a, ldb: p.lda, c: buf.x, ldc: p.m}, s, threads)
	parallel(threads, p.m, doneRows, func(lo, hi int) {
		for j := range p.n {
			for i, v := range buf.x[j*p.m+lo : j*p.m+hi] {
				p.c[(lo+i)*p.ldc+j] = v
			}
		}
	})
}
