package dispatch

import "swath/sweeps"

func (s *sim) shares() bool { return s.state.isFairShareActive() }

// competes reports whether several users still competed after the last Assign had filled the free slots.
func (s *sim) competes() bool { return s.state.usersCompete && s.state.hasCompetingUsers() }

// slotsOf is how many slots a user has, if each sweep occupies so many.
func (s *sim) slotsOf(by string, slots map[sweeps.SweepID]int) int {
	return s.slotsWith(by, slots, func(*sweep) bool { return true })
}

// slotsWith is how many slots the trials of some of a user's sweeps have.
func (s *sim) slotsWith(by string, slots map[sweeps.SweepID]int, counts func(*sweep) bool) (n int) {
	for id, sw := range s.state.sweeps {
		if sw.By == by && counts(sw) {
			n += slots[id]
		}
	}
	return n
}

// isBefore reports whether sweep a has to be served before sweep b, if so many trials of each sweep run. shares says that users
// share the slots, whatever the priorities.
func (s *sim) isBefore(a, b *sweep, running, slots map[sweeps.SweepID]int, shares bool) bool {
	has := func(of *sweep) int { // for a trial that may take a GPU, only such trials count
		return s.slotsWith(of.By, slots, func(sw *sweep) bool {
			return !s.state.usersCompete || of.policy.Resources.NoGPU || !sw.policy.Resources.NoGPU
		})
	}
	switch mine, others := has(a), has(b); {
	case a.By != b.By && shares:
		return mine < others
	case a.policy.Priority != b.policy.Priority:
		return a.policy.Priority > b.policy.Priority
	case mine != others:
		return mine < others
	}
	return running[a.ID] < running[b.ID]
}

// checkStarved checks that nobody waits behind the trials that somebody else has queued: the next slot that becomes free
// on any worker could be theirs.
func (s *sim) checkStarved() {
	lately := s.now.Add(-2 * s.cfg.tickInterval()) // the next Tick notices that trials take longer
	for _, a := range s.state.sweepOrder {
		if !s.couldGive(a) || len(a.request.suitableWorkers.list) == 0 {
			continue
		}
		for _, w := range s.state.sortedWorkers {
			t := w.throughput
			t.advanceSpan(lately, s.cfg.Backlog)
			if len(w.preparingTrials) > 0 && w.startableQueueLength() <= w.lentSlots() {
				continue // what it queues begins in the slots of trials that wait for their data
			}
			for _, q := range w.queue {
				b := s.state.sweeps[q.trial.Sweep]
				if a.shortTrialsUntil.After(lately) && b.shortTrialsUntil.After(lately) && a.policy.Priority == b.policy.Priority {
					continue // it begins in a moment
				}
				if b.By != a.By && a.By != "" && b.By != "" && len(b.request.suitableWorkers.list) > 0 && s.couldGive(b) && q.isRecallable() && len(w.queue) > max(t.currentCount, t.previousCount) {
					s.failf("sweep %s of %q waits behind %v of %q, which is queued on %s", a.ID, a.By, latestAttemptRef(q.trial), b.By, w.ID)
				}
			}
		}
	}
}
