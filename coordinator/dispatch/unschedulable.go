package dispatch

import (
	"fmt"
	"time"

	"swath/sweeps"
)

// onHalt stops or resumes assigning trials, on all workers. Running trials continue, and their reports are
// recorded: the disk's reserve is for them.
func (s *State) onHalt(now time.Time, e Halt) {
	s.haltReason = e.Reason
	if e.Reason != "" {
		return
	}
	for _, sw := range s.sweepsInOrder() {
		s.endIfDone(now, sw)
	}
}

// HaltReason says why no trials are assigned; empty if they are.
func (s *State) HaltReason() string { return s.haltReason }

// IsIdle reports whether no worker holds a trial.
func (s *State) IsIdle() bool {
	for _, w := range s.workers {
		if len(w.running) > 0 {
			return false
		}
	}
	return true
}

func (s *State) onUnschedulable(e Unschedulable) {
	if w := s.workerOfSession(e.Worker, e.Session); w != nil {
		s.setUnschedulable(w, e.Reason)
	}
}

// setUnschedulable gives a worker no more trials, for a reason of its own, and asks for the trials
// back that it has not started. An empty reason says that it takes trials again.
func (s *State) setUnschedulable(w *worker, reason string) {
	w.unschedulableReason = reason
	s.index.update(w)
	if reason == "" {
		return
	}
	for _, key := range sortedKeys(w.running) {
		if t := w.running[key]; t.Started.IsZero() && !w.isQueued(t) {
			s.send(Recall{w.ID, latestAttemptRef(t)}) // it has a slot, but may wait for room before it starts
		}
	}
	s.recallQueued(w, anyTrial)
}

// checkNotHalted returns the error for a new sweep while nothing may start; nil if the
// coordinator is not halted.
func (s *State) checkNotHalted(name string) error {
	if s.haltReason == "" {
		return nil
	}
	return fmt.Errorf("%w: sweep %q is refused: %s; hint: free some space on that disk, or lower the reserve with --disk-reserve", sweeps.ErrStorage, name, s.haltReason)
}
