package boltstore

import (
	"bytes"
	"sync"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// summariesFunc returns the summaries of an attempt's metrics so far.
type summariesFunc func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)

// cacheBuilder makes batches of ended trials in a goroutine beside the commits. So a query finds most trials in columns, even after a
// crash. It also covers the records of earlier versions. It pauses while a query runs, because the query uses all CPUs.
type cacheBuilder struct {
	store       *stateStore
	summaries   summariesFunc
	seenChanges map[uint32]int // what changedRowCount returned when each sweep was last examined
	done        chan struct{}

	mu            sync.Mutex
	cond          sync.Cond
	due           bool // there may be something to do
	activeQueries int
	stopped       bool
}

func newCacheBuilder(s *stateStore, summaries summariesFunc) *cacheBuilder {
	p := &cacheBuilder{store: s, summaries: summaries, seenChanges: map[uint32]int{}, due: true}
	p.cond.L = &p.mu
	return p
}

func (p *cacheBuilder) start() {
	p.done = make(chan struct{})
	go func() {
		defer close(p.done)
		for p.waitUntilIdleAnd(func() bool { return p.due }) {
			p.buildDueBatches()
		}
	}()
}

// stop ends the goroutine and waits for it. It may be called again, and without a goroutine.
func (p *cacheBuilder) stop() {
	p.updateAndSignal(func() { p.stopped = true })
	if p.done != nil {
		<-p.done
	}
}

// pause makes the goroutine wait until resume is called.
func (p *cacheBuilder) pause() (resume func()) {
	p.updateAndSignal(func() { p.activeQueries++ })
	return func() { p.updateAndSignal(func() { p.activeQueries-- }) }
}

// wake makes the goroutine look for new batches.
func (p *cacheBuilder) wake() { p.updateAndSignal(func() { p.due = true }) }

func (p *cacheBuilder) updateAndSignal(change func()) {
	p.mu.Lock()
	change()
	p.mu.Unlock()
	p.cond.Broadcast()
}

// waitUntilIdleAnd blocks until no query is running and condition returns true. It returns false if the goroutine is to end.
func (p *cacheBuilder) waitUntilIdleAnd(condition func() bool) (keepRunning bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.stopped && (p.activeQueries > 0 || !condition()) {
		p.cond.Wait()
	}
	return !p.stopped
}

// buildDueBatches makes the batches that are due. Errors are dropped here: the next query hits them again and reports them.
func (p *cacheBuilder) buildDueBatches() {
	p.updateAndSignal(func() { p.due = false })
	s := p.store
	var dueSweeps []sweeps.SweepID
	_ = s.f.view(func(tx *bbolt.Tx) error {
		return tx.Bucket(sweepIDsBucket).ForEach(func(id, _ []byte) error {
			number := sweepNumberOf(tx.Bucket(sweepIDsBucket), sweeps.SweepID(id))
			changedRows := s.columns.changedRowCount(number)
			if seen, known := p.seenChanges[number]; known && changedRows-seen < s.columns.batchRows {
				return nil
			}
			p.seenChanges[number] = changedRows
			if first, end := trialIndexBounds(tx, number); end-first >= int64(s.columns.batchRows) {
				dueSweeps = append(dueSweeps, sweeps.SweepID(id))
			}
			return nil
		})
	})
	if len(dueSweeps) > 0 {
		defer s.f.withReadAhead()()
	}
	for _, id := range dueSweeps {
		ranges, err := s.splitIntoRanges(id)
		if err != nil {
			continue
		}
		scan := &batchScanner{store: s, sweep: id, summaries: p.summaries}
		for _, indices := range ranges {
			if !p.waitUntilIdleAnd(func() bool { return true }) {
				return
			}
			scan.cacheIfEnded(&indices)
		}
	}
}

// cacheIfEnded makes a batch of a range whose trials have all ended, unless a query made it meanwhile. The last range still grows.
func (s *batchScanner) cacheIfEnded(p *trialRange) {
	if !p.isLast && !s.store.columns.coversRow(rowID{p.sweepNumber, p.from}) && !s.store.hasLiveTrial(*p) {
		_, _ = s.readBatches(p)
	}
}

// hasLiveTrial reports whether a trial of the range has not ended.
func (s *stateStore) hasLiveTrial(p trialRange) (found bool) {
	_ = s.f.view(func(tx *bbolt.Tx) error {
		k, _ := tx.Bucket(liveBucket).Cursor().Seek(rowKey(p.sweepNumber, p.from))
		found = k != nil && bytes.Compare(k, rowKey(p.sweepNumber, p.to)) < 0
		return nil
	})
	return found
}

// cacheChangedSweeps makes batches of what was recorded since the home was opened, so that the next process finds columns.
func (p *cacheBuilder) cacheChangedSweeps() {
	var changed []sweeps.SweepID
	_ = p.store.f.view(func(tx *bbolt.Tx) error {
		return tx.Bucket(sweepIDsBucket).ForEach(func(id, _ []byte) error {
			if p.store.columns.changedRowCount(sweepNumberOf(tx.Bucket(sweepIDsBucket), sweeps.SweepID(id))) > 0 {
				changed = append(changed, sweeps.SweepID(id))
			}
			return nil
		})
	})
	for _, id := range changed {
		_, _ = p.store.Columns(id, p.summaries)
	}
}
