package dispatch

import (
	"time"

	"swath/sweeps"
)

// In a chained sweep trials continue from each other. The cursor assigns only the first trial of
// each chain. Every other trial gets its record when the trial before it ends: in the same commit,
// as pending, with the last checkpoint of the trial before it. So trials that wait for another one
// need no memory, whatever the size of the grid, and the checkpoint has an owner at every moment.

// hasChainPredecessor reports whether the trial at an index continues from another one.
func (sw *sweep) hasChainPredecessor(i int64) bool {
	if !sw.policy.Chained {
		return false
	}
	_, is := sw.plan.ChainPrev(i)
	return is
}

// continueChain creates the trial that continues from t, which has ended. If t failed, or a user stopped it while it
// waited, the new trial resumes from the last checkpoint that there is, or starts from scratch.
func (s *State) continueChain(now time.Time, sw *sweep, t *sweeps.Trial) {
	for sw.policy.Chained && !t.Continued && t.State.Terminal() {
		i, hasNext := sw.plan.ChainNext(t.Index)
		if !hasNext || sw.Closed || sw.reachedRunCap() {
			return
		}
		t.Continued = true
		s.dirtyTrials[t.TrialKey] = t
		p, err := sw.plan.At(i)
		if err != nil {
			t = s.failUnstarted(now, sw, i, p, err)
			continue
		}
		next := &sweeps.Trial{TrialKey: sweeps.TrialKey{Sweep: sw.ID, Index: i}, ID: p.ID, Params: p.Params}
		if at := t.ResumePoint(); at >= 0 {
			from := t.Checkpoints[at]
			from.Attempt = 0 // marks it as inherited
			next.Checkpoints = []sweeps.Checkpoint{from}
		}
		sw.countDispatched()
		s.setTrialState(sw, next, sweeps.TrialPending)
		sw.waiting.push(next)
		return
	}
}

// failUnstarted records a trial that cannot be computed: it fails without an attempt.
func (s *State) failUnstarted(now time.Time, sw *sweep, i int64, p sweeps.PlannedTrial, err error) *sweeps.Trial {
	t := &sweeps.Trial{
		TrialKey: sweeps.TrialKey{Sweep: sw.ID, Index: i},
		ID:       p.ID, Params: p.Params, Ended: now,
		Outcome: sweeps.Outcome{Class: sweeps.ClassSpec, ExitCode: -1, Message: err.Error()},
	}
	sw.countDispatched()
	s.setTrialState(sw, t, sweeps.TrialFailed)
	return t
}

// countDispatched counts a trial that gets its record without the cursor. The run cap may then exclude the
// trial at the cursor.
func (sw *sweep) countDispatched() {
	sw.DispatchedTrials++
	if sw.reachedRunCap() {
		sw.head = nil
	}
}

// reachedRunCap reports whether the sweep has assigned all the trials that it may.
func (sw *sweep) reachedRunCap() bool {
	return sw.policy.RunCap > 0 && sw.DispatchedTrials >= sw.policy.RunCap
}

// hasActiveTrial reports whether the trial is in memory, running or waiting.
func (sw *sweep) hasActiveTrial(i int64) bool {
	return sw.running[i] != nil || sw.waiting.find(i) != nil
}
