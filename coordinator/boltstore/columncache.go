package boltstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"go.etcd.io/bbolt"

	"swath/sweeps/columns"
)

// The file columns (columnfile.go) caches batches of ended trials. It grows while trials end, so that after a crash most
// of them are in it. It is written without a sync, and may be deleted.
//
// Each commit stores two transaction numbers in the bucket meta of state.db: its own, and that of the latest commit that
// changed ended trials. The second number is also in the file. So the file is discarded if it belongs to other records or
// lacks a change. It is also discarded if a program that does not know the file wrote records.
//
// A process that opens the home read-only never changes a valid file. If there is no valid file, the process writes a new
// one under another name, which replaces the old file when the home is closed.

const columnsName = "columns"

// columnsKey has two transaction numbers of 8 bytes each, in the bucket meta of state.db: that of the transaction that
// wrote the value, and that of the latest transaction that changed ended trials.
var columnsKey = []byte("columns")

// cachedBatch is a batch in the file. It covers the indices in [from, to).
type cachedBatch struct {
	sweepNumber  uint32
	from, to     int64
	offset, size int64  // offset and length in the file
	checksum     uint32 // of the batch, which openBatch verifies unless verified is set
	verified     bool
	batch        *columns.Batch // nil until openBatch has read it
}

// rowID names a row by the number of its sweep and its index.
type rowID struct {
	sweepNumber uint32
	index       int64
}

// columnCache is the file columns with an index of its valid batches. It is safe for concurrent use.
type columnCache struct {
	mu             sync.Mutex
	state          *boltFile
	identity       string
	path           string // final path; file may still have another name
	file           *os.File
	end            int64 // where the next entry is written
	readOnly       bool  // an existing file must not change: other readers may use it
	written        bool  // this process appended entries
	batchesBySweep map[uint32][]cachedBatch
	lastChangeTx   uint64         // the latest transaction that changed ended trials
	changesBySweep map[uint32]int // how many rows were added or changed, by sweep
	recentChanges  int            // rows added or changed in all sweeps since markCommitted last returned true
	batchRows      int

	// changedRows lists the rows written since the oldest running scan began. The last of them may belong to a transaction
	// that is not committed yet. committedRows counts the rows before them, which every new scan sees.
	changedRows   []rowID
	committedRows int
	activeScans   int
}

// openColumnCache opens the cache of a home. If the file cannot be written, nothing is cached: every query reads the records.
func openColumnCache(dir string, state *boltFile, identity string, opts Options) *columnCache {
	c := &columnCache{
		state: state, identity: identity, path: filepath.Join(dir, columnsName), readOnly: opts.ReadOnly,
		batchesBySweep: map[uint32][]cachedBatch{}, changesBySweep: map[uint32]int{}, batchRows: opts.batchRows,
	}
	if c.batchRows == 0 {
		c.batchRows = batchRows
	}
	lastTx, stampedTx, lastChange, err := c.readTransactionStamp()
	if err != nil {
		return c // the next query hits the error again and reports it
	}
	c.lastChangeTx = lastChange
	mode := os.O_RDWR
	if c.readOnly {
		mode = os.O_RDONLY
	} else {
		c.removeTempFiles()
	}
	if f, err := os.OpenFile(c.path, mode, 0o644); err == nil {
		c.file = f
		if c.loadIndex(lastTx, stampedTx) != nil {
			clear(c.batchesBySweep)
			c.file, c.end = nil, 0
			_ = f.Close() // nothing was written to it
			if !c.readOnly {
				_ = os.Remove(c.path) // no later commit can make it valid again
			}
		}
	}
	if !c.readOnly && stampedTx != lastTx {
		c.stampForeignRecords()
	}
	return c
}

// stampForeignRecords stamps records that a program without the cache wrote. Without this, a crash before the next commit would cost the file.
func (c *columnCache) stampForeignRecords() {
	// The error is dropped: the next commit stamps the records, too.
	_ = c.state.update(func(tx *bbolt.Tx) error {
		if k, _ := tx.Bucket(sweepsBucket).Cursor().First(); k == nil {
			return errUnchanged // a new home has nothing to stamp
		}
		return c.stampTransaction(tx)
	})
}

