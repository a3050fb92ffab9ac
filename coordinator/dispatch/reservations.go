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
//     the worker is empty, unless it has a straggler (stragglers.go);
//   - the room on a worker, for a trial that needs more than the ends of small trials leave: no trial of a
//     lower priority, or of a sweep with more slots, takes of it until enough is free;
//   - the next ends, where the end of one trial leaves enough: no trial of a lower priority is queued
//     there, because the worker would start it without asking.
//
// Room is also reserved for a queued trial that is recalled to a free slot: see rebalanceQueues.
//
// A higher priority gets all that it can use, so room is reserved for as many of its trials as are ready. Among sweeps of equal priority
// the room of one worker is reserved at a time, because a part of it is idle meanwhile. See outranks for the sweeps of several users.

// reservations hold until the next Assign.
type reservations struct {
	wholeWorker map[*worker]bool
	room        map[*worker]*sweep // for which sweep
	nextSlot    map[*worker]int    // for which priority
	// spareSlot is for a recalled trial, on a worker whose room is reserved for something else, such as a GPU, and that still has a free slot.
	spareSlot map[*worker]*sweep
	turn      map[*worker]*sweep // see reserveQueueTurns
}

func (r *reservations) clear() {
	clear(r.wholeWorker)
	clear(r.room)
	clear(r.nextSlot)
	clear(r.spareSlot)
	clear(r.turn)
}

// reserveWholeWorkers reserves a worker for each sweep with a trial that needs a worker to itself: the
// emptiest suitable one, unless one is empty already. The queued trials of the worker are recalled,
// because it would start one after the other and never be empty.
func (s *State) reserveWholeWorkers(now time.Time, l priorityLevel) {
	for _, sw := range l.ready {
		if !sw.waiting.exclusiveQueue.hasDueTrial(now) {
			continue
		}
		w := sw.request.suitableWorkers.firstMatch(func(w *worker) bool {
			isAvailable := w.exclusiveTrial == nil && s.mayAssignTo(w, sw)
			return isAvailable && s.hasDueTrialFor(now, sw, sw.waiting.exclusiveQueue, w) && !s.hasStraggler(now, w)
		})
		if w != nil && len(w.running) > 0 {
			s.reservations.wholeWorker[w] = true
			s.recallQueued(w, func(q *queuedTrial) bool { return q.request.priority <= l.priority })
		}
	}
}

// reserveRoom reserves the room on workers for sweeps of one priority that are ready and fit nowhere, because smaller trials split up the
// workers. It recalls the queued trials of sweeps that come later there. Before other sweeps of the priority are served, it reserves one worker for
// a sweep, or as many as one of its trials runs on. Before lower priorities are served, it reserves workers for all trials that are ready.
func (s *State) reserveRoom(now time.Time, l priorityLevel, forAllTrials bool) {
	isNeedless := forAllTrials && (l.lowest || s.isFairShareActive())
	if isNeedless || s.isBatchFull() {
		return
	}
	for _, sw := range l.ready {
		r, machines := sw.request, sw.machinesPerTrial()
		candidates := &r.fragmentedWorkers
		isUsable := func(w *worker) bool { return !s.avoidsWorker(sw, w) }
		if machines > 1 || (forAllTrials && r.fragmentedWorkers.firstMatch(isUsable) == nil && r.nearlyFreeWorkers.firstMatch(isUsable) == nil) {
			candidates = &r.suitableWorkers
		}
		if len(candidates.list) == 0 || (forAllTrials && machines > 1) {
			continue
		}
		if !s.hasReadyTrial(now, sw) || !sw.hasNonExclusiveTrial(now) || s.fitsSomeWorkerNow(now, sw) {
			continue
		}
		if !slices.ContainsFunc(s.sweepOrder, func(other *sweep) bool { return s.outranks(sw, other) }) {
			continue
		}
		isEligible := func(w *worker) bool {
			if s.reservations.room[w] != nil || s.avoidsWorker(sw, w) {
				return false
			}
			return s.hasNonExclusiveTrialFor(now, sw, w) || (s.hasTrialAwaitingWorker(now, sw) && !w.fitsAfterOneTrialEnds(r))
		}
		var chosen []*worker
		if forAllTrials && candidates == &r.fragmentedWorkers {
			maxWorkers := sw.maxStartableTrials(now) - s.countWorkersReservedFor(sw)
			for _, m := range candidates.list {
				if len(chosen) < maxWorkers && isEligible(m.w) {
					chosen = append(chosen, m.w)
				}
			}
		} else {
			chosen = candidates.appendMatches(nil, machines, isEligible)
			if len(chosen) < machines {
				continue
			}
		}
		for _, w := range chosen {
			s.reservations.room[w] = sw
			s.recallQueued(w, func(q *queuedTrial) bool { return s.outranks(sw, s.sweeps[q.trial.Sweep]) })
		}
	}
}

