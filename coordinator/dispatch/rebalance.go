package dispatch

import (
	"cmp"
	"slices"
)

// rebalance recalls queued trials of one priority for free slots on other workers that could run
// them. The slots would otherwise stay free, or go to lower priorities. It takes the trials that
// would start last, from the workers with the most recallable ones. A trial that fits nowhere
// else is left: it would only return to its worker. Until the recalled trials have arrived, no
// trial of a lower priority starts in these slots.
func (s *State) rebalance(l level) {
	roomy, fits := s.underused(l.priority)
	if len(roomy) == 0 {
		return
	}
	free := 0
	for _, w := range roomy {
		free += w.vacancies()
	}
	var queues []backlog
	var coming []*queued // recalled trials that could start in the free slots
	for _, m := range s.index.queues.list {
		if !m.w.connected {
			continue
		}
		b := backlog{w: m.w}
		for _, q := range m.w.queue {
			switch {
			case !fits[s.sweeps[q.trial.Sweep]] || !q.trial.Started.IsZero():
			case q.recalled:
				coming = append(coming, q)
			default:
				b.last = append(b.last, q)
			}
		}
		if len(b.last) > 0 {
			queues = append(queues, b)
		}
	}
	for _, q := range longest(queues, free-len(coming)) {
		s.recall(q)
		coming = append(coming, q)
	}
	for n := len(coming); n > 0 && len(roomy) > 0 && !l.lowest; roomy = roomy[1:] {
		w := roomy[0]
		for _, q := range coming {
			if sw := s.sweeps[q.trial.Sweep]; w.fitsNow(sw.request) {
				if s.reserved.room[w] == nil {
					s.reserved.room[w] = sw
				} else {
					s.reserved.spare[w] = sw
				}
				n -= w.vacancies()
				break
			}
		}
	}
}

// vacancies is how many trials could begin on a worker that has room for one: it may have a free GPU and no free slot.
func (w *worker) vacancies() int { return max(1, w.Slots-w.busy()) }

// underused returns the workers with free slots for trials of a priority that are queued
// elsewhere, and the sweeps whose trials fit there.
func (s *State) underused(priority int) (workers []*worker, fits map[*sweep]bool) {
	var seen map[*worker]bool
	for _, sw := range s.order {
		if sw.policy.Priority != priority || sw.base.queued == 0 || sw.varies() || !s.handsOut(sw) {
			continue
		}
		for _, m := range sw.request.free.list {
			k := s.reserved.room[m.w]
			isRoomReserved := k != nil && (s.reserved.spare[m.w] != nil || m.w.hinders(sw.request.needs, k.request.needs))
			if isRoomReserved || s.reserved.whole[m.w] || s.avoids(sw, m.w) {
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
	w    *worker
	last []*queued
}

// longest picks n recallable trials, so that the longest backlogs become shorter.
func longest(queues []backlog, n int) (picked []*queued) {
	if n <= 0 || len(queues) == 0 {
		return nil
	}
	slices.SortFunc(queues, func(a, b backlog) int {
		return cmp.Or(cmp.Compare(len(b.last), len(a.last)), cmp.Compare(a.w.ID, b.w.ID))
	})
	for left := len(queues[0].last); left > 0; left-- { // the longest are shortened to left - 1
		for _, b := range queues {
			if len(b.last) < left {
				break
			}
			picked = append(picked, b.last[left-1])
			if len(picked) == n {
				return picked
			}
		}
	}
	return picked
}
