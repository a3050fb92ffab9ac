package boltstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"go.etcd.io/bbolt"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Queries about trials read columns, not records. Columns are made from the records of ended
// trials, in batches: in the background (cachebuilder.go), for a query, or when the home is closed.
// Batches are kept in a file of their own (columncache.go). So commits write no columns, and homes of
// earlier versions are answered as fast as new ones. Trials outside full batches, such as running
// ones, are read from their records for each query.

const (
	// batchRows is about how many trials a batch has; the limit is twice as many. A column of a batch
	// takes some tens of kilobytes.
	batchRows = 8192
	// minBatchDivisor sets the smallest batch that is kept in the file: batchRows/minBatchDivisor trials.
	minBatchDivisor = 4
	// scanRows is how many records one transaction reads. It is small because a commit that has to
	// grow the file waits for the transactions that read.
	scanRows = 1024
)

// Columns implements coordinator.Store.
func (s *stateStore) Columns(id sweeps.SweepID, summaries func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)) ([]*columns.Batch, error) {
	defer s.cacheBuilder.pause()()
	ranges, err := s.splitIntoRanges(id)
	if err != nil {
		return nil, err
	}
	// Ranges without a batch in memory are read in parallel, by one goroutine per CPU.
	var (
		wait sync.WaitGroup
		next = make(chan *trialRange)
	)
	for range min(runtime.GOMAXPROCS(0), len(ranges)) {
		wait.Go(func() {
			scan := &batchScanner{store: s, sweep: id, summaries: summaries}
			for p := range next {
				p.batches, p.err = scan.readBatches(p)
			}
		})
	}
	if slices.ContainsFunc(ranges, func(p trialRange) bool { return p.cachedBatch == nil && !p.isLast }) {
		defer s.f.withReadAhead()()
	}
	for i := range ranges {
		if ranges[i].batches == nil {
			next <- &ranges[i]
		}
	}
	close(next)
	wait.Wait()
	var all []*columns.Batch
	for _, p := range ranges {
		if p.err != nil {
			return nil, p.err
		}
		all = append(all, p.batches...)
	}
	return all, nil
}

// trialRange is a range of indices of a sweep, and the batches of its trials once they are known.
type trialRange struct {
	sweepNumber uint32
	from, to    int64        // the range of indices, without to
	isLast      bool         // the last range of the sweep: new rows may follow
	cachedBatch *cachedBatch // the range's batch in the file; nil if there is none
	batches     []*columns.Batch
	err         error
}

// splitIntoRanges divides the range of a sweep's indices: into the batches in the file, and the gaps between them.
func (s *stateStore) splitIntoRanges(id sweeps.SweepID) (ranges []trialRange, err error) {
	var number uint32
	var first, end, rows int64
	err = s.f.view(func(tx *bbolt.Tx) error {
		number = sweepNumberOf(tx.Bucket(sweepIDsBucket), id)
		if number == 0 {
			return nil
		}
		key := binary.BigEndian.AppendUint32(nil, number)
		sw, err := s.readSweep(tx, key)
		if err != nil {
			return err
		}
		rows = sw.DispatchedTrials
		first, end = trialIndexBounds(tx, number)
		return nil
	})
	if err != nil || end == 0 {
		return nil, err
	}
	// Constraints may exclude most indices, so the stride is scaled to yield about as many rows as a batch has.
	stride := int64(max(1, float64(end-first)/float64(max(rows, 1))) * float64(s.columns.batchRows))
	addUncached := func(from, to int64) {
		for ; from < to; from += stride {
			until := min(from+stride, to)
			ranges = append(ranges, trialRange{sweepNumber: number, from: from, to: until, isLast: until == end})
		}
	}
	at := first
	for _, cached := range s.columns.batchesOfSweep(number) {
		addUncached(at, min(cached.from, end))
		p := trialRange{sweepNumber: number, from: cached.from, to: cached.to, cachedBatch: &cached}
		if cached.batch != nil {
			p.batches = []*columns.Batch{cached.batch}
		}
		ranges = append(ranges, p)
		at = cached.to
	}
	addUncached(at, end)
	return ranges, nil
}

// trialIndexBounds returns the range of a sweep's indices, without end. end is 0 if the sweep has no rows.
func trialIndexBounds(tx *bbolt.Tx, number uint32) (first, end int64) {
	key := binary.BigEndian.AppendUint32(nil, number)
	c := tx.Bucket(trialsBucket).Cursor()
	k, _ := c.Seek(key)
	if !bytes.HasPrefix(k, key) {
		return 0, 0
	}
	first = rowIndex(k)
	k, _ = c.Seek(binary.BigEndian.AppendUint32(nil, number+1))
	if k == nil {
		k, _ = c.Last()
	} else {
		k, _ = c.Prev()
	}
	return first, rowIndex(k) + 1
}

