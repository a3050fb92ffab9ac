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
	number   uint32
	from, to int64
	at, size int64  // offset and length in the file
	sum      uint32 // of the batch, which open verifies unless verified is set
	verified bool
	batch    *columns.Batch // nil until open has read it
}

// rowID names a row by the number of its sweep and its index.
type rowID struct {
	number uint32
	index  int64
}

// columnCache is the file columns with an index of its valid batches. It is safe for concurrent use.
type columnCache struct {
	mu         sync.Mutex
	state      *file
	identity   string
	path       string // final path; file may still have another name
	file       *os.File
	end        int64
	readOnly   bool // an existing file must not change: other readers may use it
	written    bool // this process appended entries
	sweeps     map[uint32][]cachedBatch
	lastChange uint64         // the latest transaction that changed ended trials
	grown      map[uint32]int // how many rows were added or changed, by sweep
	fresh      int            // rows added or changed in all sweeps since markCommitted last returned true
	rows       int            // of a batch; see batchRows

	// changed lists the rows written since the oldest running scan began. The last of them may belong to a transaction
	// that is not committed yet. committed counts the rows before them, which every new scan sees.
	changed   []rowID
	committed int
	scans     int
}

// openColumns opens the cache of a home. If the file cannot be written, nothing is cached: every question reads the records.
func openColumns(dir string, state *file, identity string, opts Options) *columnCache {
	c := &columnCache{
		state: state, identity: identity, path: filepath.Join(dir, columnsName), readOnly: opts.ReadOnly,
		sweeps: map[uint32][]cachedBatch{}, grown: map[uint32]int{}, rows: opts.batchRows,
	}
	if c.rows == 0 {
		c.rows = batchRows
	}
	last, noted, dropped, err := c.signature()
	if err != nil {
		return c // the next question hits the error again and reports it
	}
	c.lastChange = dropped
	mode := os.O_RDWR
	if c.readOnly {
		mode = os.O_RDONLY
	} else {
		c.removeLeftOvers()
	}
	if f, err := os.OpenFile(c.path, mode, 0o644); err == nil {
		c.file = f
		if c.load(last, noted) != nil {
			clear(c.sweeps)
			c.file, c.end = nil, 0
			_ = f.Close() // nothing was written to it
			if !c.readOnly {
				_ = os.Remove(c.path) // no later commit can make it valid again
			}
		}
	}
	if !c.readOnly && noted != last {
		c.signForeign()
	}
	return c
}

// signForeign signs records that another program wrote. Without this, a crash before the next commit would cost the file.
func (c *columnCache) signForeign() {
	// The error is dropped: the next commit signs the records, too.
	_ = c.state.update(func(tx *bbolt.Tx) error {
		if k, _ := tx.Bucket(sweepsBucket).Cursor().First(); k == nil {
			return errUnchanged // a new home has nothing to sign
		}
		return c.sign(tx)
	})
}

// removeLeftOvers removes the temporary files of readers that were killed.
func (c *columnCache) removeLeftOvers() {
	list, _ := filepath.Glob(c.path + ".new-*")
	for _, path := range list {
		_ = os.Remove(path) // a file that stays only takes space
	}
}

// signature returns the number of the last transaction, and the two numbers in columnsKey, which are zero if the key is missing.
func (c *columnCache) signature() (last, noted, dropped uint64, err error) {
	err = c.state.view(func(tx *bbolt.Tx) error {
		last = uint64(tx.ID())
		if b := tx.Bucket(metaBucket).Get(columnsKey); len(b) == 16 {
			noted, dropped = binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
		}
		return nil
	})
	return last, noted, dropped, err
}

// sign stores the transaction's number in columnsKey: the cache knows its changes. The bucket is so small that this costs no extra page.
func (c *columnCache) sign(tx *bbolt.Tx) error {
	c.mu.Lock()
	b := binary.LittleEndian.AppendUint64(nil, uint64(tx.ID()))
	b = binary.LittleEndian.AppendUint64(b, c.lastChange)
	c.mu.Unlock()
	return tx.Bucket(metaBucket).Put(columnsKey, b)
}

