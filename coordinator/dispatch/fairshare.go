package dispatch

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"swath/sweeps"
)

// While several users have trials to assign, the next free slot goes to the user who has the fewest. A worker
// starts the trials that it queues without asking, so it queues none meanwhile, unless all trials are very short.
// Priorities order the sweeps of one user only, unless [Config.SharedPriorities] is set.
//
// Small trials of others would take every piece of a worker that becomes free, and a large trial would wait forever. So a worker is
// reserved for a large trial against everybody who has more. If nobody has so much more, it is reserved against all as soon as the
// large trial is overdue.

// Trials that take no GPU (gpus: 0) keep none from anybody. So they do not count for the next trial that may take one.

// userShares maps each user, by the name in the sweeps' By field, to the slots they occupy. Sweeps without a name count
// as one user's.
type userShares map[string]userShare

// userShare is what the trials of a user have: slots, and the slots of trials that may take a GPU.
type userShare struct{ slots, gpus int }

func (s *State) countUserShares() userShares {
	p := userShares{}
	for _, sw := range s.sweepOrder {
		p.add(sw, sw.heldSlots())
	}
	return p
}

// heldSlots is how many slots the sweep's trials count for. A GPU that they share counts once.
func (sw *sweep) heldSlots() int { return sw.occupiedSlots - sw.joinedTrials }

// add counts further slots of a sweep.
func (p userShares) add(sw *sweep, slots int) {
	h := p[sw.By]
	h.slots += slots
	if !sw.policy.Resources.NoGPU {
		h.gpus += slots
	}
	p[sw.By] = h
}

// slotsHeldByOwner returns how much the sweep's user has of what the sweep's next trial takes. That matters only while users compete.
func (s *State) slotsHeldByOwner(sw *sweep) int {
	if s.usersCompete && !sw.policy.Resources.NoGPU {
		return s.userShares[sw.By].gpus
	}
	return s.userShares[sw.By].slots
}

// slotCost is how many slots a request counts for: one for each GPU of each machine, and at least one.
func slotCost(needs sweeps.Resources) int { return max(1, needs.GPUCount()) * max(1, needs.Machines) }

// nextSlotCost is how many slots the sweep's next trial counts for.
func (sw *sweep) nextSlotCost() int { return slotCost(sw.request.needs) }

// isServedBefore reports whether sweep a is served before sweep b, which has the same priority. Of one user's sweeps those come first that need
// what the user has least of.
func (s *State) isServedBefore(a, b *sweep) bool {
	return cmp.Or(
		cmp.Compare(s.slotsHeldByOwner(a), s.slotsHeldByOwner(b)),
		cmp.Compare(len(a.running)-a.joinedTrials, len(b.running)-b.joinedTrials),
		cmp.Compare(a.lastServed, b.lastServed),
	) < 0
}

// hasCompetingUsers reports whether several users have trials that could still be assigned, and it matters whose trial gets the next slot.
// It does not if all trials are very short: then the workers' queues save more time than anybody waits. Sweeps that do not say
// whose they are may belong to the one user who is known, for example if that user also uses the dashboard.
func (s *State) hasCompetingUsers() bool {
	var first *sweep
	firstUser := ""
	several := false
	matters := false
	for _, sw := range s.sweepOrder {
		if !sw.hasUnassignedTrials() || len(sw.request.suitableWorkers.list) == 0 || !s.isDispatching(sw) || s.quotaBlockReason(sw) != "" {
			continue
		}
		if first == nil {
			first = sw
		}
		if firstUser != "" && sw.By != "" && sw.By != firstUser {
			several = true
		}
		firstUser = cmp.Or(firstUser, sw.By)
		matters = matters || !sw.shortTrialsUntil.After(s.now) || sw.policy.Priority != first.policy.Priority
		if several && matters {
			return true
		}
	}
	return false
}

// updateShortTrialsMark records whether the sweep's trials are very short. The mark expires unless further trials finish.
func (s *State) updateShortTrialsMark(now time.Time, sw *sweep, t *sweeps.Trial) {
	if t.State == sweeps.TrialFinished {
		sw.shortTrialsUntil = time.Time{}
		if t.Ended.Sub(t.Started) <= s.cfg.Backlog {
			sw.shortTrialsUntil = now.Add(2 * s.cfg.Backlog)
		}
	}
}

