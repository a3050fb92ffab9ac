package worker

import (
	"context"
	"time"
)

// idleRecheck is how often the agent looks whether an obstacle to its idle exit is gone.
const idleRecheck = 5 * time.Second

// watchIdle ends the agent when it has held no attempt for as long as Config.IdleExit says: a rented machine can then be given
// back. An attempt is held until the coordinator has acknowledged its result, so a sleeping coordinator delays the exit.
func (a *Agent) watchIdle() {
	if a.cfg.IdleExit <= 0 {
		return
	}
	for logged := false; ; {
		left := a.timeUntilIdleExit()
		if left <= 0 && a.exitCouldLoseCheckpoint() {
			if !logged {
				a.log.Warn("the worker is idle, but does not exit while it has the only copy of a checkpoint")
			}
			left = min(a.cfg.IdleExit, idleRecheck)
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
		return min(a.cfg.IdleExit, idleRecheck) // little may be left after a failed retry
	}
	return a.cfg.IdleExit - a.idleTime - time.Since(a.lastAttemptChange)
}

// addAttempt holds an attempt, which stops the idle clock. The caller holds mu.
func (a *Agent) addAttempt(at *attempt) {
	if len(a.attempts) == 0 {
		a.idleTime += time.Since(a.lastAttemptChange)
	}
	a.attempts[at.start.Ref] = at
}

// removeAttempt drops an attempt, and resets the idle clock. After a futile retry during an outage the clock only continues, because the
// retries would otherwise keep a rented machine for hours.
func (a *Agent) removeAttempt(at *attempt) {
	_, out := at.phaseAndOutcome()
	hasFinished := out != nil && out.Class.FinishesTrial()
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.attempts, at.start.Ref)
	a.lastAttemptChange = time.Now()
	if hasFinished || !at.start.DuringOutage {
		a.idleTime = 0
	}
}

// exitCouldLoseCheckpoint reports whether exiting could lose a checkpoint. Any machine may be erased after its worker has exited, except that a
// launcher's job keeps a home outside its temporary disk.
func (a *Agent) exitCouldLoseCheckpoint() bool {
	if a.cfg.InJob && !a.cfg.Temporary {
		return false
	}
	return a.uploads.HoldsOnlyCopy(context.Background())
}
