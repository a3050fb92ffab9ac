package dispatch

import (
	"time"

	"swath/sweeps"
)

// A sweep with Policy.Settles does not end with its last trial. The dispatcher asks for another round of trials (NextRound), and ends
// the sweep when the answer (Round) has none. The question is only in memory: after a crash it is asked again.

// NextRound asks for the trials that a sweep needs to settle its best configuration, from an index on. Round answers.
type NextRound struct {
	Sweep    sweeps.SweepID
	Index    int64
	Question int64
}

// To implements Effect.
func (NextRound) To() sweeps.WorkerID { return "" }

// Round answers a NextRound.
type Round struct {
	Sweep    sweeps.SweepID
	Question int64
	Trials   []*sweeps.Trial // ownership passes to the dispatcher
	// Reason says why the sweep ends although it is not settled; empty for most.
	Reason string
}

func (Round) event() {}

// awaitsSettleRound reports whether a sweep without work must wait for its next round, and asks for it.
func (s *State) awaitsSettleRound(sw *sweep) bool {
	if !sw.policy.Settles || sw.State == sweeps.SweepCancelling || sw.ClosedBySoftLimit {
		return false
	}
	if sw.roundQuestion == 0 && !sw.policy.Dormant {
		s.lastQuestion++
		sw.roundQuestion = s.lastQuestion
		s.send(NextRound{Sweep: sw.ID, Index: sw.Next, Question: sw.roundQuestion})
	}
	return true
}

func (s *State) onRound(now time.Time, e Round) {
	sw := s.sweeps[e.Sweep]
	switch {
	case sw == nil: // the sweep has ended
	case sw.roundQuestion != e.Question: // the sweep or its results have changed since the question
		s.endIfDone(now, sw)
	case len(e.Trials) > 0 && sw.isPastSoftLimit:
		if !sw.TargetReached { // otherwise a higher limit would continue the search too
			s.closeAtSoftLimit(sw)
		}
		s.endSweep(now, sw)
	case len(e.Trials) > 0:
		sw.roundQuestion = 0
		sw.addExtraTrials(s, e.Trials)
	default:
		if e.Reason != "" {
			sw.Reason = e.Reason
		}
		s.endSweep(now, sw)
	}
}