// isFairShareActive reports whether several users compete, and priorities order only the sweeps of each.
func (s *State) isFairShareActive() bool { return s.usersCompete && !s.cfg.SharedPriorities }

// hasUnassignedTrials reports whether the sweep has trials that are on no worker yet, and are not set aside.
func (sw *sweep) hasUnassignedTrials() bool {
	return sw.head != nil || sw.waiting.len() > len(sw.waiting.setAsideQueue) || sw.hasUnvisitedIndices()
}

// priorityGroup is a set of sweeps whose priorities are compared with each other: the sweeps of one user under fair-share
// scheduling, and otherwise all sweeps.
type priorityGroup struct {
	user       string
	slots      int             // occupied by the user; see minSlotsHeld
	lastServed uint64          // as in State.lastServed
	levels     []priorityLevel // not served yet, highest priority first
	candidates []*sweep        // the sweeps of the first level that may still fit on a worker; nil until the level is served
}

// priorityGroups returns the groups of sweeps, each with the levels that have ready or queued trials.
func (s *State) priorityGroups(now time.Time) []*priorityGroup {
	if !s.isFairShareActive() {
		return []*priorityGroup{{levels: s.priorityLevels(now, s.sweepOrder)}}
	}
	var groups []*priorityGroup
	sweepsByUser := map[string][]*sweep{}
	for _, sw := range s.sweepOrder {
		if sweepsByUser[sw.By] == nil {
			groups = append(groups, &priorityGroup{user: sw.By})
		}
		sweepsByUser[sw.By] = append(sweepsByUser[sw.By], sw)
	}
	for _, g := range groups {
		g.levels = s.priorityLevels(now, sweepsByUser[g.user])
		for i := range g.levels {
			g.levels[i].lowest = false // others may come after it
		}
		g.lastServed = s.lastServed[g.user]
	}
	return groups
}

// fillFreeSlots fills the free slots. It serves the user with the fewest slots first, and that user's sweeps in order of priority.
func (s *State) fillFreeSlots(now time.Time, groups []*priorityGroup) {
	for _, g := range groups {
		g.slots = s.minSlotsHeld(g)
	}
	slices.SortStableFunc(groups, compareGroups)
	for len(groups) > 0 && !s.isBatchFull() {
		next := groups[0]
		if len(next.levels) == 0 {
			groups = groups[1:]
			continue
		}
		top := next.levels[0]
		if next.candidates == nil {
			next.candidates = slices.Clone(top.ready)
			s.reserveWholeWorkers(now, top)
			s.reserveRoom(now, top, false)
		}
		if sw, w := s.chooseSweepAndWorker(now, &next.candidates, s.findFreeWorker); sw != nil {
			next.slots = s.slotsHeldByOwner(sw)
			lostTurn := reorderFirstGroup(groups) // until now, its share was only a lower bound
			if !lostTurn {
				s.assignNextTrial(now, sw, w)
				next.slots = s.minSlotsHeld(next)
				next.lastServed = s.assignedTotal
				reorderFirstGroup(groups)
			}
			continue
		}

		// Nothing more of this priority fits.
		s.reserveRoom(now, top, true)
		if !s.usersCompete {
			s.rebalanceQueues(top)
		}
		next.levels, next.candidates = next.levels[1:], nil
		next.slots = s.minSlotsHeld(next)
		reorderFirstGroup(groups)
	}
}

// minSlotsHeld returns a lower bound of the user's share of what the group's next trial needs (see slotsHeldByOwner). The next trial is not known
// until it is placed.
func (s *State) minSlotsHeld(g *priorityGroup) int {
	least := math.MaxInt
	for i, level := range g.levels {
		ready := level.ready
		if i == 0 && g.candidates != nil {
			ready = g.candidates
		}
		for _, sw := range ready {
			least = min(least, s.slotsHeldByOwner(sw))
		}
	}
	return least
}

