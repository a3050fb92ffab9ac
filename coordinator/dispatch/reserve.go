package dispatch

import (
	"math"
	"slices"
	"time"

	"swath/sweeps"
)

// A trial that is ready and fits nowhere waits until others end. The resources that they leave must not go
// to sweeps of lower priorities, so the dispatcher reserves them. There are three kinds of reservations:
//
//   - the whole worker, for a trial that ran out of memory beside others: no trial starts there until
//     the worker is empty;
//   - the room on a worker, for a trial that needs more than the ends of small trials leave: no trial of a
//     lower priority, or of a sweep with more slots, takes of it until enough is free;
//   - the next ends, where the end of one trial leaves enough: no trial of a lower priority is queued
//     there, because the worker would start it without asking.
//
// Room is also reserved for a queued trial that is recalled to a free slot: see rebalance.
//
// A higher priority gets all that it can use, so room is reserved for as many of its trials as are ready. Among sweeps of equal priority
// the room of one worker is reserved at a time, because a part of it is idle meanwhile. See outranks for the sweeps of several users.

// reservations hold until the next Assign.
type reservations struct {
	whole map[*worker]bool
	room  map[*worker]*sweep // for which sweep
	ends  map[*worker]int    // for which priority
	// spare is for a recalled trial, on a worker whose room is reserved for something else, such as a GPU, and that still has a free slot.
	spare map[*worker]*sweep
	turn  map[*worker]*sweep // see reserveTurns
}

func (r *reservations) clear() {
	clear(r.whole)
	clear(r.room)
	clear(r.ends)
	clear(r.spare)
	clear(r.turn)
}

// reserveWhole reserves a worker for each sweep with a trial that needs a worker to itself: the
// emptiest suitable one, unless one is empty already. The queued trials of the worker are recalled,
// because it would start one after the other and never be empty.
func (s *State) reserveWhole(now time.Time, l level) {
	for _, sw := range l.ready {
		if !sw.waiting.alone.due(now) {
			continue
		}
		w := sw.request.suited.first(func(w *worker) bool {
			return w.alone == nil && !s.reserved.whole[w] && !s.roomReserved(w, sw) && !s.avoids(sw, w) && s.offers(now, sw, sw.waiting.alone, w)
		})
		if w != nil && len(w.running) > 0 {
			s.reserved.whole[w] = true
			s.recallQueued(w, func(q *queued) bool { return q.request.priority <= l.priority })
		}
	}
}

// reserveRoom reserves the room on workers for sweeps of one priority that are ready and fit nowhere, because smaller trials split up the
// workers. It recalls the queued trials of sweeps that come later there. Before other sweeps of the priority are served, it reserves one worker for
// a sweep, or as many as one of its trials runs on. Before lower priorities are served, it reserves workers for all trials that are ready.
func (s *State) reserveRoom(now time.Time, l level, all bool) {
	isNeedless := all && (l.lowest || s.shares())
	if isNeedless || s.enough() {
		return
	}
	for _, sw := range l.ready {
		r, machines := sw.request, sw.machines()
		among := &r.split
		if machines > 1 || (all && len(r.split.list)+len(r.short.list) == 0) {
			among = &r.suited
		}
		if len(among.list) == 0 || (all && machines > 1) {
			continue
		}
		if !s.ready(now, sw) || !sw.startsBeside(now) || s.fits(now, sw) {
			continue
		}
		if !slices.ContainsFunc(s.order, func(other *sweep) bool { return s.outranks(sw, other) }) {
			continue
		}
		may := func(w *worker) bool {
			if s.reserved.room[w] != nil || s.avoids(sw, w) {
				return false
			}
			return s.offersBeside(now, sw, w) || (s.mayReturn(now, sw) && !w.fitsAfterEnd(r))
		}
		var chosen []*worker
		if all && among == &r.split {
			most := sw.maxStarts(now) - s.reservedFor(sw)
			for _, m := range among.list {
				if len(chosen) < most && may(m.w) {
					chosen = append(chosen, m.w)
				}
			}
		} else {
			chosen = among.fill(nil, machines, may)
			if len(chosen) < machines {
				continue
			}
		}
		for _, w := range chosen {
			s.reserved.room[w] = sw
			s.recallQueued(w, func(q *queued) bool { return s.outranks(sw, s.sweeps[q.trial.Sweep]) })
		}
	}
}

// reservedFor is on how many workers room is reserved for a sweep.
func (s *State) reservedFor(sw *sweep) (n int) {
	for _, k := range s.reserved.room {
		if k == sw {
			n++
		}
	}
	return n
}

// reserveEnds reserves the next ends for sweeps of one priority that are ready and fit nowhere. It does so on
// workers where the end of one trial leaves enough, and recalls the queued trials of lower priorities there.
func (s *State) reserveEnds(now time.Time, l level) {
	if l.lowest || s.enough() {
		return
	}
	for _, sw := range l.ready {
		short := sw.request.short.list
		if s.mayReturn(now, sw) {
			short = slices.Concat(short, sw.request.queue.list)
			// A worker whose depth has dropped to zero is in neither list, but still starts the trials that it has queued.
			for _, m := range s.index.queues.list {
				if w, r := m.w, sw.request; w.depth() == 0 && w.couldRun(r) && w.full(r) && w.canQueue(r) && !w.takesMore(r.priority) {
					short = append(short, m)
				}
			}
		}
		if len(short) == 0 || !s.ready(now, sw) || !sw.startsBeside(now) {
			continue
		}
		for _, m := range short[:min(sw.maxStarts(now), len(short))] {
			if s.avoids(sw, m.w) {
				continue
			}
			if _, is := s.reserved.ends[m.w]; !is { // otherwise it is reserved for a higher priority
				s.reserved.ends[m.w] = l.priority
			}
			s.recallLower(m.w, l.priority)
		}
		for _, k := range s.reserved.room {
			s.again = s.again || k == sw // needless since lower priorities filled the slots of another worker
		}
	}
}