// batchScanner makes batches from records.
type batchScanner struct {
	store         *stateStore
	sweep         sweeps.SweepID
	summaries     summariesFunc
	builder       columns.Builder
	runningTrials []runningTrial
	buffer        []byte         // memory that each batch reuses
	metrics       []namedSummary // of the current record
	lastIndex     int64          // the highest index in the batch
	tx            uint64         // the transaction that its last rows were read in
	run, code     string         // run ID of the previous row, and the version of its code
	gpu           string         // the devices of that run
}

type namedSummary struct {
	name []byte
	sweeps.Summary
}

// runningTrial is a trial of the batch whose metrics are not in its record yet.
type runningTrial struct {
	row int
	ref sweeps.AttemptRef
}

// readBatches returns the batches of a range. The slice is not nil, even if it is empty.
func (s *batchScanner) readBatches(indices *trialRange) ([]*columns.Batch, error) {
	if indices.cachedBatch != nil {
		if b, err := s.store.columns.openBatch(*indices.cachedBatch); err == nil {
			return []*columns.Batch{b}, nil
		}
	}
	batches := []*columns.Batch{}
	for from := indices.from; from < indices.to; {
		firstUnseenChange := s.store.columns.beginScan()
		next, allEnded, err := s.fillBatch(indices.sweepNumber, from, indices.to)
		if err == nil {
			err = s.addRunningSummaries()
		}
		if err != nil {
			s.builder = columns.Builder{} // or the next range would begin with these rows
			s.store.columns.endScan()
			return nil, err
		}
		rows := s.builder.Rows()
		decodedTrials.Add(int64(rows))
		if rows == 0 {
			s.store.columns.endScan()
			break
		}
		var b *columns.Batch
		encoded := s.builder.AppendBatch(s.buffer[:0])
		s.buffer = encoded
		if indices.isLast && next == indices.to { // indices behind the last row may get rows later
			next = s.lastIndex + 1
		}
		if allEnded && rows >= s.store.columns.batchRows/minBatchDivisor {
			b, err = s.store.columns.saveBatch(cachedBatch{sweepNumber: indices.sweepNumber, from: from, to: next}, encoded, firstUnseenChange, s.tx)
		} else {
			b, err = columns.OpenBytes(slices.Clone(encoded))
		}
		s.store.columns.endScan()
		if err != nil {
			return nil, newDamagedError(s.store.f.path, err)
		}
		batches = append(batches, b)
		from = next
	}
	return batches, nil
}

// fillBatch adds rows to the builder. It returns where the next batch begins, and whether all trials in
// this one have ended.
func (s *batchScanner) fillBatch(number uint32, from, to int64) (next int64, allEnded bool, err error) {
	allEnded = true
	s.runningTrials = s.runningTrials[:0]
	// Each transaction reads up to scanRows records, and leaves from at the first unread index.
	for more := true; more; {
		err := s.store.f.view(func(tx *bbolt.Tx) error {
			s.tx = uint64(tx.ID())
			first := rowKey(number, from)
			rowsRead := 0
			c := tx.Bucket(trialsBucket).Cursor()
			for k, v := c.Seek(first); ; k, v = c.Next() {
				if len(k) != rowKeySize || !bytes.HasPrefix(k, first[:numberSize]) || rowIndex(k) >= to {
					from = to
					more = false
					return nil
				}
				more = s.builder.Rows() < 2*s.store.columns.batchRows
				if !more || rowsRead == scanRows {
					from = rowIndex(k)
					return nil
				}
				if err := s.addTrialRecord(tx, number, rowIndex(k), v, &allEnded); err != nil {
					return newDamagedError(s.store.f.path, fmt.Sprintf("trial %s: %v", sweeps.TrialKey{Sweep: s.sweep, Index: rowIndex(k)}, err))
				}
				rowsRead++
			}
		})
		if err != nil {
			return 0, false, err
		}
	}
	return from, allEnded, nil
}

// addRunningSummaries gives the running trials the summaries of their points so far.
func (s *batchScanner) addRunningSummaries() error {
	for _, r := range s.runningTrials {
		m, err := s.summaries(r.ref)
		if err != nil {
			return err
		}
		for name, summary := range m {
			s.builder.SetMetricAt(r.row, name, &summary)
		}
	}
	return nil
}

// addTrialRecord adds a record to the builder.
func (s *batchScanner) addTrialRecord(tx *bbolt.Tx, number uint32, index int64, record []byte, allEnded *bool) error {
	s.lastIndex = index
	if isAdded, err := s.addEndedTrial(tx, number, index, record); isAdded || err != nil {
		return err
	}
	t, err := s.store.readTrial(tx, number, sweeps.TrialKey{Sweep: s.sweep, Index: index})
	if err != nil {
		return err
	}
	decodedTrials.Add(-1) // readBatches counts all rows
	*allEnded = *allEnded && t.State.Terminal()
	if t.State == sweeps.TrialRunning { // its record has the summaries of an earlier attempt
		t.Metrics = nil
		s.runningTrials = append(s.runningTrials, runningTrial{s.builder.Rows(), t.LatestAttempt()})
	}
	s.builder.Add(t)
	return nil
}

