package boltstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"swath/coordinator/curves"
	"swath/internal/memo"
	"swath/sweeps"
)

// The buckets of metrics.db. A number is four bytes and stands for a sweep; it may
// differ from the sweep's number in state.db. An index is eight bytes. An attempt, a
// series and a chunk are four bytes each. All are big-endian. Series are numbered in
// the order in which their metrics first appear in the attempt.
//
//	meta      "schema", "version"                         upgrade.go
//	sweeps    SweepID                           → number
//	attempts  number index attempt              → uvarint: how many points it has
//	series    number index attempt series       → record  series.go
//	chunks    number index attempt series chunk → blocks  block.go
var (
	sweepNumbersBucket = []byte("sweeps")
	attemptsBucket     = []byte("attempts")
	seriesBucket       = []byte("series")
	chunksBucket       = []byte("chunks")
)

var metricsLayout = layout{
	name:    "metrics.db",
	schema:  1,
	buckets: [][]byte{sweepNumbersBucket, attemptsBucket, seriesBucket, chunksBucket},
}

const (
	attemptKeySize = rowKeySize + 4
	seriesKeySize  = attemptKeySize + 4
)

// metricStore is the coordinator.MetricStore in metrics.db.
type metricStore struct {
	f *boltFile
	// numbers has results of seriesNumbers, so that reading each metric in turn does not decode all series each time.
	numbers memo.Cache[string, map[string]uint32]
}

func attemptKey(number uint32, ref sweeps.AttemptRef) string {
	return string(binary.BigEndian.AppendUint32(rowKey(number, ref.Index), uint32(ref.Attempt)))
}

// seriesKey and chunkKey append a number to the key of the attempt, or of the series.
func seriesKey(attempt string, number uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte(attempt), number)
}

func chunkKey(series []byte, chunk uint32) []byte {
	return binary.BigEndian.AppendUint32(slices.Clone(series), chunk)
}

// pendingPoints has the new points of one attempt in one Append.
type pendingPoints struct {
	key        string
	totalCount int64 // number of recorded points, including points
	points     []sweeps.Point
}

// errUnchanged ends a transaction that turned out to have nothing to write.
var errUnchanged = errors.New("nothing to write")

