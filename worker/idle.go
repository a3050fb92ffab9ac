package worker

import "time"

// watchIdle ends the agent when it has held no attempt for as long as Config.IdleExit says: a
// rented machine can then be given back.
func (a *Agent) watchIdle() {
	if a.cfg.IdleExit <= 0 {
		return
	}
	for {
		a.mu.Lock()
		left := a.cfg.IdleExit - time.Since(a.lastHeld)
		if len(a.attempts) > 0 || a.cfg.Temporary && a.uploads.AwaitsUpload() { // the only copy would go with the job
			left = a.cfg.IdleExit
		}
		a.mu.Unlock()
		if left <= 0 {
			a.log.Info("idle timeout reached; the worker is exiting", "idle", a.cfg.IdleExit)
			close(a.idle)
			return
		}
		select {
		case <-a.leaving:
			return
		case <-time.After(left):
		}
	}
}