// reorderFirstGroup moves the first group behind the groups with a smaller share, and reports whether it moved.
func reorderFirstGroup(groups []*priorityGroup) (moved bool) {
	first := groups[0]
	for i := 1; i < len(groups) && compareGroups(groups[i], first) < 0; i++ {
		groups[i-1], groups[i] = groups[i], first
		moved = true
	}
	return moved
}

// compareGroups orders groups by occupied slots, then by which was served least recently.
func compareGroups(a, b *priorityGroup) int {
	return cmp.Or(cmp.Compare(a.slots, b.slots), cmp.Compare(a.lastServed, b.lastServed))
}

// outranks reports whether sweep a may keep a worker from sweep b. Of two users, the one who would have no more than the
// other even with another trial may do so, or whose trial is overdue. The same goes for two sweeps of one priority.
func (s *State) outranks(a, b *sweep) bool {
	if a.By == b.By || !s.isFairShareActive() {
		switch {
		case a.policy.Priority != b.policy.Priority:
			return a.policy.Priority > b.policy.Priority
		case a == b:
			return false
		case s.isFairShareActive() && s.isUserOverdue(a): // what is kept from others is not for the user's small trials
			return true
		}
		return a.heldSlots()+a.nextSlotCost() <= b.heldSlots() || s.isOverdue(a, a.lastServed, len(s.sweepOrder))
	}
	return s.slotsHeldByOwner(a)+a.nextSlotCost() <= s.slotsHeldByOwner(b) || s.isUserOverdue(a)
}

func (s *State) isUserOverdue(sw *sweep) bool {
	return s.isOverdue(sw, s.lastServed[sw.By], len(s.userShares))
}

// isOverdue reports whether a sweep's large trial has waited long enough to go before small ones. That is the case when, since the
// sweep was last served, its competitors have on average started as many trials as the large one needs slots.
func (s *State) isOverdue(sw *sweep, served uint64, others int) bool {
	return s.assignedTotal-served >= uint64(sw.nextSlotCost()*others)
}

// recallForFairShare recalls what waits on workers for a slot, because the next slot may be another user's. A worker that
// begins everything in moments is left alone.
func (s *State) recallForFairShare(now time.Time) {
	for _, m := range s.index.queues.list {
		rate := m.w.throughput // a copy, so the worker does not change
		rate.advanceSpan(now, s.cfg.Backlog)
		if len(m.w.queue) <= rate.recentCount() {
			continue
		}
		fitsInLentSlots := len(m.w.preparingTrials) > 0 && m.w.startableQueueLength() <= m.w.lentSlots()
		if !fitsInLentSlots {
			s.recallQueued(m.w, anyTrial)
		}
	}
}

// describeOutrankedSweeps names those who cannot use a worker that is reserved for the sweep.
func (s *State) describeOutrankedSweeps(sw *sweep) string {
	switch {
	case s.isFairShareActive() && s.isUserOverdue(sw):
		return "other users"
	case s.isFairShareActive():
		return "users who have more slots"
	}
	return "a lower priority, or of sweeps with more slots,"
}

// explainFairShare lists the users whose trials come before those of the sweep.
func (s *State) explainFairShare(sw *sweep) (why []string) {
	if !s.isFairShareActive() {
		return nil
	}
	listed := map[string]bool{sw.By: true}
	for _, other := range s.sweepOrder {
		if has, others := s.slotsHeldByOwner(sw), s.slotsHeldByOwner(other); !listed[other.By] && other.hasUnassignedTrials() && s.isDispatching(other) && others < has {
			listed[other.By] = true
			what := "slots"
			if s.userShares[sw.By].slots != has || s.userShares[other.By].slots != others {
				what = "slots of trials that may take a GPU"
			}
			why = append(why, fmt.Sprintf("users share the %s: %s has %d and %s has %d, so %s is served first",
				what, userDisplayName(other.By), others, userDisplayName(sw.By), has, userDisplayName(other.By)))
		}
	}
	return why[:min(len(why), maxListedNames)]
}

// userDisplayName names a user. Earlier versions did not record who submitted a sweep.
func userDisplayName(user string) string { return cmp.Or(user, "an unknown user") }
