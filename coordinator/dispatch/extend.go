package dispatch

import "swath/sweeps"

// addExtraTrials adds trials that the plan does not have. Each begins with the checkpoint in its record. Their indices are taken from
// the cursor, so a trial that was planned for the cursor is planned again.
func (sw *sweep) addExtraTrials(s *State, further []*sweeps.Trial) {
	sw.resetLookahead()
	sw.TargetReached = false // the user wants these trials all the same
	for _, t := range further {
		t.TrialKey = sweeps.TrialKey{Sweep: sw.ID, Index: sw.Next}
		sw.Next++
		sw.countDispatched()
		s.setTrialState(sw, t, sweeps.TrialPending)
		sw.waiting.push(t)
	}
}