// load reads the index of the file's batches. It fails if the file does not match the current records. last and noted are
// results of signature.
func (c *columnCache) load(last, noted uint64) (err error) {
	var (
		complete = c.lastChange == 0 // the file has the latest change of ended trials
		ended    columnEntry
		newest   uint64 // the latest transaction that a batch was read in
		batches  int64  // bytes
	)
	c.end, err = readColumnFile(c.file, c.identity, func(e columnEntry, at int64) {
		ended = e
		switch e.kind {
		case entryBatch:
			newest = max(newest, e.tx)
			c.add(cachedBatch{number: e.number, from: e.from, to: e.to, at: at, size: e.size, sum: e.sum})
		case entryDropped:
			complete = complete || e.tx == c.lastChange
			c.drop(e.number, e.from, e.to)
		case entrySynced:
			for _, list := range c.sweeps {
				for i := range list {
					list[i].verified = true
				}
			}
		}
	})
	if err != nil {
		return err
	}
	closed := (ended.kind == entryClosed || ended.kind == entrySynced) && ended.tx == last
	isCurrent := closed || (noted == last && complete)
	if !isCurrent || newest > last {
		return errStaleColumns
	}
	for _, list := range c.sweeps {
		for _, k := range list {
			batches += k.size
		}
	}
	if !c.readOnly {
		if batches < c.end/2 && c.end > worthwhile {
			return errStaleColumns // most of the file is stale
		}
		return c.file.Truncate(c.end)
	}
	return nil
}

// of returns the valid batches of a sweep, in order of index.
func (c *columnCache) of(number uint32) []cachedBatch {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.sweeps[number])
}

// has reports whether a batch covers a row.
func (c *columnCache) has(r rowID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.find(r) >= 0
}

// open returns a batch from the file, and verifies its checksum the first time. A batch that is unreadable or damaged is dropped.
func (c *columnCache) open(k cachedBatch) (*columns.Batch, error) {
	if k.batch != nil {
		return k.batch, nil
	}
	c.mu.Lock()
	file := c.file
	c.mu.Unlock()
	if file == nil {
		return nil, os.ErrClosed
	}
	b, err := columns.Open(file, k.at)
	if err == nil && !k.verified {
		var sum uint32
		if sum, err = sumOf(file, k.at, k.size); err == nil && sum != k.sum {
			err = errStaleColumns
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	i := c.find(rowID{k.number, k.from})
	if i < 0 || c.sweeps[k.number][i].at != k.at { // it was dropped meanwhile
		return b, err
	}
	if err != nil {
		c.drop(k.number, k.from, k.to)
		c.append(columnEntry{kind: entryDropped, number: k.number, from: k.from, to: k.to, tx: c.lastChange})
		return nil, err
	}
	c.sweeps[k.number][i].batch, c.sweeps[k.number][i].verified = b, true
	return b, nil
}

// begin must be called before a scan reads records for a batch, and finish afterwards. The result of begin is for save,
// which uses it to find rows that changed during the scan.
func (c *columnCache) begin() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scans++
	return c.committed
}

func (c *columnCache) finish() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scans--
}

// change must be called in each transaction that adds rows or changes rows of ended trials. markCommitted must be called after the transaction.
func (c *columnCache) change(tx *bbolt.Tx, rows []rowID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.scans == 0 {
		c.changed, c.committed = c.changed[:0], 0
	}
	c.changed = append(c.changed, rows...)
	c.fresh += len(rows)
	for _, r := range rows {
		c.grown[r.number]++
		if i := c.find(r); i >= 0 {
			k := c.sweeps[r.number][i]
			c.invalidate(tx, k.number, k.from, k.to)
		}
	}
}

// markCommitted marks the changed rows as committed. It reports whether enough rows were added to look for new batches.
func (c *columnCache) markCommitted() (due bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.committed = len(c.changed)
	due = c.fresh >= c.rows
	if due {
		c.fresh = 0
	}
	return due
}

// grownBy returns how many rows of a sweep were added or changed since the home was opened.
func (c *columnCache) grownBy(number uint32) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.grown[number]
}

