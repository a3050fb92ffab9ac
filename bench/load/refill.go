package load

import (
	"slices"
	"sync"
	"time"

	"swath/proto/wire"
)

// Refills collects how long slots were free between two attempts. The zero value is ready
// for use, by any number of workers at a time.
type Refills struct {
	mu    sync.Mutex
	times []time.Duration
}

func (r *Refills) add(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.times = append(r.times, d)
}

// Count returns the number of refills.
func (r *Refills) Count() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.times)
}

// Quantile returns the q-quantile of the refills, for q from 0 to 1; zero if there were
// none.
func (r *Refills) Quantile(q float64) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.times) == 0 {
		return 0
	}
	slices.Sort(r.times)
	return r.times[min(int(q*float64(len(r.times))), len(r.times)-1)]
}

// WrapSession returns a session that records the refills of a worker with the given number of
// slots. A slot becomes free when an attempt ends, and is taken when the next one starts. The
// worker's messages say how long ago that was. If the worker reports the start before the end,
// the refill took no measurable time, and counts as zero.
func (r *Refills) WrapSession(s Session, slots int) Session {
	return &watchedSession{Session: s, refills: r, unusedSlots: slots}
}

type watchedSession struct {
	Session
	refills *Refills

	mu          sync.Mutex
	unusedSlots int         // slots that were never used
	freeSince   []time.Time // since when the others are free, the longest first
	earlyStarts int         // starts that were reported before the end that freed their slot
}

func (w *watchedSession) Send(m wire.WorkerMessage) error {
	switch m := m.(type) { // a worker may report either a little later than it happened
	case wire.Started:
		w.onStarted(time.Now().Add(-m.Ago))
	case wire.Exited:
		w.onExited(time.Now().Add(-m.Ago))
	default: // other messages do not affect slots
	}
	return w.Session.Send(m)
}

func (w *watchedSession) onStarted(at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.unusedSlots > 0:
		w.unusedSlots--
	case len(w.freeSince) > 0:
		w.refills.add(max(0, at.Sub(w.freeSince[0])))
		w.freeSince = w.freeSince[1:]
	default:
		w.earlyStarts++
		w.refills.add(0)
	}
}

func (w *watchedSession) onExited(at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.earlyStarts > 0 {
		w.earlyStarts--
		return
	}
	w.freeSince = append(w.freeSince, at)
}
