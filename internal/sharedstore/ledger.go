package sharedstore

import (
	"cmp"
	"maps"
	"slices"
)

// Ledger records the serial numbers that a home has drawn in its namespace. A serial number consists of the random ID of a coordinator
// process and a counter, so two homes that descend from one snapshot never draw the same one.
type Ledger struct {
	Term  int64             `json:"term"`  // of the namespace
	Drawn map[uint32]uint32 `json:"drawn"` // how many numbers each process has drawn
	// DeletedRanges has the numbers of the files that are known to have been deleted, as sorted ranges with both ends included.
	DeletedRanges [][2]uint64 `json:"deleted,omitempty"`
}

// NextSerial returns a new serial number, and the ledger that must be saved before the number is used.
func (l Ledger) NextSerial(process uint32) (uint64, Ledger) {
	next := Ledger{Term: l.Term, Drawn: map[uint32]uint32{}, DeletedRanges: l.DeletedRanges}
	maps.Copy(next.Drawn, l.Drawn)
	next.Drawn[process]++
	return uint64(process)<<32 | uint64(next.Drawn[process]), next
}

// IsForeign reports whether another home has named a file.
func (l Ledger) IsForeign(f File) bool {
	count, known := l.Drawn[uint32(f.Serial>>32)]
	return !known || uint32(f.Serial) > count
}

// WasDeleted reports whether a file is known to have been deleted. If it exists, somebody has put it back.
func (l Ledger) WasDeleted(f File) bool {
	_, found := l.findDeletedRange(f.Serial)
	return found
}

// findDeletedRange returns the element of DeletedRanges that has a number, or where it would be inserted.
func (l Ledger) findDeletedRange(serial uint64) (int, bool) {
	i, _ := slices.BinarySearchFunc(l.DeletedRanges, serial, func(r [2]uint64, n uint64) int { return cmp.Compare(r[1], n) })
	return i, i < len(l.DeletedRanges) && l.DeletedRanges[i][0] <= serial
}

// WithDeleted returns a ledger in which the files count as deleted.
func (l Ledger) WithDeleted(files []File) Ledger {
	all := slices.Clone(l.DeletedRanges)
	for _, f := range files {
		all = append(all, [2]uint64{f.Serial, f.Serial})
	}
	slices.SortFunc(all, func(a, b [2]uint64) int { return cmp.Compare(a[0], b[0]) })
	l.DeletedRanges = nil
	for _, r := range all {
		if last := len(l.DeletedRanges) - 1; last >= 0 && r[0] <= l.DeletedRanges[last][1]+1 {
			l.DeletedRanges[last][1] = max(l.DeletedRanges[last][1], r[1])
		} else {
			l.DeletedRanges = append(l.DeletedRanges, r)
		}
	}
	return l
}

// WithoutDeleted returns a ledger in which a file does not count as deleted.
func (l Ledger) WithoutDeleted(f File) Ledger {
	i, found := l.findDeletedRange(f.Serial)
	if !found {
		return l
	}
	rest := [][2]uint64{{l.DeletedRanges[i][0], f.Serial - 1}, {f.Serial + 1, l.DeletedRanges[i][1]}}
	l.DeletedRanges = slices.Concat(l.DeletedRanges[:i], slices.DeleteFunc(rest, func(r [2]uint64) bool { return r[0] > r[1] }), l.DeletedRanges[i+1:])
	return l
}
