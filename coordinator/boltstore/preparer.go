package boltstore

import (
	"bytes"
	"sync"

	"go.etcd.io/bbolt"

	"swath/sweeps"
)

// summariesOf returns the summaries of an attempt's metrics so far.
type summariesOf func(sweeps.AttemptRef) (map[string]sweeps.Summary, error)

// preparer makes batches of ended trials in a goroutine beside the commits. So a query finds most trials in columns, even after a
// crash. The preparer also covers the records of earlier versions. It pauses while a query runs, because the query uses all CPUs.
type preparer struct {
	store     *stateStore
	summaries summariesOf
	seen      map[uint32]int // what grownBy returned when each sweep was last examined
	ended     chan struct{}

	mu      sync.Mutex
	change  sync.Cond
	due     bool // there may be something to do
	asked   int  // questions that are being answered
	stopped bool
}

func newPreparer(s *stateStore, summaries summariesOf) *preparer {
	p := &preparer{store: s, summaries: summaries, seen: map[uint32]int{}, due: true}
	p.change.L = &p.mu
	return p
}

func (p *preparer) start() {
	p.ended = make(chan struct{})
	go func() {
		defer close(p.ended)
		for p.wait(func() bool { return p.due }) {
			p.prepare()
		}
	}()
}

// stop ends the goroutine and waits for it. It may be called again, and without a goroutine.
func (p *preparer) stop() {
	p.update(func() { p.stopped = true })
	if p.ended != nil {
		<-p.ended
	}
}

// pause makes the goroutine rest until resume is called.
func (p *preparer) pause() (resume func()) {
	p.update(func() { p.asked++ })
	return func() { p.update(func() { p.asked-- }) }
}

// wake makes the goroutine look for new batches.
func (p *preparer) wake() { p.update(func() { p.due = true }) }

func (p *preparer) update(what func()) {
	p.mu.Lock()
	what()
	p.mu.Unlock()
	p.change.Broadcast()
}

// wait blocks until no question is being answered and holds returns true. It returns false if the goroutine is to end.
func (p *preparer) wait(holds func() bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for !p.stopped && (p.asked > 0 || !holds()) {
		p.change.Wait()
	}
	return !p.stopped
}

// prepare makes the batches that are due. Errors are dropped here: the next question hits them again and reports them.
func (p *preparer) prepare() {
	p.update(func() { p.due = false })
	s := p.store
	var list []sweeps.SweepID
	_ = s.f.view(func(tx *bbolt.Tx) error {
		return tx.Bucket(sweepIDsBucket).ForEach(func(id, _ []byte) error {
			number := numberOf(tx.Bucket(sweepIDsBucket), sweeps.SweepID(id))
			grown := s.columns.grownBy(number)
			if seen, known := p.seen[number]; known && grown-seen < s.columns.rows {
				return nil
			}
			p.seen[number] = grown
			if first, end := rowRange(tx, number); end-first >= int64(s.columns.rows) {
				list = append(list, sweeps.SweepID(id))
			}
			return nil
		})
	})
	if len(list) > 0 {
		defer s.f.withReadAhead()()
	}
	for _, id := range list {
		parts, err := s.parts(id)
		if err != nil {
			continue
		}
		scan := &scanner{store: s, sweep: id, summaries: p.summaries}
		for _, part := range parts {
			if !p.wait(func() bool { return true }) {
				return
			}
			scan.prepare(&part)
		}
	}
}

// prepare makes a batch of a part whose trials have all ended, unless a question made it meanwhile. The last part still grows.
func (s *scanner) prepare(p *part) {
	if !p.last && !s.store.columns.has(rowID{p.number, p.from}) && !s.store.hasLive(*p) {
		_, _ = s.read(p)
	}
}

// hasLive reports whether a trial of the part has not ended.
func (s *stateStore) hasLive(p part) (is bool) {
	_ = s.f.view(func(tx *bbolt.Tx) error {
		k, _ := tx.Bucket(liveBucket).Cursor().Seek(rowKey(p.number, p.from))
		is = k != nil && bytes.Compare(k, rowKey(p.number, p.to)) < 0
		return nil
	})
	return is
}

// finish makes batches of what was recorded since the home was opened, so that the next process finds columns.
func (p *preparer) finish() {
	var grown []sweeps.SweepID
	_ = p.store.f.view(func(tx *bbolt.Tx) error {
		return tx.Bucket(sweepIDsBucket).ForEach(func(id, _ []byte) error {
			if p.store.columns.grownBy(numberOf(tx.Bucket(sweepIDsBucket), sweeps.SweepID(id))) > 0 {
				grown = append(grown, sweeps.SweepID(id))
			}
			return nil
		})
	})
	for _, id := range grown {
		_, _ = p.store.Columns(id, p.summaries)
	}
}
