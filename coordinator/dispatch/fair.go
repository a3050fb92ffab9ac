package dispatch

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"swath/sweeps"
)

// While several users have trials to hand out, the next free slot goes to the user who has the fewest. A worker
// starts the trials that it queues without asking, so it queues none meanwhile, unless all trials take only moments.
// Priorities order the sweeps of one user only, unless [Config.SharedPriorities] is set.
//
// Small trials of others would take every piece of a worker that becomes free, and a large trial would wait forever. So a worker is
// reserved for a large trial against everybody who has more. If nobody has so much more, it is reserved against all as soon as the
// large trial is overdue.

// Trials that take no GPU (gpus: 0) keep none from anybody. So they do not count for the next trial that may take one.

// `people` maps each user, by the name in the sweeps' By field, to the slots they occupy. Sweeps without a name count
// as one user's.
type people map[string]holding

// holding is what the trials of a user have: slots, and the slots of trials that may take a GPU.
type holding struct{ slots, gpus int }

func (s *State) countPeople() people {
	p := people{}
	for _, sw := range s.order {
		p.add(sw, sw.occupied)
	}
	return p
}

// add counts further slots of a sweep.
func (p people) add(sw *sweep, slots int) {
	h := p[sw.By]
	h.slots += slots
	if !sw.policy.Needs.NoGPU {
		h.gpus += slots
	}
	p[sw.By] = h
}

// has returns how much the sweep's user has of what the sweep's next trial takes. That matters only while users compete.
func (s *State) has(sw *sweep) int {
	if s.rivals && !sw.policy.Needs.NoGPU {
		return s.people[sw.By].gpus
	}
	return s.people[sw.By].slots
}

// places is how many slots a request counts for: one for each GPU of each machine, and at least one.
func places(needs sweeps.Resources) int { return max(1, needs.GPUCount()) * max(1, needs.Machines) }

// places is how many slots the sweep's next trial counts for.
func (sw *sweep) places() int { return places(sw.request.needs) }

// before reports whether sweep a is served before sweep b, which has the same priority. Of one user's sweeps those come first that need
// what the user has least of.
func (s *State) before(a, b *sweep) bool {
	return cmp.Or(
		cmp.Compare(s.has(a), s.has(b)),
		cmp.Compare(len(a.running), len(b.running)),
		cmp.Compare(a.served, b.served),
	) < 0
}

// compete reports whether several users have trials that could still be handed out, and it matters whose trial gets the next slot.
// It does not if all trials take only moments: then the workers' queues save more time than anybody waits. Sweeps that do not say
// whose they are may belong to the one user who is known, for example if that user also uses the dashboard.
func (s *State) compete() bool {
	var first *sweep
	known := ""
	several := false
	matters := false
	for _, sw := range s.order {
		if !sw.hasMore() || len(sw.request.suited.list) == 0 || !s.handsOut(sw) || s.limited(sw) != "" {
			continue
		}
		if first == nil {
			first = sw
		}
		if known != "" && sw.By != "" && sw.By != known {
			several = true
		}
		known = cmp.Or(known, sw.By)
		matters = matters || !sw.brisk.After(s.now) || sw.policy.Priority != first.policy.Priority
		if several && matters {
			return true
		}
	}
	return false
}

// noteLength notes whether the sweep's trials take only moments, as long as they keep ending.
func (s *State) noteLength(now time.Time, sw *sweep, t *sweeps.Trial) {
	if t.State == sweeps.TrialFinished {
		sw.brisk = time.Time{}
		if t.Ended.Sub(t.Started) <= s.cfg.Backlog {
			sw.brisk = now.Add(2 * s.cfg.Backlog)
		}
	}
}

// shares reports whether several users compete, and priorities order only the sweeps of each.
func (s *State) shares() bool { return s.rivals && !s.cfg.SharedPriorities }

// hasMore reports whether the sweep has trials that are on no worker yet, and are not set aside.
func (sw *sweep) hasMore() bool {
	return sw.head != nil || sw.waiting.len() > len(sw.waiting.aside) || sw.unseen()
}

// priorityGroup is a set of sweeps whose priorities are compared with each other: the sweeps of one user under fair-share
// scheduling, and otherwise all sweeps.
type priorityGroup struct {
	by     string
	slots  int      // occupied by the user; see least
	served uint64   // as in State.lastServed
	levels []level  // not served yet, highest priority first
	open   []*sweep // the sweeps of the first level that may still fit on a worker; nil until the level is served
}

// priorityGroups returns the groups of sweeps, each with the levels that have ready or queued trials.
func (s *State) priorityGroups(now time.Time) []*priorityGroup {
	if !s.shares() {
		return []*priorityGroup{{levels: s.levels(now, s.order)}}
	}
	var groups []*priorityGroup
	of := map[string][]*sweep{}
	for _, sw := range s.order {
		if of[sw.By] == nil {
			groups = append(groups, &priorityGroup{by: sw.By})
		}
		of[sw.By] = append(of[sw.By], sw)
	}
	for _, g := range groups {
		g.levels = s.levels(now, of[g.by])
		for i := range g.levels {
			g.levels[i].lowest = false // others may come after it
		}
		g.served = s.lastServed[g.by]
	}
	return groups
}

