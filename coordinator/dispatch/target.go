package dispatch

import (
	"fmt"
	"time"

	"swath/sweeps"
)

// OnTarget reports that a running attempt has reached [Policy.Target], or has since diverged. While an attempt is on target, its sweep
// starts no trials, but stays open, because the trial may still end without a result. This is not stored: after a restart, the
// attempt's next values repeat the event.
type OnTarget struct {
	Ref     sweeps.AttemptRef
	Reached bool
}

func (OnTarget) event() {}

func (s *State) onAttemptOnTarget(e OnTarget) {
	sw := s.sweeps[e.Ref.Sweep]
	if sw == nil {
		return
	}
	switch t := sw.running[e.Ref.Index]; {
	case t == nil || t.Attempt != e.Ref.Attempt: // the attempt has ended
	case e.Reached && sw.mayBeClosedBy(t):
		if sw.onTarget == nil {
			sw.onTarget = map[int64]bool{}
		}
		sw.onTarget[t.Index] = true
	default:
		delete(sw.onTarget, t.Index)
	}
}

// mayBeClosedBy reports whether a trial's own result decides the target. That of an added seed is only part of a mean.
func (sw *sweep) mayBeClosedBy(t *sweeps.Trial) bool {
	return sw.policy.Target != nil && sw.MayReachTarget() && t.Origin.Kind != sweeps.OriginRepeated
}

// closeIfOnTarget closes the sweep if an ended trial has a result that reaches [Policy.Target].
func (s *State) closeIfOnTarget(now time.Time, sw *sweep, t *sweeps.Trial) {
	if !sw.mayBeClosedBy(t) {
		return
	}
	p := &sw.policy
	result := t.Result(sweeps.Objective{Name: p.Objective, Goal: p.Goal})
	if !p.Goal.Better(*p.Target, result) {
		s.closeSweep(now, sw, fmt.Sprintf("trial %d reached %s %g, the target is %g", t.Index, p.Objective, result, *p.Target))
	}
}

func (s *State) onTargetReached(now time.Time, e TargetReached) {
	sw := s.sweeps[e.Sweep]
	if sw == nil || !sw.MayReachTarget() {
		return
	}
	s.closeSweep(now, sw, e.Reason)
	s.endIfDone(now, sw)
}

// closeSweep stops starting trials because the sweep needs no more. Pending trials are cancelled. Trials that were assigned but
// have not started are recalled and then cancelled.
func (s *State) closeSweep(now time.Time, sw *sweep, why string) {
	sw.closeCursor()
	sw.TargetReached, sw.Reason = true, why
	sw.ClosedBySoftLimit = false
	s.markDirty(sw)
	for _, t := range sw.waiting.all() {
		s.cancelPendingTrial(now, sw, t)
	}
	sw.waiting = pendingTrials{}
	s.recallUnstartedTrials(sw)
}

// recallUnstartedTrials recalls the trials that are on workers and have not started, whether they have a slot or are queued.
func (s *State) recallUnstartedTrials(sw *sweep) {
	for _, i := range sortedIndices(sw.running) {
		if t := sw.running[i]; t.Started.IsZero() && !s.workers[t.Worker].isQueued(t) {
			s.send(Recall{t.Worker, latestAttemptRef(t)})
		}
	}
	s.recallSweep(sw)
}

// reopen lets the sweep start more trials after an edit of its file, or says why it needs none.
func (s *State) reopen(now time.Time, sw *sweep, closeReason string) {
	if sw.ClosedBySoftLimit && closeReason == "" {
		return // only more time reopens it
	}
	if sw.Closed && sw.State == sweeps.SweepRunning {
		sw.Reason = "" // the reason was that it had found enough
	}
	sw.Closed, sw.TargetReached = false, false
	sw.Cancellation = nil
	if closeReason != "" {
		s.closeSweep(now, sw, closeReason)
	}
}
