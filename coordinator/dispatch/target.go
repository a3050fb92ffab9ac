package dispatch

import (
	"time"

	"swath/sweeps"
)

func (s *State) onTargetReached(now time.Time, e TargetReached) {
	sw := s.sweeps[e.Sweep]
	if sw == nil || sw.Closed {
		return
	}
	s.closeSweep(now, sw, e.Why)
	s.endIfDone(now, sw)
}

// closeSweep stops starting trials because the sweep needs no more. Pending trials are cancelled. Trials that were assigned but
// have not started are recalled and then cancelled.
func (s *State) closeSweep(now time.Time, sw *sweep, why string) {
	sw.close()
	sw.Enough, sw.Reason = true, why
	s.markDirty(sw)
	for _, t := range sw.waiting.all() {
		s.move(sw, t, sweeps.TrialCancelled)
		t.Ended = now
	}
	sw.waiting = waiting{}
	for _, i := range sortedIndices(sw.running) {
		if t := sw.running[i]; t.Started.IsZero() && !s.workers[t.Worker].isQueued(t) {
			s.send(Recall{t.Worker, refOf(t)})
		}
	}
	s.recallSweep(sw)
}

// reopen lets the sweep start more trials after an edit of its file, or says why it needs none.
func (s *State) reopen(now time.Time, sw *sweep, enough string) {
	if sw.Closed && sw.State == sweeps.SweepRunning {
		sw.Reason = "" // the reason was that it had found enough
	}
	if sw.Closed, sw.Enough = false, false; enough != "" {
		s.closeSweep(now, sw, enough)
	}
}
