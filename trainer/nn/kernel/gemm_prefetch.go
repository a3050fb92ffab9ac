//go:build amd64

package kernel

// region is a part of a matrix: rows of row elements, ld apart.
type region struct {
	x             []float32
	ld, row, rows int
}

// prefetcher divides memory that will be packed soon into pieces, one for each call of the micro-kernel. The micro-kernel
// prefetches its piece into the second-level cache. Otherwise packing would wait for memory while the multipliers do
// nothing.
type prefetcher struct {
	todo [3]region
	next int // row of the first region that has any left
}

// newPrefetcher returns a prefetcher that divides the regions among the given number of calls.
func newPrefetcher(calls int, regions ...region) *prefetcher {
	a := &prefetcher{}
	for i, r := range regions {
		if r.ld == r.row && r.rows > 0 { // one piece of memory, to be cut at will
			total := r.row * r.rows
			r.row = ceilDiv(total, calls)
			r.ld, r.rows = r.row, ceilDiv(total, r.row)
		}
		a.todo[i] = r
		calls = max(1, calls-r.rows)
	}
	return a
}

// nextPiece returns an address to prefetch from, and how many bytes to advance in each of the given number of iterations of the micro-kernel's
// loop. When nothing is left, or a is nil, it returns idle and 0.
func (a *prefetcher) nextPiece(rounds int, idle *float32) (address *float32, stride int) {
	if a == nil || rounds == 0 {
		return idle, 0
	}
	for i := range a.todo {
		if r := &a.todo[i]; r.rows > 0 {
			p := &r.x[a.next*r.ld]
			a.next++
			if a.next == r.rows {
				r.rows, a.next = 0, 0
			}
			return p, ceilDiv(4*r.row, rounds)
		}
	}
	return idle, 0
}
