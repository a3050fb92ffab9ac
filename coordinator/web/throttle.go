package web

import (
	"net/http"
	"sync"
	"time"
)

// cooldownFactor bounds the work for open pages about running sweeps: to one part in so many of the time.
const cooldownFactor = 100

// maxCooldown bounds a rest, so that a page is never far behind.
const maxCooldown = 15 * time.Second

// throttle keeps open pages from slowing down the sweeps that they show. Every piece of work costs a rest that lasts
// share times as long. The server has one budget for all answers: during its rest, pages should send only the requests
// that their users cause. Each dataset has a budget, too, and is not read again during its rest.
type throttle struct {
	mu          sync.Mutex
	cooldownEnd time.Time // when the rest is over
}

func (b *throttle) addCooldownFor(work time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if b.cooldownEnd.Before(now) {
		b.cooldownEnd = now
	}
	b.cooldownEnd = b.cooldownEnd.Add(cooldownFactor * work)
	if latest := now.Add(maxCooldown); b.cooldownEnd.After(latest) {
		b.cooldownEnd = latest
	}
}

// remainingCooldown is how much longer the rest lasts.
func (b *throttle) remainingCooldown() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(0, time.Until(b.cooldownEnd))
}

// stopwatch is a piece of work that has begun.
type stopwatch struct {
	startTime    time.Time
	startCPUTime time.Duration // cpuTime at its beginning
}

var processStart = time.Now()

func startStopwatch() stopwatch { return stopwatch{time.Now(), cpuTime()} }

// busyTime is how long the work took. Time spent waiting for a busy CPU does not count: the wait slowed down nothing else.
func (w stopwatch) busyTime() time.Duration {
	return min(time.Since(w.startTime), cpuTime()-w.startCPUTime)
}

// meteredResponse is a response whose cost is counted until its first bytes are sent. After that, sending may wait for a slow
// reader.
type meteredResponse struct {
	http.ResponseWriter
	stopwatch  stopwatch
	recordCost func(time.Duration)
	isRecorded bool
}

// Write implements http.ResponseWriter.
func (t *meteredResponse) Write(b []byte) (int, error) {
	if !t.isRecorded {
		t.isRecorded = true
		t.recordCost(t.stopwatch.busyTime())
	}
	return t.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController reach the wrapped writer.
func (t *meteredResponse) Unwrap() http.ResponseWriter { return t.ResponseWriter }