// removeTempFiles removes the temporary files of readers that were killed.
func (c *columnCache) removeTempFiles() {
	list, _ := filepath.Glob(c.path + ".new-*")
	for _, path := range list {
		_ = os.Remove(path) // a file that stays only takes space
	}
}

// readTransactionStamp returns the number of the last transaction, and the two numbers in columnsKey, which are zero if the key is missing.
func (c *columnCache) readTransactionStamp() (lastTx, stampedTx, lastChange uint64, err error) {
	err = c.state.view(func(tx *bbolt.Tx) error {
		lastTx = uint64(tx.ID())
		if b := tx.Bucket(metaBucket).Get(columnsKey); len(b) == 16 {
			stampedTx, lastChange = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
		}
		return nil
	})
	return lastTx, stampedTx, lastChange, err
}

// stampTransaction stores the transaction's number in columnsKey: the cache knows its changes. The bucket is so small that this costs no extra page.
func (c *columnCache) stampTransaction(tx *bbolt.Tx) error {
	c.mu.Lock()
	b := binary.LittleEndian.AppendUint64(nil, uint64(tx.ID()))
	b = binary.LittleEndian.AppendUint64(b, c.lastChangeTx)
	c.mu.Unlock()
	return tx.Bucket(metaBucket).Put(columnsKey, b)
}

// loadIndex reads the index of the file's batches. It fails if the file does not match the current records. lastTx and stampedTx are
// results of readTransactionStamp.
func (c *columnCache) loadIndex(lastTx, stampedTx uint64) (err error) {
	var (
		hasLastChange = c.lastChangeTx == 0 // the file has the latest change of ended trials
		lastEntry     columnEntry
		newestBatchTx uint64 // the latest transaction that a batch was read in
		validBytes    int64  // bytes
	)
	c.end, err = readColumnFile(c.file, c.identity, func(e columnEntry, at int64) {
		lastEntry = e
		switch e.kind {
		case entryBatch:
			newestBatchTx = max(newestBatchTx, e.tx)
			c.indexBatch(cachedBatch{sweepNumber: e.sweepNumber, from: e.from, to: e.to, offset: at, size: e.size, checksum: e.checksum})
		case entryDropped:
			hasLastChange = hasLastChange || e.tx == c.lastChangeTx
			c.dropBatches(e.sweepNumber, e.from, e.to)
		case entrySynced:
			for _, list := range c.batchesBySweep {
				for i := range list {
					list[i].verified = true
				}
			}
		}
	})
	if err != nil {
		return err
	}

	// The file is current if it was closed after the last transaction. After a crash, the last transaction must be stamped, and the
	// file must have the latest change.
	closed := (lastEntry.kind == entryClosed || lastEntry.kind == entrySynced) && lastEntry.tx == lastTx
	isCurrent := closed || (stampedTx == lastTx && hasLastChange)
	if !isCurrent || newestBatchTx > lastTx {
		return errStaleColumns
	}
	for _, list := range c.batchesBySweep {
		for _, k := range list {
			validBytes += k.size
		}
	}
	if !c.readOnly {
		if validBytes < c.end/2 && c.end > minReclaimBytes {
			return errStaleColumns // most of the file is stale
		}
		return c.file.Truncate(c.end)
	}
	return nil
}

// batchesOfSweep returns the valid batches of a sweep, in order of index.
func (c *columnCache) batchesOfSweep(number uint32) []cachedBatch {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.batchesBySweep[number])
}

// coversRow reports whether a batch covers a row.
func (c *columnCache) coversRow(r rowID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.findBatch(r) >= 0
}

