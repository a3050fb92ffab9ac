package coordinator

import (
	"context"
	"sync"
	"time"

	"swath/coordinator/dispatch"
	"swath/internal/fileio"
)

// diskCheckInterval is the minimum time between two checks of the free disk space.
const diskCheckInterval = time.Second

// haltOrResumeForDiskSpace halts the dispatcher when free disk space falls below the reserve, and resumes it when space is available again.
func (c *Coordinator) haltOrResumeForDiskSpace(state *dispatch.State, now time.Time) {
	if c.cfg.DiskFullReason == nil {
		return
	}
	if now.Sub(c.diskCheckedAt) >= diskCheckInterval || now.Before(c.diskCheckedAt) {
		c.diskCheckedAt, c.diskFullReason = now, c.cfg.DiskFullReason()
	}
	oldReason := state.HaltReason()
	if c.diskFullReason == oldReason {
		return
	}
	switch {
	case oldReason == "":
		c.Files.RequestSpace()
		c.cfg.Log.Warn("the disk is almost full; running trials continue, but no sweeps are accepted and no trials start until space is freed", "why", c.diskFullReason)
	case c.diskFullReason == "":
		c.cfg.Log.Warn("the disk has free space again; accepting sweeps and starting trials")
	}
	_ = state.Step(now, dispatch.Halt{Reason: c.diskFullReason}) // no caller waits for an answer
}

// diskHealth records the disk problems that keep the coordinator from working.
type diskHealth struct {
	mu         sync.Mutex
	haltReason string // why the dispatcher is halted; empty if it is not
	idle       bool   // no worker holds a trial
	lastError  error  // the last failure to write
	failedAt   time.Time
	loggedAt   time.Time // when a failure was last logged
}

// writeFailureWindow is how long after a failed write the disk counts as not writable. Writes that wait are retried more often than
// this.
const writeFailureWindow = 10 * time.Second

// HealthProblem describes why the coordinator cannot make progress: its disk is below the reserve or cannot be written. It
// returns an empty string if the coordinator is healthy. stuck means that running trials make no progress either, because there
// are none or their reports cannot be recorded.
func (c *Coordinator) HealthProblem() (what string, stuck bool) {
	return c.health.problem(c.cfg.Now())
}

func (h *diskHealth) problem(now time.Time) (what string, stuck bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.lastError != nil && now.Sub(h.failedAt) < writeFailureWindow:
		return h.lastError.Error(), true
	case h.haltReason != "":
		return h.haltReason, h.idle
	}
	return "", false
}

// DiskSpace returns the free space of the home's disk and the disk's size, in bytes; 0 and 0 if unknown.
func (c *Coordinator) DiskSpace() (free, total int64) {
	if c.cfg.Blobs == nil {
		return 0, 0
	}
	return c.cfg.Blobs.DiskSpace()
}

func (h *diskHealth) update(halted string, idle bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.haltReason, h.idle = halted, idle
}

// reportWriteFailure records that a write failed, and logs it. The same error is logged at most once a minute, because failed
// writes are retried every few seconds.
func (c *Coordinator) reportWriteFailure(ctx context.Context, what string, err error) {
	if fileio.IsOutOfSpace(err) {
		c.Files.RequestSpace()
	}
	if c.health.recordFailure(err, c.cfg.Now()) {
		c.cfg.Log.ErrorContext(ctx, what, "err", err)
		c.watchers.NotifyAll() // no commit will wake them
	}
}

// recordFailure records a failed write, and reports whether to log it.
func (h *diskHealth) recordFailure(err error, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	isRepeated := h.lastError != nil && h.lastError.Error() == err.Error() && now.Sub(h.loggedAt) < time.Minute
	h.lastError, h.failedAt = err, now
	if !isRepeated {
		h.loggedAt = now
	}
	return !isRepeated
}