// countWorkersReservedFor is on how many workers room is reserved for a sweep.
func (s *State) countWorkersReservedFor(sw *sweep) (n int) {
	for _, reservedFor := range s.reservations.room {
		if reservedFor == sw {
			n++
		}
	}
	return n
}

// reserveNextFreeSlots reserves the next ends for sweeps of one priority that are ready and fit nowhere. It does so on
// workers where the end of one trial leaves enough, and recalls the queued trials of lower priorities there.
func (s *State) reserveNextFreeSlots(now time.Time, l priorityLevel) {
	if l.lowest || s.isBatchFull() {
		return
	}
	for _, sw := range l.ready {
		candidates := sw.request.nearlyFreeWorkers.list
		if s.hasTrialAwaitingWorker(now, sw) {
			candidates = slices.Concat(candidates, sw.request.queueableWorkers.list)
			// A worker whose depth has dropped to zero is in neither list, but still starts the trials that it has queued.
			for _, m := range s.index.queues.list {
				if w, r := m.w, sw.request; w.queueDepth() == 0 && w.couldRun(r) && w.isFullFor(r) && w.canQueue(r) && !w.hasQueueRoom(r.priority) {
					candidates = append(candidates, m)
				}
			}
		}
		if len(candidates) == 0 || !s.hasReadyTrial(now, sw) || !sw.hasNonExclusiveTrial(now) {
			continue
		}
		for _, m := range candidates[:min(sw.maxStartableTrials(now), len(candidates))] {
			if s.avoidsWorker(sw, m.w) {
				continue
			}
			if _, is := s.reservations.nextSlot[m.w]; !is { // otherwise it is reserved for a higher priority
				s.reservations.nextSlot[m.w] = l.priority
			}
			s.recallLowerPriorities(m.w, l.priority)
		}
		for _, reservedFor := range s.reservations.room {
			s.hasMoreWork = s.hasMoreWork || reservedFor == sw // needless since lower priorities filled the slots of another worker
		}
	}
}

// reserveQueueTurns lets the queue of one worker run empty for each sweep whose trials cannot be queued. Otherwise another sweep of its
// priority would keep refilling the queues, and no slot would ever be free.
func (s *State) reserveQueueTurns(now time.Time, l priorityLevel) {
	if len(l.ready) < 2 {
		return
	}
	for _, sw := range l.ready {
		if sw.request.nearlyFreeWorkers.Len() == 0 || !s.hasReadyTrial(now, sw) {
			continue
		}
		w := sw.request.nearlyFreeWorkers.firstMatch(func(w *worker) bool {
			return s.reservations.turn[w] == nil && s.mayAssignTo(w, sw) && s.hasNonExclusiveTrialFor(now, sw, w)
		})
		if w != nil && w.takesSlot(sw.request.needs) {
			s.reservations.turn[w] = sw
		}
	}
}

// isTurnReserved reports whether the worker queues no trial of the sweep, because it is another sweep's turn.
func (s *State) isTurnReserved(w *worker, sw *sweep) bool {
	other := s.reservations.turn[w]
	return other != nil && s.outranks(other, sw)
}

// hasTrialAwaitingWorker reports whether a trial of the sweep is due, but may return with its silent worker. Such a trial is not queued, and waits for a
// free slot.
func (s *State) hasTrialAwaitingWorker(now time.Time, sw *sweep) bool {
	return sw.head == nil && slices.ContainsFunc(sw.waiting.sharedQueue, func(t *pendingEntry) bool { return !t.NotBefore.After(now) && s.awaitsSilentWorker(t.Trial) })
}