// openBatch returns a batch from the file, and verifies its checksum the first time. A batch that is unreadable or damaged is dropped.
func (c *columnCache) openBatch(cached cachedBatch) (*columns.Batch, error) {
	if cached.batch != nil {
		return cached.batch, nil
	}
	c.mu.Lock()
	file := c.file
	c.mu.Unlock()
	if file == nil {
		return nil, os.ErrClosed
	}
	b, err := columns.Open(file, cached.offset)
	if err == nil && !cached.verified {
		var sum uint32
		if sum, err = checksumSection(file, cached.offset, cached.size); err == nil && sum != cached.checksum {
			err = errStaleColumns
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	i := c.findBatch(rowID{cached.sweepNumber, cached.from})
	if i < 0 || c.batchesBySweep[cached.sweepNumber][i].offset != cached.offset { // it was dropped meanwhile
		return b, err
	}
	if err != nil {
		c.dropBatches(cached.sweepNumber, cached.from, cached.to)
		c.appendEntry(columnEntry{kind: entryDropped, sweepNumber: cached.sweepNumber, from: cached.from, to: cached.to, tx: c.lastChangeTx})
		return nil, err
	}
	c.batchesBySweep[cached.sweepNumber][i].batch, c.batchesBySweep[cached.sweepNumber][i].verified = b, true
	return b, nil
}

// beginScan must be called before a scan reads records for a batch, and endScan afterwards. Its result is for saveBatch,
// which uses it to find rows that changed during the scan.
func (c *columnCache) beginScan() (firstUnseenChange int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.activeScans++
	return c.committedRows
}

func (c *columnCache) endScan() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.activeScans--
}

// recordChangedRows must be called in each transaction that adds rows or changes rows of ended trials. markCommitted must be called after the transaction.
func (c *columnCache) recordChangedRows(tx *bbolt.Tx, rows []rowID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.activeScans == 0 {
		c.changedRows, c.committedRows = c.changedRows[:0], 0
	}
	c.changedRows = append(c.changedRows, rows...)
	c.recentChanges += len(rows)
	for _, r := range rows {
		c.changesBySweep[r.sweepNumber]++
		if i := c.findBatch(r); i >= 0 {
			k := c.batchesBySweep[r.sweepNumber][i]
			c.invalidate(tx, k.sweepNumber, k.from, k.to)
		}
	}
}

// markCommitted marks the changed rows as committed. It reports whether enough rows were added to look for new batches.
func (c *columnCache) markCommitted() (batchesDue bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.committedRows = len(c.changedRows)
	batchesDue = c.recentChanges >= c.batchRows
	if batchesDue {
		c.recentChanges = 0
	}
	return batchesDue
}

// changedRowCount returns how many rows of a sweep were added or changed since the home was opened.
func (c *columnCache) changedRowCount(number uint32) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changesBySweep[number]
}

// dropSweep drops the batches of a sweep that was removed.
func (c *columnCache) dropSweep(tx *bbolt.Tx, number uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.changesBySweep, number)
	if len(c.batchesBySweep[number]) > 0 {
		c.invalidate(tx, number, 0, math.MaxInt64)
	}
}

// invalidate drops the batches that a transaction makes stale, also in the file. If writing fails, the next process that opens
// the file notices the missing change and discards the file.
func (c *columnCache) invalidate(tx *bbolt.Tx, number uint32, from, to int64) {
	c.dropBatches(number, from, to)
	c.lastChangeTx = uint64(tx.ID())
	c.appendEntry(columnEntry{kind: entryDropped, sweepNumber: number, from: from, to: to, tx: c.lastChangeTx})
}

func (c *columnCache) dropBatches(number uint32, from, to int64) {
	c.batchesBySweep[number] = slices.DeleteFunc(c.batchesBySweep[number], func(k cachedBatch) bool { return k.from < to && from < k.to })
}

// indexBatch adds a batch in order of index, unless another batch covers some of its indices.
func (c *columnCache) indexBatch(cached cachedBatch) (added bool) {
	list := c.batchesBySweep[cached.sweepNumber]
	i := len(list)
	for i > 0 && list[i-1].from >= cached.from {
		i--
	}
	overlapsPrevious := i > 0 && list[i-1].to > cached.from
	overlapsNext := i < len(list) && list[i].from < cached.to
	if overlapsPrevious || overlapsNext {
		return false
	}
	c.batchesBySweep[cached.sweepNumber] = slices.Insert(list, i, cached)
	return true
}

// findBatch returns the position of the batch that covers a row; -1 if there is none.
func (c *columnCache) findBatch(r rowID) (position int) {
	list := c.batchesBySweep[r.sweepNumber]
	if len(list) == 0 || r.index >= list[len(list)-1].to {
		return -1
	}
	i, _ := slices.BinarySearchFunc(list, r.index, func(k cachedBatch, index int64) int {
		if k.to <= index {
			return -1
		}
		return 1
	})
	if i < len(list) && list[i].from <= r.index {
		return i
	}
	return -1
}

