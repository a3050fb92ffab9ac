package results

import (
	"container/heap"
	"slices"

	"swath/sweeps/columns"
)

// topK keeps the first k trials of an order, from any number of trials that are offered. It is a heap with the
// trial that comes last at its root.
type topK struct {
	order        Order
	k            int
	list         []sortEntry
	scratch      []value
	feasibleOnly bool // only trials that satisfy the metric constraints are offered
}

// offer keeps a trial if it is among the first k.
func (t *topK) offer(c Cursor, p columns.Place) {
	candidate := t.order.entryOf(c, p, t.scratch[:0])
	t.scratch = candidate.keys
	full := len(t.list) == t.k
	if full && t.order.compare(candidate, t.list[0]) >= 0 {
		return
	}
	candidate.keys = slices.Clone(candidate.keys)
	if full {
		t.list[0] = candidate
		heap.Fix(t, 0)
		return
	}
	heap.Push(t, candidate)
}

func (t *topK) Len() int           { return len(t.list) }
func (t *topK) Less(i, j int) bool { return t.order.compare(t.list[i], t.list[j]) > 0 }
func (t *topK) Swap(i, j int)      { t.list[i], t.list[j] = t.list[j], t.list[i] }
func (t *topK) Push(x any)         { t.list = append(t.list, x.(sortEntry)) }

func (t *topK) Pop() any { return nil } // never called: a trial that leaves is replaced