// reserveTurns lets the queue of one worker run empty for each sweep whose trials cannot be queued. Otherwise another sweep of its
// priority would keep refilling the queues, and no slot would ever be free.
func (s *State) reserveTurns(now time.Time, l level) {
	if len(l.ready) < 2 {
		return
	}
	for _, sw := range l.ready {
		if sw.request.short.Len() == 0 || !s.ready(now, sw) {
			continue
		}
		w := sw.request.short.first(func(w *worker) bool {
			return s.reserved.turn[w] == nil && s.mayTake(w, sw) && s.offersBeside(now, sw, w)
		})
		if w != nil && w.takesSlot(sw.request.needs) {
			s.reserved.turn[w] = sw
		}
	}
}

// turnReserved reports whether the worker queues no trial of the sweep, because it is another sweep's turn.
func (s *State) turnReserved(w *worker, sw *sweep) bool {
	other := s.reserved.turn[w]
	return other != nil && s.outranks(other, sw)
}

// mayReturn reports whether a trial of the sweep is due, but may return with its silent worker. Such a trial is not queued, and waits for a
// free slot.
func (s *State) mayReturn(now time.Time, sw *sweep) bool {
	return sw.head == nil && slices.ContainsFunc(sw.waiting.shared, func(t *waiter) bool { return !t.NotBefore.After(now) && s.awaited(t.Trial) })
}

// endReserved reports whether the next end on the worker is reserved for a higher priority than the sweep's.
func (s *State) endReserved(w *worker, sw *sweep) bool {
	priority, is := s.reserved.ends[w]
	return is && sw.policy.Priority < priority
}

// roomReserved reports whether the room on the worker is reserved for a sweep that comes before this one.
func (s *State) roomReserved(w *worker, sw *sweep) bool { return s.keptFor(w, sw) != nil }

// keptFor returns the sweep for which the room on the worker is kept from this one; nil if there is none. A GPU may be kept through
// another worker of the machine.
func (s *State) keptFor(w *worker, sw *sweep) *sweep {
	alone := len(w.running) == 0 && len(sw.waiting.alone) > 0 // the next trial may take the whole worker
	for _, k := range [...]*sweep{s.reserved.room[w], s.reserved.spare[w]} {
		if k != nil && s.outranks(k, sw) && (alone || w.hinders(sw.request.needs, k.request.needs)) {
			return k
		}
	}
	if len(s.reserved.room) == 0 || !w.wants(sw.request.needs).WantsGPU() {
		return nil
	}
	for _, other := range w.onHost() {
		k := s.reserved.room[other]
		if other != w && k != nil && other.wants(k.request.needs).WantsGPU() && s.outranks(k, sw) && w.sharesGPU(other) {
			return k
		}
	}
	return nil
}

// hinders reports whether a trial on the worker would take something that another one waits for there. A trial without GPUs takes nothing from a
// trial that waits for GPUs, if it leaves the cores and the memory.
func (w *worker) hinders(needs, waiting sweeps.Resources) bool {
	return w.takesSlot(waiting) || w.wants(needs).WantsGPU() || !w.Total.Sub(w.used).Sub(needs).Fits(waiting)
}

// fits reports whether a trial of the sweep may be given to a worker now, as a running or a
// queued one.
func (s *State) fits(now time.Time, sw *sweep) bool {
	if sw.machines() > 1 {
		return s.slotFor(now, sw) != nil
	}
	may := func(w *worker) bool { return s.mayTake(w, sw) && s.offersBeside(now, sw, w) }
	return sw.request.free.first(may) != nil || sw.request.queue.first(may) != nil
}

// recallLower recalls the queued trials of lower priorities on a worker.
func (s *State) recallLower(w *worker, priority int) {
	s.recallQueued(w, func(q *queued) bool { return q.request.priority < priority })
}

// maxStarts is how many trials of a sweep that is ready could begin now, at most.
func (sw *sweep) maxStarts(now time.Time) (n int) {
	if sw.policy.MaxConcurrent > 0 {
		defer func() { n = min(n, sw.policy.MaxConcurrent-len(sw.running)) }()
	}
	if sw.waiting.shared.due(now) {
		n = len(sw.waiting.shared)
	}
	switch {
	case !sw.unseen():
		return n
	case sw.policy.Chained:
		return n + 1 // the other trials may wait for running ones
	}
	rest := min(max(sw.plan.Size()-sw.Next, 1), math.MaxInt32) // in overtime, trials lie beyond the plan's size
	if sw.policy.RunCap > 0 {
		rest = min(rest, sw.policy.RunCap-sw.Dispatched)
	}
	return n + int(rest)
}
