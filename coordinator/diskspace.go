package coordinator

import (
	"context"
	"sync"
	"time"

	"swath/coordinator/dispatch"
)

// lookInterval is the shortest time between two looks at the disk.
const lookInterval = time.Second

// checkDisk tells the dispatcher when the disk has become full, or has room again.
func (c *Coordinator) checkDisk(state *dispatch.State, now time.Time) {
	if c.cfg.DiskFull == nil {
		return
	}
	if now.Sub(c.diskChecked) >= lookInterval || now.Before(c.diskChecked) {
		c.diskChecked, c.full = now, c.cfg.DiskFull()
	}
	was := state.Halted()
	if c.full == was {
		return
	}
	switch {
	case was == "":
		c.cfg.Log.Warn("the disk is almost full: no sweeps are accepted and no trials start until there is room; running trials go on", "why", c.full)
	case c.full == "":
		c.cfg.Log.Warn("there is room again: sweeps are accepted and trials start")
	}
	_ = state.Step(now, dispatch.Halt{Reason: c.full}) // no caller waits for an answer
}

// health records what keeps the coordinator from working.
type health struct {
	mu     sync.Mutex
	halted string    // why the dispatcher is halted; empty if it is not
	idle   bool      // no worker holds a trial
	failed error     // the last failure to write
	at     time.Time // when failed occurred
	logged time.Time // when a failure was last logged
}

// recent is how long after a failed write the disk counts as not writable. Writes that wait are retried more often than
// this.
const recent = 10 * time.Second

// HealthProblem returns what keeps the coordinator from going on: a disk below its reserve, or a disk that cannot be
// written. The text is empty if there is no obstacle. stuck says that running trials do not progress either: none runs,
// or their reports cannot be recorded.
func (c *Coordinator) HealthProblem() (what string, stuck bool) {
	t := &c.health
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.failed != nil && c.cfg.Now().Sub(t.at) < recent:
		return t.failed.Error(), true
	case t.halted != "":
		return t.halted, t.idle
	}
	return "", false
}

// Disk returns the free space of the home's disk and the disk's size, in bytes; 0 and 0 if unknown.
func (c *Coordinator) Disk() (free, total int64) {
	if c.cfg.Blobs == nil {
		return 0, 0
	}
	return c.cfg.Blobs.Space()
}

func (t *health) note(halted string, idle bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.halted, t.idle = halted, idle
}

// cannotWrite records that a write failed, and logs it. The same error is logged at most once a minute, because failed
// writes are retried every few seconds.
func (c *Coordinator) cannotWrite(ctx context.Context, what string, err error) {
	t := &c.health
	now := c.cfg.Now()
	t.mu.Lock()
	again := t.failed != nil && t.failed.Error() == err.Error() && now.Sub(t.logged) < time.Minute
	t.failed, t.at = err, now
	if !again {
		t.logged = now
	}
	t.mu.Unlock()
	if !again {
		c.cfg.Log.ErrorContext(ctx, what, "err", err)
	}
}
