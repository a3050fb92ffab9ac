package dispatch

import (
	"errors"
	"time"

	"swath/sweeps"
)

// A sweep that searches has no list of trials: each next trial is proposed from the results so far.
// The dispatcher asks for a proposal (Propose), and assigns no new trial of the sweep until the
// answer (TrialProposed) is there. Proposals are only in memory: after a crash they are made again.

// proposal is the question of a sweep, and then its answer.
type proposal struct {
	question int64 // its number; 0 if nothing was asked
	answer   *candidate
	// exhausted says that a search that promotes has nothing to run, unless another trial ends.
	exhausted bool
}

// takeOrRequestProposal returns the trial that was proposed for the cursor; false if there is none yet.
func (s *State) takeOrRequestProposal(sw *sweep) (candidate, bool) {
	if a := sw.proposal.answer; a != nil {
		sw.proposal = proposal{}
		return *a, true
	}
	if sw.proposal.question == 0 && (sw.proposesAhead(2) || !s.waitsForResults(sw)) {
		s.lastQuestion++
		sw.proposal.question = s.lastQuestion
		s.send(Propose{Sweep: sw.ID, Index: sw.Next, Question: s.lastQuestion})
	}
	return candidate{}, false
}

// waitsForResults reports whether the next proposal had better wait for the result of a running trial:
// no slot is free, and no other sweep would take the slot that falls free next.
func (s *State) waitsForResults(sw *sweep) bool {
	if sw.policy.ResourcesOf != nil && sw.LargestRequest.IsZero() && len(sw.running) == 0 {
		return false // a launcher needs a request to size the first worker
	}
	hasFreeWorker := s.smallestRequest(sw).freeWorkers.firstMatch(func(w *worker) bool { return s.mayAssignTo(w, sw) }) != nil
	return len(s.sweepOrder) == 1 && !hasFreeWorker && s.findGPUToJoin(s.now, sw) == nil
}

// briefTrial is the longest trial for which a proposal's delay matters more than one additional result.
const briefTrial = 2 * time.Second

// proposesAhead reports whether the next proposal is computed while trials run, and is used even though one of them has ended since.
// A search with one slot never does that, so its trials do not depend on timing. running is how many trials must be running.
func (sw *sweep) proposesAhead(minRunning int) bool {
	return sw.policy.ProposesAhead && len(sw.running) >= minRunning && sw.longestTrial > 0 && sw.longestTrial <= briefTrial
}

// invalidateProposal drops a proposal that does not consider the trial that has just ended. If requests depend on the parameters, a proposal
// that waits for room becomes a pending trial instead. Otherwise large configurations would be redrawn until a small one fits.
func (s *State) invalidateProposal(sw *sweep) {
	sw.roundQuestion = 0
	if sw.policy.Searches {
		if sw.head != nil && sw.policy.ResourcesOf != nil {
			s.makeHeadPending(sw)
		}
		sw.proposal, sw.head = proposal{}, nil
		s.nothingToAssign = false
	}
}

// allowExtraPromotions lets a search that promotes go beyond its planned number of trials. A trial that ran again may now be among the
// best of a rung whose promotions are used up.
func (sw *sweep) allowExtraPromotions(t *sweeps.Trial) {
	if sw.policy.Promotes && t.State == sweeps.TrialFinished && (t.Attempt > 1 || t.Index >= sw.plan.Size()) {
		sw.mayExceedPlan = true
	}
}

// exhaustedReason says why a search has ended before its budget was used.
const exhaustedReason = "the search space is exhausted: every configuration has been tried"

func (s *State) onProposed(now time.Time, e TrialProposed) {
	sw := s.sweeps[e.Sweep]
	if sw == nil || sw.proposal.question != e.Question || e.Index != sw.Next {
		return // the sweep has ended, or another question was asked since, perhaps after the state was loaded again
	}
	busy := len(sw.running)+sw.waiting.len() > 0
	if errors.Is(e.Err, sweeps.ErrNotYet) && busy {
		return // asked again after the next end of a trial
	}
	var stalled *sweeps.StalledError
	switch {
	case errors.Is(e.Err, sweeps.ErrNotYet) && sw.policy.AwaitsObjective:
		s.pauseUntilObjectiveIsChosen(now, sw)
		return
	case errors.As(e.Err, &stalled):
		s.closeSweep(now, sw, stalled.Reason)
	case errors.Is(e.Err, sweeps.ErrExcluded) && sw.policy.Promotes: // not closed, because the result of a rerun may deserve a promotion
		sw.proposal = proposal{exhausted: true}
	case errors.Is(e.Err, sweeps.ErrNotYet), errors.Is(e.Err, sweeps.ErrExcluded): // no point is left: the sweep ends with what runs
		sw.closeCursor()
		if sw.State == sweeps.SweepRunning {
			sw.Reason = exhaustedReason
		}
		s.markDirty(sw)
	default:
		sw.proposal.answer = &candidate{trial: e.Trial, err: e.Err}
	}
	s.advanceCursor(now, sw)
	s.endIfDone(now, sw)
}