// Append implements coordinator.MetricStore.
func (s *metricStore) Append(batches []curves.Batch) ([]int64, error) {
	for _, b := range batches {
		if b.Ref.Sweep == "" || b.Ref.Index < 0 || b.Ref.Attempt < 0 {
			return nil, fmt.Errorf("%w: points of %q, which does not name an attempt", sweeps.ErrInvalid, b.Ref)
		}
	}
	if len(batches) == 0 {
		return nil, nil
	}
	var next []int64
	err := s.f.update(func(tx *bbolt.Tx) error {
		var work map[string]*pendingPoints
		var err error
		if next, work, err = selectNewPoints(tx, batches); err != nil {
			return err
		}
		if len(work) == 0 {
			return errUnchanged
		}
		var e blockEncoder
		for _, key := range slices.Sorted(maps.Keys(work)) {
			if err := s.writePoints(tx, &e, work[key]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil && !errors.Is(err, errUnchanged) {
		return nil, err
	}
	return next, nil
}

// selectNewPoints finds the new points of the batches, and how many points of each attempt can
// be acknowledged.
func selectNewPoints(tx *bbolt.Tx, batches []curves.Batch) (next []int64, byAttempt map[string]*pendingPoints, err error) {
	numbers, attempts := tx.Bucket(sweepNumbersBucket), tx.Bucket(attemptsBucket)
	next = make([]int64, len(batches))
	byAttempt = map[string]*pendingPoints{}
	for i, b := range batches {
		number := sweepNumberOf(numbers, b.Ref.Sweep)
		if number == 0 {
			leavesGap := b.First != 0 && b.First != curves.AfterRecorded
			if leavesGap || len(b.Points) == 0 {
				continue
			}
			if number, err = assignSweepNumber(numbers, b.Ref.Sweep); err != nil {
				return nil, nil, err
			}
		}
		key := attemptKey(number, b.Ref)
		pending := byAttempt[key]
		if pending == nil {
			pending = &pendingPoints{key: key}
			if v := attempts.Get([]byte(key)); v != nil {
				d := &decoder{b: v}
				pending.totalCount = int64(d.uvarint())
				if err := d.checkFullyRead(); err != nil {
					return nil, nil, fmt.Errorf("points of %s: %w", b.Ref, err)
				}
			}
		}
		if b.First == curves.AfterRecorded {
			b.First = pending.totalCount
		}
		end := b.First + int64(len(b.Points))
		isContiguous := b.First >= 0 && b.First <= pending.totalCount
		if isContiguous && end > pending.totalCount {
			pending.points = append(pending.points, b.Points[pending.totalCount-b.First:]...)
			pending.totalCount = end
			byAttempt[key] = pending
		}
		next[i] = pending.totalCount
	}
	return next, byAttempt, nil
}

// writePoints records the points of one attempt.
func (s *metricStore) writePoints(tx *bbolt.Tx, e *blockEncoder, pending *pendingPoints) error {
	attempts := tx.Bucket(attemptsBucket)
	records := tx.Bucket(seriesBucket)
	chunks := tx.Bucket(chunksBucket)
	// Attempts come roughly in order of index, and the records of the latest grow.
	records.FillPercent = 0.85
	chunks.FillPercent = 1
	known, err := s.seriesOf(tx, pending.key)
	if err != nil {
		return err
	}

	// Group the points by series. A point with Anew discards all earlier points of its series.
	byName := make(map[string]*seriesUpdate, len(known))
	for i := range known {
		byName[known[i].name] = &seriesUpdate{numberedSeries: known[i]}
	}
	var changed []*seriesUpdate
	for _, p := range pending.points {
		update := byName[p.Metric]
		if update == nil {
			update = &seriesUpdate{numberedSeries: numberedSeries{series: &series{name: p.Metric}, number: uint32(len(byName))}}
			byName[p.Metric] = update
			if !p.Anew {
				if err := s.inheritEarlierPoints(tx, pending.key, update, p.Step); err != nil {
					return err
				}
			}
			changed = append(changed, update)
		} else if len(update.points) == 0 {
			changed = append(changed, update)
		}
		if p.Anew {
			if err := update.clearSeries(chunks, pending.key); err != nil {
				return err
			}
		}
		update.points = append(update.points, toBlockPoint(p))
		update.summary = update.summary.Add(p)
	}

	slices.SortFunc(changed, func(x, y *seriesUpdate) int { return cmp.Compare(x.number, y.number) })
	for _, update := range changed {
		key := seriesKey(pending.key, update.number)
		err := update.addPoints(e, update.points, func(number uint32, block []byte) error {
			chunk := chunkKey(key, number/chunkBlocks)
			var before []byte
			if number%chunkBlocks > 0 {
				before = chunks.Get(chunk)
			}
			return chunks.Put(chunk, appendBlock(slices.Clone(before), block))
		})
		if errors.Is(err, errCorrupt) {
			return newDamagedError(s.f.path, fmt.Sprintf("series %x: %v", key, err))
		}
		if err != nil {
			return err
		}
		if err := records.Put(key, update.appendEncoded(nil)); err != nil {
			return err
		}
	}
	return attempts.Put([]byte(pending.key), binary.AppendUvarint(nil, uint64(pending.totalCount)))
}

// inheritEarlierPoints begins a series with the points of its metric that an earlier attempt recorded below a step. A trainer that
// resumes from a directory of its own reports only new points.
func (s *metricStore) inheritEarlierPoints(tx *bbolt.Tx, attempt string, update *seriesUpdate, step int64) error {
	trial := attempt[:rowKeySize]
	n := binary.BigEndian.Uint32([]byte(attempt[rowKeySize:]))
	for n--; int32(n) > 0; n-- { // the earlier attempts, latest first
		earlierKey := string(binary.BigEndian.AppendUint32([]byte(trial), n))
		list, err := s.seriesOf(tx, earlierKey)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(list, func(r numberedSeries) bool { return r.name == update.name })
		if i < 0 {
			continue // that attempt ended before it reported the metric
		}
		points, err := s.pointsBeforeStep(tx, seriesKey(earlierKey, list[i].number), list[i].series, step)
		for _, p := range points {
			update.summary = update.summary.Add(p.toSweepsPoint(update.name))
		}
		update.points = append(update.points, points...)
		return err
	}
	return nil
}

// pointsBeforeStep returns the points of a series below a step.
func (s *metricStore) pointsBeforeStep(tx *bbolt.Tx, key []byte, r *series, step int64) (below []point, err error) {
	var points []point
	for next, done := uint32(0), false; !done; {
		blocks, err := s.readBlocksFrom(tx, key, r, next)
		if err != nil {
			return nil, newDamagedError(s.f.path, fmt.Sprintf("series %x: %v", key, err))
		}
		done = next >= r.fullBlocks
		next += uint32(len(blocks))
		for _, b := range blocks {
			if points, err = decodeBlock(points[:0], b); err != nil {
				return nil, newDamagedError(s.f.path, fmt.Sprintf("series %x: %v", key, err))
			}
			for _, p := range points {
				if p.step < step {
					below = append(below, p)
				}
			}
		}
	}
	return below, nil
}

// numberedSeries is a series and its number in the attempt.
type numberedSeries struct {
	*series
	number uint32
}

// seriesUpdate is a series and the points that an append adds to it.
type seriesUpdate struct {
	numberedSeries
	points []point
}

// clearSeries deletes the points that the series has so far.
func (a *seriesUpdate) clearSeries(chunks *bbolt.Bucket, attempt string) error {
	a.points = a.points[:0]
	a.fullBlocks = 0
	a.tail = nil
	for {
		if deleted, err := deleteKeyBatch(chunks, seriesKey(attempt, a.number)); err != nil || deleted == 0 {
			return err
		}
	}
}

// seriesOf returns the attempt's series by number. Their tails are in the file's memory
// map, so they are valid only during the transaction.
func (s *metricStore) seriesOf(tx *bbolt.Tx, attempt string) ([]numberedSeries, error) {
	var list []numberedSeries
	c := tx.Bucket(seriesBucket).Cursor()
	for k, v := c.Seek([]byte(attempt)); len(k) == seriesKeySize && bytes.HasPrefix(k, []byte(attempt)); k, v = c.Next() {
		record, err := decodeSeries(v)
		if err != nil {
			return nil, newDamagedError(s.f.path, fmt.Sprintf("series %x: %v", k, err))
		}
		list = append(list, numberedSeries{record, binary.BigEndian.Uint32(k[attemptKeySize:])})
	}
	return list, nil
}

// viewAttempt runs fn in a read transaction with the key of the attempt. It does not call
// fn if nothing was ever recorded of the sweep.
func (s *metricStore) viewAttempt(ref sweeps.AttemptRef, fn func(tx *bbolt.Tx, key string) error) error {
	return s.f.view(func(tx *bbolt.Tx) error {
		number := sweepNumberOf(tx.Bucket(sweepNumbersBucket), ref.Sweep)
		if number == 0 {
			return nil
		}
		return fn(tx, attemptKey(number, ref))
	})
}

// Summaries implements coordinator.MetricStore.
func (s *metricStore) Summaries(ref sweeps.AttemptRef) (map[string]sweeps.Summary, error) {
	out := map[string]sweeps.Summary{}
	err := s.viewAttempt(ref, func(tx *bbolt.Tx, key string) error {
		list, err := s.seriesOf(tx, key)
		for _, r := range list {
			out[r.name] = r.summary
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// seriesNumbers returns the numbers of an attempt's series by name. They stay valid between transactions, because a series never changes
// its number. The map is shared.
func (s *metricStore) seriesNumbers(ref sweeps.AttemptRef) (numbers map[string]uint32, err error) {
	err = s.viewAttempt(ref, func(tx *bbolt.Tx, key string) error {
		version := key + string(tx.Bucket(attemptsBucket).Get([]byte(key))) // a new series raises the count of points
		numbers, _ = s.numbers.Get(version)
		if numbers != nil {
			return nil
		}
		list, err := s.seriesOf(tx, key)
		if err != nil {
			return err
		}
		numbers = make(map[string]uint32, len(list))
		for _, r := range list {
			numbers[r.name] = r.number
		}
		s.numbers.Put(version, numbers)
		return nil
	})
	return numbers, err
}

// Read implements coordinator.MetricStore.
func (s *metricStore) Read(ref sweeps.AttemptRef, metric string, fn func(sweeps.Point) bool) error {
	numbers, err := s.seriesNumbers(ref)
	if err != nil {
		return err
	}
	var names []string
	if metric == "" {
		names = slices.Sorted(maps.Keys(numbers))
	} else if _, has := numbers[metric]; has {
		names = []string{metric}
	}
	for _, name := range names {
		if more, err := s.readSeries(ref, name, numbers[name], fn); err != nil || !more {
			return err
		}
	}
	return nil
}

// readSeries calls fn with the points of one series, a chunk at a time, and reports
// whether fn wants more. Appends meanwhile do no harm: points only move from the tail
// into the next full block, so none is read twice or missed.
func (s *metricStore) readSeries(ref sweeps.AttemptRef, name string, number uint32, fn func(sweeps.Point) bool) (more bool, err error) {
	var points []point
	next := uint32(0) // the next full block to read
	for done := false; !done; {
		var blocks [][]byte
		err := s.f.view(func(tx *bbolt.Tx) error {
			sweep := sweepNumberOf(tx.Bucket(sweepNumbersBucket), ref.Sweep)
			key := seriesKey(attemptKey(sweep, ref), number)
			record := tx.Bucket(seriesBucket).Get(key)
			if record == nil {
				return fmt.Errorf("%w: the sweep was removed while its metrics were being read", sweeps.ErrNotFound)
			}
			r, err := decodeSeries(record)
			if err == nil {
				blocks, err = s.readBlocksFrom(tx, key, r, next)
			}
			if err != nil {
				return newDamagedError(s.f.path, fmt.Sprintf("series %x: %v", key, err))
			}
			done = next >= r.fullBlocks // r.fullBlocks is below next if the series was begun anew meanwhile
			next += uint32(len(blocks))
			return nil
		})
		if err != nil {
			return false, err
		}
		for _, b := range blocks {
			if points, err = decodeBlock(points[:0], b); err != nil {
				return false, newDamagedError(s.f.path, fmt.Sprintf("metric %q of %s: %v", name, ref, err))
			}
			for _, p := range points {
				if !fn(p.toSweepsPoint(name)) {
					return false, nil
				}
			}
		}
	}
	return true, nil
}

// readBlocksFrom returns a copy of the series' full blocks from next on, up to the end of their
// chunk. Behind the last full block it returns the blocks of the tail.
func (s *metricStore) readBlocksFrom(tx *bbolt.Tx, key []byte, r *series, next uint32) ([][]byte, error) {
	if next >= r.fullBlocks {
		return splitBlocks(bytes.Clone(r.tail))
	}
	chunk := next / chunkBlocks
	list, err := splitBlocks(bytes.Clone(tx.Bucket(chunksBucket).Get(chunkKey(key, chunk))))
	if err != nil {
		return nil, err
	}
	if want := min(r.fullBlocks-chunk*chunkBlocks, chunkBlocks); uint32(len(list)) != want {
		return nil, fmt.Errorf("%w: %d blocks in chunk %d, want %d", errCorrupt, len(list), chunk, want)
	}
	return list[next%chunkBlocks:], nil
}

// Close implements coordinator.MetricStore.
func (s *metricStore) Close() error { return s.f.close() }
