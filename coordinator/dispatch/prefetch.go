package dispatch

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"swath/sweeps"
)

// A worker may hold a few trials more than it has slots. The dispatcher calls the extra trials
// queued; they use no resources of the worker yet. The worker starts one as soon as a slot is
// free, without asking: the highest priority first, then in order of arrival. When slots are
// free on other workers and no other trial of the priority is left to fill them, queued trials
// are recalled; see rebalanceQueues.
//
// Trials of lower priorities do not delay a trial of a higher one: it is queued as if they were
// not there. If they have taken all places, one of them is recalled.
//
// The worker says how many trials it queues, mostly one per slot. Trials that end before the
// next one can arrive would still leave slots empty. So a worker that takes bursts is given as
// many trials as it finished recently.

// queuedTrial is a trial that waits on its worker for a slot.
type queuedTrial struct {
	trial    *sweeps.Trial
	request  *request
	recalled bool
}

// throughput counts the trials that a worker finished recently. Failed trials do not count: they are
// no reason to give it more.
type throughput struct {
	spanStart                   time.Time // start of the current span of time
	currentCount, previousCount int       // trials that finished in the current span, and in the one before
}

// countFinished counts a finished trial.
func (p *throughput) countFinished(now time.Time, span time.Duration) {
	p.advanceSpan(now, span)
	p.currentCount++
}

// advanceSpan begins a new span if the current one is over.
func (p *throughput) advanceSpan(now time.Time, span time.Duration) {
	switch d := now.Sub(p.spanStart); {
	case d < span: // the span continues
	case d < 2*span:
		*p = throughput{spanStart: p.spanStart.Add(span), previousCount: p.currentCount}
	default:
		*p = throughput{spanStart: now}
	}
}

// recentCount is how many trials finished within about one span.
func (p *throughput) recentCount() int { return max(p.currentCount, p.previousCount) }

// maxQueued is how many trials the worker queues at most, and queueDepth how many at its present throughput.
func (w *worker) maxQueued() int { return max(w.Prefetch, w.Burst) }

func (w *worker) queueDepth() int { return max(w.Prefetch, min(w.Burst, w.throughput.recentCount())) }

// busySlots is how many of the worker's slots are taken. Trials whose GPUs are their slots take none.
func (w *worker) busySlots() int {
	if w.OwnGPU {
		return w.activeTrialCount() - len(w.gpuShares)
	}
	return w.activeTrialCount()
}

// activeTrialCount is how many trials the worker runs, without those that wait there for a slot.
func (w *worker) activeTrialCount() int { return len(w.running) - len(w.queue) }

// queuePosition returns how many queued trials would start before a new one of this priority.
func (w *worker) queuePosition(priority int) int {
	n := len(w.queue)
	if n == 0 || w.queue[n-1].request.priority >= priority {
		return n // the usual case
	}
	return sort.Search(n, func(i int) bool { return w.queue[i].request.priority < priority })
}

// hasQueueRoom reports whether the worker's queue has a place for a trial of this priority.
func (w *worker) hasQueueRoom(priority int) bool {
	if !w.acceptsTrials() || w.exclusiveTrial != nil {
		return false
	}
	return w.queuePosition(priority) < w.queueDepth() || (len(w.preparingTrials) > 0 && w.startableQueueLength() < w.lentSlots())
}

// canQueue reports whether the worker may queue a trial with this request, if its queue has a
// place. Whichever of its running trials ends first must leave enough resources, because the
// worker starts queued trials without asking.
func (w *worker) canQueue(r *request) bool {
	if r.noPrefetch || r.needs.Machines > 1 || r.needs.WantsGPU() || w.ImpliesGPU(r.needs) || w.busySlots() < w.Slots {
		return false
	}
	for other := range w.requestCounts {
		if !other.needs.Fits(r.needs) {
			return false
		}
	}
	return true
}

// enqueue puts a trial into the queue, behind the other trials of its priority.
func (w *worker) enqueue(t *sweeps.Trial, r *request) {
	w.queue = slices.Insert(w.queue, w.queuePosition(r.priority), &queuedTrial{trial: t, request: r})
	r.queuedCount++
}

// makeRoomInQueue makes room in a full queue for a trial of this priority. It recalls the trial of a
// lower priority that would start last, if there is one.
func (s *State) makeRoomInQueue(w *worker, priority int) {
	lower := w.queue[w.queuePosition(priority):]
	if len(lower) == 0 {
		return
	}
	if countFunc(w.queue, func(q *queuedTrial) bool { return !q.recalled }) < w.queueDepth() {
		return
	}
	for _, q := range slices.Backward(lower) {
		if q.isRecallable() {
			s.recall(q)
			return
		}
	}
}

// dequeue takes a trial out of the queue, and reports whether it was in it.
func (w *worker) dequeue(t *sweeps.Trial) bool {
	i := slices.IndexFunc(w.queue, func(q *queuedTrial) bool { return q.trial == t })
	if i < 0 {
		return false
	}
	w.queue[i].request.queuedCount--
	w.queue = slices.Delete(w.queue, i, i+1)
	return true
}

