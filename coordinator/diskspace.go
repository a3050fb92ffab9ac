package coordinator

import (
	"context"
	"sync"
	"time"

	"swath/coordinator/dispatch"
)

// diskCheckInterval is the minimum time between two checks of the free disk space.
const diskCheckInterval = time.Second

// checkDisk halts the dispatcher when free disk space falls below the reserve, and resumes it when space is available again.
func (c *Coordinator) checkDisk(state *dispatch.State, now time.Time) {
	if c.cfg.DiskFull == nil {
		return
	}
	if now.Sub(c.diskChecked) >= diskCheckInterval || now.Before(c.diskChecked) {
		c.diskChecked, c.full = now, c.cfg.DiskFull()
	}
	was := state.Halted()
	if c.full == was {
		return
	}
	switch {
	case was == "":
		c.cfg.Log.Warn("the disk is almost full; running trials continue, but no sweeps are accepted and no trials start until space is freed", "why", c.full)
	case c.full == "":
		c.cfg.Log.Warn("the disk has free space again; accepting sweeps and starting trials")
	}
	_ = state.Step(now, dispatch.Halt{Reason: c.full}) // no caller waits for an answer
}

// health records the disk problems that keep the coordinator from working.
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

// HealthProblem describes why the coordinator cannot make progress: its disk is below the reserve or cannot be written. It
// returns an empty string if the coordinator is healthy. stuck means that running trials make no progress either, because there
// are none or their reports cannot be recorded.
func (c *Coordinator) HealthProblem() (what string, stuck bool) {
	return c.health.problem(c.cfg.Now())
}

func (h *health) problem(now time.Time) (what string, stuck bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.failed != nil && now.Sub(h.at) < recent:
		return h.failed.Error(), true
	case h.halted != "":
		return h.halted, h.idle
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

func (h *health) update(halted string, idle bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.halted, h.idle = halted, idle
}

// cannotWrite records that a write failed, and logs it. The same error is logged at most once a minute, because failed
// writes are retried every few seconds.
func (c *Coordinator) cannotWrite(ctx context.Context, what string, err error) {
	if c.health.noteFailure(err, c.cfg.Now()) {
		c.cfg.Log.ErrorContext(ctx, what, "err", err)
		c.watch.TouchAll() // no commit will wake them
	}
}

// noteFailure records a failed write, and reports whether to log it.
func (h *health) noteFailure(err error, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	isRepeated := h.failed != nil && h.failed.Error() == err.Error() && now.Sub(h.logged) < time.Minute
	h.failed, h.at = err, now
	if !isRepeated {
		h.logged = now
	}
	return !isRepeated
}
