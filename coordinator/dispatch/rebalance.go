package dispatch

import (
	"cmp"
	"slices"
)

// rebalanceQueues recalls queued trials of one priority for free slots on other workers that could run
// them. The slots would otherwise stay free, or go to lower priorities. It takes the trials that
// would start last, from the workers with the most recallable ones. A trial that fits nowhere
// else is left: it would only return to its worker. Until the recalled trials have arrived, no
// trial of a lower priority starts in these slots.
func (s *State) rebalanceQueues(l priorityLevel) {
	freeWorkers, fits := s.underusedWorkers(l.priority)
	if len(freeWorkers) == 0 {
		return
	}
	free := 0
	for _, w := range freeWorkers {
		free += w.freeSlots()
	}
	var queues []backlog
	var recalled []*queuedTrial // recalled trials that could start in the free slots
	for _, m := range s.index.queues.list {
		if !m.w.connected {
			continue
		}
		b := backlog{w: m.w}
		for _, q := range m.w.queue {
			switch {
			case !fits[s.sweeps[q.trial.Sweep]] || !q.trial.Started.IsZero(): // it cannot move
			case q.recalled:
				recalled = append(recalled, q)
			default:
				b.trials = append(b.trials, q)
			}
		}
		if len(b.trials) > 0 {
			queues = append(queues, b)
		}
	}
	for _, q := range pickFromLongestBacklogs(queues, free-len(recalled)) {
		s.recall(q)
		recalled = append(recalled, q)
	}

	if l.lowest {
		return // no lower priority could take the slots
	}
	slotsToReserve := len(recalled)
	for _, w := range freeWorkers {
		if slotsToReserve <= 0 {
			break
		}
		for _, q := range recalled {
			if sw := s.sweeps[q.trial.Sweep]; w.fitsNow(sw.request) {
				if s.reservations.room[w] == nil {
					s.reservations.room[w] = sw
				} else {
					s.reservations.spareSlot[w] = sw
				}
				slotsToReserve -= w.freeSlots()
				break
			}
		}
	}
}

// freeSlots is how many trials could begin on a worker that has room for one: it may have a free GPU and no free slot.
func (w *worker) freeSlots() int { return max(1, w.Slots-w.busySlots()) }

// underusedWorkers returns the workers with free slots for trials of a priority that are queued
// elsewhere, and the sweeps whose trials fit there.
func (s *State) underusedWorkers(priority int) (workers []*worker, fits map[*sweep]bool) {
	var seen map[*worker]bool
	for _, sw := range s.sweepOrder {
		if sw.policy.Priority != priority || sw.base.queuedCount == 0 || sw.hasVaryingRequests() || !s.isDispatching(sw) {
			continue
		}
		for _, m := range sw.request.freeWorkers.list {
			reservedFor := s.reservations.room[m.w]
			isRoomReserved := reservedFor != nil && (s.reservations.spareSlot[m.w] != nil || m.w.wouldDelay(sw.request.needs, reservedFor.request.needs))
			isAvoided := s.avoidsWorker(sw, m.w) && !s.isTryDue(s.now, sw, m.w)
			if isRoomReserved || s.reservations.wholeWorker[m.w] || isAvoided {
				continue
			}
			if seen == nil {
				seen, fits = map[*worker]bool{}, map[*sweep]bool{}
			}
			fits[sw] = true
			if !seen[m.w] {
				seen[m.w] = true
				workers = append(workers, m.w)
			}
		}
	}
	return workers, fits
}

// backlog has the recallable trials of a worker, in the order in which they would start.
type backlog struct {
	w      *worker
	trials []*queuedTrial
}

// pickFromLongestBacklogs picks n recallable trials, so that the longest backlogs become shorter.
func pickFromLongestBacklogs(queues []backlog, n int) (picked []*queuedTrial) {
	if n <= 0 || len(queues) == 0 {
		return nil
	}
	slices.SortFunc(queues, func(a, b backlog) int {
		return cmp.Or(cmp.Compare(len(b.trials), len(a.trials)), cmp.Compare(a.w.ID, b.w.ID))
	})
	for left := len(queues[0].trials); left > 0; left-- { // the longest are shortened to left - 1
		for _, b := range queues {
			if len(b.trials) < left {
				break
			}
			picked = append(picked, b.trials[left-1])
			if len(picked) == n {
				return picked
			}
		}
	}
	return picked
}
