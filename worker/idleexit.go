package worker

import (
	"context"
	"time"
)

// watchIdle ends the agent when it has held no attempt for as long as Config.IdleExit says: a rented machine can then be given
// back. An attempt is held until the coordinator has acknowledged its result, so a sleeping coordinator delays the exit.
func (a *Agent) watchIdle() {
	if a.cfg.IdleExit <= 0 {
		return
	}
	const recheck = 5 * time.Second
	for logged := false; ; {
		left := a.timeUntilIdleExit()
		if left <= 0 && a.exitCouldLoseCheckpoint() {
			if !logged {
				a.log.Warn("the worker is idle, but does not exit while it has the only copy of a checkpoint")
			}
			left = min(a.cfg.IdleExit, recheck)
			logged = true
		} else {
			left = a.timeUntilIdleExit() // an attempt may have arrived meanwhile
		}
		if left <= 0 {
			a.log.Info("idle timeout reached; the worker is exiting", "idle", a.cfg.IdleExit)
			close(a.idleTimedOut)
			return
		}
		select {
		case <-a.shutdownBegun:
			return
		case <-time.After(left):
		}
	}
}

// timeUntilIdleExit returns the time until the idle timeout, if no attempt arrives.
func (a *Agent) timeUntilIdleExit() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.attempts) > 0 {
		return a.cfg.IdleExit
	}
	return a.cfg.IdleExit - time.Since(a.lastAttemptChange)
}

// exitCouldLoseCheckpoint reports whether exiting could lose a checkpoint. Any machine may be erased after its worker has exited, except that a
// launcher's job keeps a home outside its temporary disk.
func (a *Agent) exitCouldLoseCheckpoint() bool {
	if a.cfg.InJob && !a.cfg.Temporary {
		return false
	}
	return a.uploads.HoldsOnlyCopy(context.Background())
}