// saveBatch appends a batch to the file and returns the batch, backed by the file. It is returned but not kept if its rows
// changed since the scan began, or if writing fails. firstUnseenChange is the result of beginScan. tx is the transaction that the rows
// were read in. The caller may reuse encoded.
func (c *columnCache) saveBatch(cached cachedBatch, encoded []byte, firstUnseenChange int, tx uint64) (*columns.Batch, error) {
	// A void entry reserves the space, so that the batch can be written without the lock. It becomes valid in the last step.
	e := columnEntry{kind: entryVoid, sweepNumber: cached.sweepNumber, from: cached.from, to: cached.to, tx: tx, size: int64(len(encoded)), checksum: checksumBytes(encoded)}
	c.mu.Lock()
	entryOffset, ok := c.appendEntry(e)
	file := c.file
	c.mu.Unlock()
	if !ok {
		return columns.OpenBytes(slices.Clone(encoded))
	}
	batchOffset := entryOffset + entrySize
	if _, err := file.WriteAt(encoded, batchOffset); err != nil {
		return columns.OpenBytes(slices.Clone(encoded))
	}
	b, err := columns.Open(file, batchOffset)
	if err != nil {
		return nil, err
	}
	cached.offset = batchOffset
	cached.size = e.size
	cached.verified = true
	cached.batch = b

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.changedRows[min(firstUnseenChange, len(c.changedRows)):] {
		if r.sweepNumber == cached.sweepNumber && r.index >= cached.from && r.index < cached.to {
			return b, nil
		}
	}
	e.kind = entryBatch
	if !c.indexBatch(cached) { // a concurrent scan kept the same rows
		return b, nil
	}
	_, _ = file.WriteAt(e.encode(), entryOffset) // if this fails, the entry stays void and the next process reads the records
	return b, nil
}

// appendEntry writes an entry at the end of the file, with room for its batch. It returns the entry's offset.
func (c *columnCache) appendEntry(e columnEntry) (at int64, ok bool) {
	if !c.ensureWritableFile() {
		return 0, false
	}
	if _, err := c.file.WriteAt(e.encode(), c.end); err != nil {
		return 0, false
	}
	at = c.end
	c.end += entrySize + e.size
	c.written = true
	return at, true
}

// ensureWritableFile creates the file if there is none, and reports whether this process may write it.
func (c *columnCache) ensureWritableFile() bool {
	if c.file != nil {
		return !c.readOnly || c.file.Name() != c.path
	}
	path := c.path
	if c.readOnly {
		path = fmt.Sprintf("%s.new-%d", c.path, os.Getpid())
	}
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return false
	}
	// Earlier changes concern no batch of the new file. The first entry has the latest of them, so that loadIndex misses none.
	begin := append(columnsHeader(c.identity), columnEntry{kind: entryDropped, tx: c.lastChangeTx}.encode()...)
	if _, err := f.WriteAt(begin, 0); err != nil {
		_ = f.Close() // loadIndex discards a file with an incomplete beginning
		return false
	}
	c.file, c.end = f, int64(len(begin))
	return true
}

// close marks the file as complete and closes it. It may be called again. Errors are dropped: they only make the next
// process read the records again.
func (c *columnCache) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	file := c.file
	if file == nil {
		return
	}
	if c.written {
		err := errors.Join(c.writeClosingEntry(), file.Close()) // Windows cannot rename an open file
		if err == nil && file.Name() != c.path {
			err = os.Rename(file.Name(), c.path)
		}
		if err != nil {
			_ = os.Remove(file.Name())
		}
	} else {
		_ = file.Close() // it was only read
	}
	c.file = nil
	clear(c.batchesBySweep)
}

// writeClosingEntry writes the last entry. A read-only process does not sync the file, so that it need not wait for the disk.
func (c *columnCache) writeClosingEntry() error {
	last, _, _, err := c.readTransactionStamp()
	if err != nil {
		return err
	}
	e := columnEntry{kind: entryClosed, tx: last}
	if !c.readOnly {
		if err := c.file.Sync(); err != nil {
			return err
		}
		e.kind = entrySynced
	}
	if _, ok := c.appendEntry(e); !ok {
		return io.ErrShortWrite
	}
	return nil
}