// isQueued reports whether a trial waits for a slot.
func (w *worker) isQueued(t *sweeps.Trial) bool {
	return slices.ContainsFunc(w.queue, func(q *queuedTrial) bool { return q.trial == t })
}

// promoteQueuedTrial gives a slot that fell free to a queued trial: to one that is known to have
// started, else to the first. It returns the trial, or nil if there is none.
func (w *worker) promoteQueuedTrial() *sweeps.Trial {
	if len(w.queue) == 0 || w.busySlots() >= w.Slots {
		return nil
	}
	i := max(0, slices.IndexFunc(w.queue, func(q *queuedTrial) bool { return !q.trial.Started.IsZero() }))
	t := w.queue[i].trial
	w.used = w.used.Add(w.queue[i].request.needs)
	w.dequeue(t)
	return t
}

// rebuildQueue divides the worker's trials again into running and queued ones, after the worker
// reported its number of slots. More trials may have started than there are slots, because the
// ends of some are still to be reported.
func (s *State) rebuildQueue(w *worker) {
	for _, q := range w.queue {
		q.request.queuedCount--
	}
	w.queue, w.used = nil, sweeps.Resources{}
	trials := make([]*sweeps.Trial, 0, len(w.running))
	for _, key := range sortedKeys(w.running) {
		trials = append(trials, w.running[key])
	}
	slices.SortStableFunc(trials, func(a, b *sweeps.Trial) int {
		if a.Started.IsZero() != b.Started.IsZero() {
			if b.Started.IsZero() {
				return -1
			}
			return 1
		}
		return cmp.Or(cmp.Compare(s.sweeps[b.Sweep].policy.Priority, s.sweeps[a.Sweep].policy.Priority), a.Assigned.Compare(b.Assigned))
	})
	taken := 0
	for _, t := range trials {
		r := s.sweeps[t.Sweep].requestOf(t)
		takesSlot := !w.OwnGPU || w.gpuShares[t.TrialKey] == nil
		if takesSlot && taken == w.Slots {
			w.enqueue(t, r)
			continue
		}
		w.used = w.used.Add(r.needs)
		if takesSlot {
			taken++
		}
	}
}

// findWorkerToQueueOn returns the worker that queues the sweep's next trial; nil if there is none. Of
// several it takes the one with the shortest queue.
func (s *State) findWorkerToQueueOn(now time.Time, sw *sweep) *worker {
	return s.findWorkerToQueueOnFunc(now, sw, func(w *worker) bool {
		return len(w.preparingTrials) == 0 || w.mayUseLentSlot(sw) || w.queuePosition(sw.policy.Priority) < w.queueDepth()
	})
}

func (s *State) findWorkerToQueueOnFunc(now time.Time, sw *sweep, may func(*worker) bool) *worker {
	if !sw.hasNonExclusiveTrial(now) {
		return nil
	}
	for {
		w := sw.request.queueableWorkers.firstMatch(func(w *worker) bool {
			return s.mayAssignTo(w, sw) && !s.isNextSlotReserved(w, sw) && !s.isTurnReserved(w, sw) && may(w) && s.hasNonExclusiveTrialFor(now, sw, w)
		})
		if w == nil {
			return nil
		}
		w.throughput.advanceSpan(now, s.cfg.Backlog)
		if w.hasQueueRoom(sw.policy.Priority) {
			return w
		}
		s.index.update(w) // its throughput has dropped, so it leaves the queueable workers
	}
}

func countFunc[T any](list []T, which func(T) bool) (n int) {
	for _, x := range list {
		if which(x) {
			n++
		}
	}
	return n
}

// isRecallable reports whether the trial was not recalled yet, and is not known to have started.
func (q *queuedTrial) isRecallable() bool { return !q.recalled && q.trial.Started.IsZero() }

func (s *State) recall(q *queuedTrial) {
	q.recalled = true
	s.send(Recall{q.trial.Worker, latestAttemptRef(q.trial)})
}

// recallQueued recalls the queued trials of the worker that which selects.
func (s *State) recallQueued(w *worker, which func(*queuedTrial) bool) {
	for _, q := range w.queue {
		if q.isRecallable() && which(q) {
			s.recall(q)
		}
	}
}

func anyTrial(*queuedTrial) bool { return true }

// recallSweep recalls all queued trials of a sweep.
func (s *State) recallSweep(sw *sweep) {
	for _, w := range s.sortedWorkers {
		s.recallQueued(w, func(q *queuedTrial) bool { return q.trial.Sweep == sw.ID })
	}
}

func (s *State) onReturned(now time.Time, e AttemptReturned) {
	sw, t := s.findRunningAttempt(e.Worker, e.Ref)
	if t == nil {
		return // a repeated report, or the trial went elsewhere already
	}
	w := s.workers[e.Worker]
	s.endAttemptOnWorker(now, now, sw, w, t, sweeps.Outcome{Class: sweeps.ClassPreempted, ExitCode: -1}, nil)
}
