package web

import (
	"net/http"
	"sync"
	"time"
)

// cooldownFactor limits the work for open pages of running sweeps to 1/cooldownFactor of the time.
const cooldownFactor = 100

// maxCooldown bounds a cooldown, so that a page is never far behind.
const maxCooldown = 15 * time.Second

// throttle keeps open pages from slowing down the sweeps that they show. Each piece of work adds a cooldown that lasts
// cooldownFactor times as long. The server has one throttle for all responses: during its cooldown, pages should send only the
// requests that their users cause. Each dataset also has a throttle, and is not read again during its cooldown.
type throttle struct {
	mu          sync.Mutex
	cooldownEnd time.Time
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

func (b *throttle) remainingCooldown() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(0, time.Until(b.cooldownEnd))
}

// stopwatch measures a piece of work.
type stopwatch struct {
	startTime    time.Time
	startCPUTime time.Duration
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
