package exec

import (
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// clockResolution is the shortest suspension that is noticed, and how much of each may count as awake time.
const clockResolution = 100 * time.Millisecond

// AwakeClock measures the time in which this process could run. Its owner lets it tick regularly, and a tick that comes late reveals a
// suspension. Load delays ticks, too, so a short delay counts as a suspension only if SIGCONT has ended it.
type AwakeClock struct {
	LastTick time.Time
	interval time.Duration
	maxDelay time.Duration
}

// NewAwakeClock returns a clock that starts at a time, and ticks at least once in each interval. A delay beyond maxDelay is a suspension even
// without SIGCONT, as in a paused container or virtual machine.
func NewAwakeClock(start time.Time, interval, maxDelay time.Duration) AwakeClock {
	watchContinueSignals()
	return AwakeClock{LastTick: start, interval: interval, maxDelay: maxDelay}
}

// Tick divides the time since the last tick into its awake and its suspended part.
func (c *AwakeClock) Tick(now time.Time) (awake, suspended time.Duration) {
	last := c.LastTick
	c.LastTick = now
	awake = now.Sub(last) // on Linux and macOS, the monotonic clock stands still while the machine sleeps
	delay := awake - c.interval
	if delay > c.maxDelay || (delay > clockResolution && wasContinuedSince(last)) {
		awake = c.interval
	}
	suspended = now.Round(0).Sub(last.Round(0)) - awake // by the wall clock
	if suspended < clockResolution {
		suspended = 0
	}
	return awake, suspended
}

// continuedAt is when this process last got SIGCONT; nil if it never did.
var continuedAt atomic.Pointer[time.Time]

var watchContinueSignals = sync.OnceFunc(func() {
	signals := make(chan os.Signal, 1)
	notifyOfContinue(signals)
	go recordContinueSignals(signals)
})

// recordContinueSignals runs for as long as the process.
func recordContinueSignals(signals <-chan os.Signal) {
	for range signals {
		continuedAt.Store(new(time.Now()))
	}
}

func wasContinuedSince(t time.Time) bool {
	time.Sleep(clockResolution) // overdue timers may fire before the signal is handled
	at := continuedAt.Load()
	return at != nil && at.After(t)
}
