package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// StopTrials ends single trials of a sweep for a user. A trial that trains is finished with the metrics
// that it has reported. A trial that waits for an attempt is cancelled. Other
// trials stay as they are.
type StopTrials struct {
	Sweep   sweeps.SweepID
	Indices []int64
}

func (StopTrials) event() {}

// stoppedByUser is the message of an attempt that a user stopped.
const stoppedByUser = "stopped by a user"

func (s *State) onStopTrials(now time.Time, e StopTrials) error {
	sw, err := s.findActiveSweep(e.Sweep)
	if sw == nil {
		return err
	}
	for _, i := range e.Indices {
		if t := sw.running[i]; t != nil && !sw.isStopRequested(t) {
			sw.StoppingTrials = append(slices.Clone(sw.StoppingTrials), i)
			s.markDirty(sw)
			s.sendUserStop(t)
		}
		if t := sw.waiting.find(i); t != nil {
			s.cancelPendingTrial(now, sw, t)
			recordUserStop(t)
			sw.forgetCrash(i) // the user wants no retry
			s.continueChain(now, sw, t)
			s.invalidateProposal(sw) // the search may have waited for the trial
		}
	}
	s.endIfDone(now, sw)
	return nil
}

// recordUserStop keeps a resume of the sweep from running a trial that a user's stop has cancelled.
func recordUserStop(t *sweeps.Trial) {
	if t.State != sweeps.TrialCancelled || t.IsDiscarded() { // a resume leaves these alone anyway
		return
	}
	if t.Outcome.Class == "" { // it has had no attempt, and the API has no outcome without a class
		t.Outcome = sweeps.Outcome{Class: sweeps.ClassCancelled, ExitCode: -1}
	}
	t.Outcome.Cause = sweeps.CauseUserStop
}

// isStopRequested reports whether a user asked to stop a running trial. The request is in the sweep's record, because the
// worker may be away, or the coordinator may end before it has told the worker.
func (sw *sweep) isStopRequested(t *sweeps.Trial) bool {
	return slices.Contains(sw.StoppingTrials, t.Index)
}

// sendUserStop tells the worker to end a trial that a user stopped. Without any training there is no result to keep.
func (s *State) sendUserStop(t *sweeps.Trial) {
	class := sweeps.ClassStopped
	if t.Started.IsZero() {
		class = sweeps.ClassCancelled
	}
	s.send(Stop{Worker: t.Worker, Ref: latestAttemptRef(t), Class: class, Message: stoppedByUser})
}

// takeStopRequest removes a trial that has ended from the trials to stop, and reports whether it was one of them.
func (sw *sweep) takeStopRequest(t *sweeps.Trial) bool {
	is := sw.isStopRequested(t)
	if is {
		sw.StoppingTrials = slices.DeleteFunc(slices.Clone(sw.StoppingTrials), func(i int64) bool { return i == t.Index })
	}
	return is
}