// isNextSlotReserved reports whether the next end on the worker is reserved for a higher priority than the sweep's.
func (s *State) isNextSlotReserved(w *worker, sw *sweep) bool {
	priority, is := s.reservations.nextSlot[w]
	return is && sw.policy.Priority < priority
}

// isRoomReserved reports whether the room on the worker is reserved for a sweep that comes before this one.
func (s *State) isRoomReserved(w *worker, sw *sweep) bool { return s.blockingReservation(w, sw) != nil }

// blockingReservation returns the sweep for which the room on the worker is kept from this one; nil if there is none. A GPU may be kept through
// another worker of the machine.
func (s *State) blockingReservation(w *worker, sw *sweep) *sweep {
	alone := len(w.running) == 0 && len(sw.waiting.exclusiveQueue) > 0 // the next trial may take the whole worker
	for _, reservedFor := range [...]*sweep{s.reservations.room[w], s.reservations.spareSlot[w]} {
		if reservedFor != nil && s.outranks(reservedFor, sw) && (alone || w.wouldDelay(sw.request.needs, reservedFor.request.needs)) {
			return reservedFor
		}
	}
	if len(s.reservations.room) == 0 || !w.effectiveNeeds(sw.request.needs).WantsGPU() {
		return nil
	}
	for _, other := range w.workersOnSameHost() {
		reservedFor := s.reservations.room[other]
		if other != w && reservedFor != nil && other.effectiveNeeds(reservedFor.request.needs).WantsGPU() && s.outranks(reservedFor, sw) && w.sharesGPU(other) {
			return reservedFor
		}
	}
	return nil
}

// wouldDelay reports whether a trial on the worker would take something that another one waits for there. A trial without GPUs takes nothing from a
// trial that waits for GPUs, if it leaves the cores and the memory.
func (w *worker) wouldDelay(needs, waiting sweeps.Resources) bool {
	return w.takesSlot(waiting) || w.effectiveNeeds(needs).WantsGPU() || !w.Total.Sub(w.used).Sub(needs).Fits(waiting)
}

// fitsSomeWorkerNow reports whether a trial of the sweep may be given to a worker now, as a running or a
// queued one.
func (s *State) fitsSomeWorkerNow(now time.Time, sw *sweep) bool {
	if sw.machinesPerTrial() > 1 {
		return s.findFreeWorker(now, sw) != nil
	}
	may := func(w *worker) bool { return s.mayAssignTo(w, sw) && s.hasNonExclusiveTrialFor(now, sw, w) }
	return sw.request.freeWorkers.firstMatch(may) != nil || sw.request.queueableWorkers.firstMatch(may) != nil
}

// recallLowerPriorities recalls the queued trials of lower priorities on a worker.
func (s *State) recallLowerPriorities(w *worker, priority int) {
	s.recallQueued(w, func(q *queuedTrial) bool { return q.request.priority < priority })
}

// maxStartableTrials is how many trials of a sweep that is ready could begin now, at most.
func (sw *sweep) maxStartableTrials(now time.Time) int {
	n := sw.maxReadyTrials(now)
	if sw.policy.MaxConcurrentTrials > 0 {
		return min(n, sw.policy.MaxConcurrentTrials-len(sw.running))
	}
	return n
}

// maxReadyTrials is an upper bound of the pending and new trials that wait only for a worker.
func (sw *sweep) maxReadyTrials(now time.Time) (n int) {
	if sw.waiting.sharedQueue.hasDueTrial(now) {
		n = len(sw.waiting.sharedQueue)
	}
	switch {
	case !sw.hasUnvisitedIndices():
		return n
	case sw.policy.Chained:
		return n + 1 // the other trials may wait for running ones
	}
	rest := min(max(sw.plan.Size()-sw.Next, 1), math.MaxInt32) // extra promotions lie beyond the plan's size
	if sw.policy.RunCap > 0 {
		rest = min(rest, sw.policy.RunCap-sw.DispatchedTrials)
	}
	return n + int(rest)
}