// serveGroups fills the free slots. It serves the user with the fewest slots first, and that user's sweeps in order of priority.
func (s *State) serveGroups(now time.Time, groups []*priorityGroup) {
	for _, g := range groups {
		g.slots = s.least(g)
	}
	slices.SortStableFunc(groups, compareGroups)
	for len(groups) > 0 && !s.enough() {
		next := groups[0]
		if len(next.levels) == 0 {
			groups = groups[1:]
			continue
		}
		top := next.levels[0]
		if next.open == nil {
			next.open = slices.Clone(top.ready)
			s.reserveWhole(now, top)
			s.reserveRoom(now, top, false)
		}
		if sw, w := s.choose(now, &next.open, s.slotFor); sw != nil {
			next.slots = s.has(sw)
			if !stepBack(groups) {
				s.serve(now, sw, w)
				next.slots, next.served = s.least(next), s.begun
				stepBack(groups)
			}
			continue
		}
		s.reserveRoom(now, top, true)
		if !s.rivals {
			s.rebalance(top)
		}
		next.levels, next.open = next.levels[1:], nil
		next.slots = s.least(next)
		stepBack(groups)
	}
}

// least returns a lower bound of the user's share of what the group's next trial needs (see has). The next trial is not known
// until it is placed.
func (s *State) least(g *priorityGroup) int {
	least := math.MaxInt
	for i, level := range g.levels {
		ready := level.ready
		if i == 0 && g.open != nil {
			ready = g.open
		}
		for _, sw := range ready {
			least = min(least, s.has(sw))
		}
	}
	return least
}

// stepBack moves the first group behind the groups with a smaller share, and reports whether it moved.
func stepBack(groups []*priorityGroup) (moved bool) {
	first := groups[0]
	for i := 1; i < len(groups) && compareGroups(groups[i], first) < 0; i++ {
		groups[i-1], groups[i] = groups[i], first
		moved = true
	}
	return moved
}

// compareGroups orders groups by occupied slots, then by which was served least recently.
func compareGroups(a, b *priorityGroup) int {
	return cmp.Or(cmp.Compare(a.slots, b.slots), cmp.Compare(a.served, b.served))
}

// outranks reports whether sweep a may keep a worker from sweep b. Of two users, the one who would have no more than the
// other even with another trial may do so, or whose trial is overdue. The same goes for two sweeps of one priority.
func (s *State) outranks(a, b *sweep) bool {
	if a.By == b.By || !s.shares() {
		switch {
		case a.policy.Priority != b.policy.Priority:
			return a.policy.Priority > b.policy.Priority
		case a == b:
			return false
		case s.shares() && s.personOverdue(a): // what is kept from others is not for the user's small trials
			return true
		}
		return a.occupied+a.places() <= b.occupied || s.overdue(a, a.served, len(s.order))
	}
	return s.has(a)+a.places() <= s.has(b) || s.personOverdue(a)
}

func (s *State) personOverdue(sw *sweep) bool {
	return s.overdue(sw, s.lastServed[sw.By], len(s.people))
}

// overdue reports whether a trial of the sweep comes before all that have few slots each: so many others, who have each begun as many
// trials on average as it takes slots.
func (s *State) overdue(sw *sweep, served uint64, others int) bool {
	return s.begun-served >= uint64(sw.places()*others)
}

// recallForOthers recalls what waits on workers for a slot, because the next slot may be another user's. A worker that
// begins everything in moments is left alone.
func (s *State) recallForOthers(now time.Time) {
	for _, m := range s.index.queues.list {
		t := m.w.throughput
		if t.roll(now, s.cfg.Backlog); len(m.w.queue) > t.recent() && (len(m.w.preparing) == 0 || m.w.lined() > m.w.yielded()) {
			s.recallQueued(m.w, anyTrial)
		}
	}
}

// inferiors says from whom a worker is kept that is reserved for the sweep.
func (s *State) inferiors(sw *sweep) string {
	switch {
	case s.shares() && s.personOverdue(sw):
		return "other users"
	case s.shares():
		return "users who have more slots"
	}
	return "a lower priority, or of sweeps with more slots,"
}

// explainPeople lists the users whose trials come before those of the sweep.
func (s *State) explainPeople(sw *sweep) (why []string) {
	if !s.shares() {
		return nil
	}
	said := map[string]bool{sw.By: true}
	for _, other := range s.order {
		if has, others := s.has(sw), s.has(other); !said[other.By] && other.hasMore() && s.handsOut(other) && others < has {
			said[other.By] = true
			what := "slots"
			if s.people[sw.By].slots != has || s.people[other.By].slots != others {
				what = "slots of trials that may take a GPU"
			}
			why = append(why, fmt.Sprintf("users share the %s: %s has %d and %s has %d, so %s is served first",
				what, nameOf(other.By), others, nameOf(sw.By), has, nameOf(other.By)))
		}
	}
	return why[:min(len(why), manyNames)]
}

// nameOf names a user. Earlier versions did not record who submitted a sweep.
func nameOf(by string) string { return cmp.Or(by, "an unknown user") }