// addEndedTrial is a shortcut for nearly all records, without allocations. It adds what columns.Builder.Add would, if the trial has ended
// after one attempt of its own on one machine, and neither has TrialFacts nor may get some in a conversion.
func (s *batchScanner) addEndedTrial(tx *bbolt.Tx, number uint32, index int64, record []byte) (isAdded bool, err error) {
	version, c := cursor(record).uvarint()
	id, c := c.sizedBytes()
	state, c := c.sizedBytes()
	params, c := c.sizedBytes()
	attempt, c := c.varint()
	returned, c := c.varint()
	c = c.skipVarints(3) // Charged, Losses, Alone
	_, c = c.time()      // NotBefore
	worker, c := c.sizedBytes()
	name, c := c.sizedBytes()
	if len(name) > 0 {
		worker = name
	}
	_, c = c.time() // Assigned
	started, c := c.time()
	end, c := c.time()
	class, c := c.sizedBytes()
	_, c = c.varint() // ExitCode
	message, c := c.sizedBytes()
	if string(class) == string(sweeps.ClassStopped) {
		message = nil
	}
	lacksFacts := version == 11 && string(state) == string(sweeps.TrialFinished) && len(message) == 0 && string(class) == string(sweeps.ClassOK)
	if (version != trialVersion && !lacksFacts) || !sweeps.TrialState(state).Terminal() {
		return false, nil
	}
	s.metrics = s.metrics[:0]
	count, c := c.uvarint()
	for ; count > 0 && c != nil; count-- {
		s.metrics = append(s.metrics, namedSummary{})
		m := &s.metrics[len(s.metrics)-1]
		m.name, c = c.sizedBytes()
		c = c.summary(&m.Summary)
	}

	d := &decoder{b: c}
	d.bool() // Continued
	checkpoints := d.elementCount()
	for range checkpoints {
		skipCheckpoint(d)
	}
	if isReused := d.bool(); isReused {
		return false, nil
	}
	d.bool()       // Silent
	d.sizedBytes() // Outcome.Hint
	d.sizedBytes() // Why
	d.varint()     // Preemptions
	run := d.sizedBytes()
	if hasPastAttempts := d.uvarint() > 0; hasPastAttempts {
		return false, nil
	}
	parent, hasLineage := index, d.bool()
	if hasLineage {
		d.varint() // Lineage.First
		parent = d.varint()
	}
	if hasMachines := d.uvarint() > 0; hasMachines {
		return false, nil
	}
	skipToOrigin(d, checkpoints)
	origin := d.sizedBytes()
	if !lacksFacts {
		d.varint() // Origin.Parent
		d.varint() // Origin.Step
		if hasLineage {
			d.varint() // Lineage.Resume
		}
		d.bytes(uint64(checkpoints)) // ValuePairing
	}
	if hasFacts := !lacksFacts && len(d.sizedBytes()) > 0; hasFacts || d.err != nil {
		return false, d.err
	}
	if string(run) != s.run {
		known := &sweeps.Provenance{}
		if len(run) > 0 {
			if known, err = s.store.readRun(tx, number, string(run)); err != nil {
				return false, err
			}
		}
		s.run, s.code, s.gpu = string(run), known.Code, known.Devices()
	}

	b := &s.builder
	b.BeginRow(index, id)
	b.SetFields(state, worker, class, message, []byte(s.code), nil, attempt-returned, started, end)
	b.SetOrigin(sweeps.OriginKind(origin))
	b.SetGPU(s.gpu)
	if parent != index {
		b.SetParent(parent)
	}
	for i := range s.metrics {
		b.SetMetric(s.metrics[i].name, &s.metrics[i].Summary)
	}
	return true, b.SetParamsJSON(params)
}

// skipToOrigin skips the fields between the machines and the origin.
func skipToOrigin(d *decoder, checkpoints int) {
	d.varint()                       // Trained
	d.bytes(2 * uint64(checkpoints)) // Tentative, Failed
	d.sizedBytes()                   // Suggested
	d.bytes(uint64(checkpoints))     // flags
	d.varint()                       // FreshAfter
	d.bool()                         // formerly Pruning.Audit
	d.sizedBytes()                   // Pruning.Stop
	d.varint()                       // Pruning.Values
}

func skipCheckpoint(d *decoder) {
	d.varint()     // Attempt
	d.varint()     // Step
	d.sizedBytes() // Digest
	d.varint()     // Size
	d.float()      // Value
	d.time()       // Saved
}
