package boltstore

import (
	"sync/atomic"

	"go.etcd.io/bbolt"
)

// bbolt reads its files through memory maps. Pages that were read stay resident for as long as the system has memory
// to spare, and count as memory of the process. After a million trials a coordinator that needs some tens of
// megabytes seems to use a gigabyte, to users and to memory limits. So resident pages are bounded: above the limit
// all maps are emptied. Pages that are read again come from the system's page cache, not from the disk.
const (
	// maxResident is how many bytes of files may be resident. The program's own file counts, too.
	maxResident = 128 << 20
	// transactionsPerCheck is how many transactions pass between two looks at the resident size. A
	// transaction reads some hundred pages at most, and each brings its neighbours with it.
	transactionsPerCheck = 16
)

// residentLimiter bounds how much of a home's files is resident.
type residentLimiter struct {
	files []*boltFile
	limit int64 // in bytes
	count atomic.Int64
}

// releasePagesIfOverLimit is called after every transaction, outside of it.
func (r *residentLimiter) releasePagesIfOverLimit() {
	if r == nil || r.count.Add(1)%transactionsPerCheck != 0 {
		return
	}
	if resident, ok := residentFileBytes(); !ok || resident < r.limit {
		return
	}
	for _, f := range r.files {
		// The transaction keeps bbolt from moving the map. An error means that the file
		// was closed, and needs nothing.
		_ = f.db.View(func(tx *bbolt.Tx) error {
			releaseMappedPages(f.db.Info().Data, tx.Size())
			return nil
		})
	}
}

// withReadAhead turns on read-ahead for a long read in order. Call done after the read.
func (f *boltFile) withReadAhead() (done func()) {
	advise := func(on bool) {
		// An error means that the file was closed: there is nothing to read.
		_ = f.db.View(func(tx *bbolt.Tx) error {
			setReadAhead(f.db.Info().Data, tx.Size(), on)
			return nil
		})
	}
	advise(true)
	return func() { advise(false) }
}