// forget drops the batches of a sweep that was removed.
func (c *columnCache) forget(tx *bbolt.Tx, number uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.grown, number)
	if len(c.sweeps[number]) > 0 {
		c.invalidate(tx, number, 0, math.MaxInt64)
	}
}

// invalidate drops the batches that a transaction makes stale, also in the file. If writing fails, the next process that opens
// the file notices the missing change and discards the file.
func (c *columnCache) invalidate(tx *bbolt.Tx, number uint32, from, to int64) {
	c.drop(number, from, to)
	c.lastChange = uint64(tx.ID())
	c.append(columnEntry{kind: entryDropped, number: number, from: from, to: to, tx: c.lastChange})
}

func (c *columnCache) drop(number uint32, from, to int64) {
	c.sweeps[number] = slices.DeleteFunc(c.sweeps[number], func(k cachedBatch) bool { return k.from < to && from < k.to })
}

// add adds a batch in order of index, unless another batch covers some of its indices.
func (c *columnCache) add(k cachedBatch) bool {
	list := c.sweeps[k.number]
	i := len(list)
	for i > 0 && list[i-1].from >= k.from {
		i--
	}
	overlapsPrevious := i > 0 && list[i-1].to > k.from
	overlapsNext := i < len(list) && list[i].from < k.to
	if overlapsPrevious || overlapsNext {
		return false
	}
	c.sweeps[k.number] = slices.Insert(list, i, k)
	return true
}

// find returns the position of the batch that covers a row; -1 if there is none.
func (c *columnCache) find(r rowID) int {
	list := c.sweeps[r.number]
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

// save appends a batch to the file and returns the batch, backed by the file. It is returned but not kept if its rows
// changed since the scan began, or if writing fails. began is the result of begin. tx is the transaction that the rows
// were read in. The caller may reuse encoded.
func (c *columnCache) save(k cachedBatch, encoded []byte, began int, tx uint64) (*columns.Batch, error) {
	e := columnEntry{kind: entryVoid, number: k.number, from: k.from, to: k.to, tx: tx, size: int64(len(encoded)), sum: sumOfBytes(encoded)}
	c.mu.Lock()
	entry, ok := c.append(e)
	file := c.file
	c.mu.Unlock()
	if !ok {
		return columns.OpenBytes(slices.Clone(encoded))
	}
	at := entry + entrySize
	if _, err := file.WriteAt(encoded, at); err != nil {
		return columns.OpenBytes(slices.Clone(encoded))
	}
	b, err := columns.Open(file, at)
	if err != nil {
		return nil, err
	}
	k.at = at
	k.size = e.size
	k.verified = true
	k.batch = b

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range c.changed[min(began, len(c.changed)):] {
		if r.number == k.number && r.index >= k.from && r.index < k.to {
			return b, nil
		}
	}
	e.kind = entryBatch
	if !c.add(k) { // a concurrent scan kept the same rows
		return b, nil
	}
	_, _ = file.WriteAt(e.encode(), entry) // if this fails, the entry stays void and the next process reads the records
	return b, nil
}

// append writes an entry at the end of the file, with room for its batch. It returns the entry's offset.
func (c *columnCache) append(e columnEntry) (at int64, ok bool) {
	if !c.writable() {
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

// writable creates the file if there is none, and reports whether this process may write it.
func (c *columnCache) writable() bool {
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
	// Earlier changes concern no batch of the new file. The first entry has the latest of them, so that load misses none.
	begin := append(columnsHeader(c.identity), columnEntry{kind: entryDropped, tx: c.lastChange}.encode()...)
	if _, err := f.WriteAt(begin, 0); err != nil {
		_ = f.Close() // load discards a file with an incomplete beginning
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
		err := errors.Join(c.complete(), file.Close()) // Windows cannot rename an open file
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
	clear(c.sweeps)
}

// complete writes the last entry. A read-only process does not sync the file, so that it need not wait for the disk.
func (c *columnCache) complete() error {
	last, _, _, err := c.signature()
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
	if _, ok := c.append(e); !ok {
		return io.ErrShortWrite
	}
	return nil
}
