package dispatch

import "swath/sweeps"

// A cancelled sweep runs while a user reruns or adds some trials. Unless it is resumed meanwhile, it is then cancelled as before.

// rememberCancellation is for a sweep that had ended, and is about to run again.
func (sw *sweep) rememberCancellation() {
	if sw.State == sweeps.SweepCancelled {
		sw.Cancellation = &sweeps.Cancellation{Reason: sw.Reason, RunTime: sw.RunTime}
	}
}

// staysCancelled reports whether a sweep still lacks trials because it was cancelled.
func (sw *sweep) staysCancelled() bool {
	if sw.Cancellation == nil {
		return false
	}
	hasBrokenChains := sw.policy.Chained && sw.DispatchedTrials+sw.ExcludedTrials < sw.Next
	hasUnstarted := (sw.Next < sw.plan.Size() || sw.mayExceedPlan || hasBrokenChains) && !sw.reachedRunCap()
	return hasUnstarted || sw.Counts.Cancelled > 0
}

// restoreCancellation also restores the run time, so that a higher time limit still continues a sweep that had reached its limit.
func (s *State) restoreCancellation(sw *sweep) {
	s.setSweepState(sw, sweeps.SweepCancelled, sw.Cancellation.Reason)
	sw.EarlierRunTime += sw.RunTime - sw.Cancellation.RunTime
	sw.RunTime = sw.Cancellation.RunTime
}
