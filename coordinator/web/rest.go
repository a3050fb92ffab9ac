package web

import (
	"net/http"
	"sync"
	"time"
)

// share bounds the work for open pages about running sweeps: to one part in so many of the time.
const share = 100

// maxRest bounds a rest, so that a page is never far behind.
const maxRest = 15 * time.Second

// budget keeps open pages from slowing down the sweeps that they show. Every piece of work costs a rest that lasts
// share times as long. The server has one budget for all answers: during its rest, pages should send only the requests
// that their users cause. Each dataset has a budget, too, and is not read again during its rest.
type budget struct {
	mu    sync.Mutex
	until time.Time // when the rest is over
}

func (b *budget) spend(took time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if b.until.Before(now) {
		b.until = now
	}
	b.until = b.until.Add(share * took)
	if most := now.Add(maxRest); b.until.After(most) {
		b.until = most
	}
}

// left is how much longer the rest lasts.
func (b *budget) left() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(0, time.Until(b.until))
}

// work is a piece of work that has begun.
type work struct {
	begun time.Time
	used  time.Duration // processorTime at its beginning
}

var started = time.Now()

func begin() work { return work{time.Now(), processorTime()} }

// took is how long the work took. Time spent waiting for a busy CPU does not count: the wait slowed down nothing else.
func (w work) took() time.Duration { return min(time.Since(w.begun), processorTime()-w.used) }

// timed is a response whose cost is counted until its first bytes are sent. After that, sending may wait for a slow
// reader.
type timed struct {
	http.ResponseWriter
	work work
	pay  func(time.Duration)
	paid bool
}

// Write implements http.ResponseWriter.
func (t *timed) Write(b []byte) (int, error) {
	if !t.paid {
		t.paid = true
		t.pay(t.work.took())
	}
	return t.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController reach the wrapped writer.
func (t *timed) Unwrap() http.ResponseWriter { return t.ResponseWriter }
