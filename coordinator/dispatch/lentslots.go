package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// A worker may have to copy the data of a trial first, which may take minutes. After ten seconds it lets queued trials have the trial's slot, unless
// the trial has a GPU. So the worker is given trials of other sweeps for these slots, even while several users compete.
//
// A GPU is not lent, because Start names the trial's GPUs: the trial would need other ones when its data is there. Instead only one trial
// of a sweep waits with a GPU on a worker. The other trials are recalled, and their GPUs go to other sweeps until the data is there.

func (s *State) onPreparing(e AttemptPreparing) {
	sw, t := s.findRunningAttempt(e.Worker, e.Ref)
	if t == nil {
		return // the trial has ended, or went elsewhere
	}
	w := s.workers[e.Worker]
	s.clearPreparing(w, t)
	if e.Waits && w.isStartPresumed(t) {
		t.Started = time.Time{}
		s.dirtyTrials[t.TrialKey] = t
	}
	if e.Waits && t.Started.IsZero() && sw.machinesPerTrial() == 1 {
		if w.preparingTrials == nil {
			w.preparingTrials = map[*sweeps.Trial]bool{}
		}
		w.preparingTrials[t] = true
		s.preparingCount++
		w.excessQueued = max(w.excessQueued, len(w.preparingTrials))
		if w.gpuShares[t.TrialKey] != nil && w.holdsGPUWhilePreparing(sw, t) {
			s.send(Recall{w.ID, e.Ref})
		}
	}
	s.index.update(w)
}

// holdsGPUWhilePreparing reports whether a trial of the sweep, other than t, has a GPU of the worker and waits for its data.
func (w *worker) holdsGPUWhilePreparing(sw *sweep, t *sweeps.Trial) bool {
	for other := range w.preparingTrials {
		if other != t && other.Sweep == sw.ID && w.gpuShares[other.TrialKey] != nil {
			return true
		}
	}
	return false
}

// clearPreparing notes that a trial waits for no data.
func (s *State) clearPreparing(w *worker, t *sweeps.Trial) {
	if w.preparingTrials[t] {
		delete(w.preparingTrials, t)
		s.preparingCount--
	}
	if w.recalledPreparingTrial == t {
		w.recalledPreparingTrial = nil
	}
}

// swapWithUnstartedTrial notes that a trial began that seemed to wait for a slot. So another trial has lost its slot: it waits for its program or data, which
// the worker need not have said. That trial may begin on another worker. If this takes the wrong one, its start corrects that.
func (s *State) swapWithUnstartedTrial(w *worker, began *sweeps.Trial) {
	if !w.isQueued(began) {
		return
	}
	waits := make(map[*sweeps.Trial]bool, len(w.queue))
	for _, q := range w.queue {
		waits[q.trial] = true
	}
	var lender *sweeps.Trial
	for key, t := range w.running {
		mayHaveLentSlot := t.Started.IsZero() && !waits[t] && w.gpuShares[key] == nil && w.exclusiveTrial != t && len(t.Machines) == 0
		if mayHaveLentSlot && (lender == nil || compareKeys(key, lender.TrialKey) < 0) {
			lender = t
		}
	}
	if lender == nil {
		return
	}
	sw, lenderSweep := s.sweeps[began.Sweep], s.sweeps[lender.Sweep]
	w.dequeue(began)
	w.enqueue(lender, lenderSweep.requestOf(lender))
	w.excessQueued = max(w.excessQueued, len(w.queue)-w.maxQueued())
	w.used = w.used.Add(sw.requestOf(began).needs).Sub(lenderSweep.requestOf(lender).needs)
	s.setHasSlotOn(w, sw, began, true)
	s.setHasSlotOn(w, lenderSweep, lender, false)
	if w.cordonReason != "" || w.unschedulableReason != "" || lenderSweep.suspendsOrExcludes(w) || lenderSweep.State == sweeps.SweepPaused {
		s.recallQueued(w, func(q *queuedTrial) bool { return q.trial == lender })
	}
	s.nothingToAssign = false
	s.index.update(w)
}

// fillLentSlots fills only the slots that trials have lent.
func (s *State) fillLentSlots(now time.Time) {
	if s.preparingCount == 0 {
		return
	}
	findWorker := func(now time.Time, sw *sweep) *worker {
		return s.findWorkerToQueueOnFunc(now, sw, func(w *worker) bool { return w.mayUseLentSlot(sw) })
	}
	for _, l := range s.priorityLevels(now, s.sweepOrder) {
		ready := slices.Clone(l.ready)
		for s.assignOneTrial(now, &ready, findWorker) { // until nothing fits
		}
	}
}

// lentSlots is how many of the worker's slots are free for queued trials, because their own trials wait for data.
func (w *worker) lentSlots() (n int) {
	for t := range w.preparingTrials {
		if !w.isQueued(t) && w.gpuShares[t.TrialKey] == nil {
			n++
		}
	}
	return n
}

// startableQueueLength is how many queued trials could start.
func (w *worker) startableQueueLength() (n int) {
	if len(w.preparingTrials) == 0 {
		return len(w.queue)
	}
	return countFunc(w.queue, func(q *queuedTrial) bool { return !w.preparingTrials[q.trial] })
}

// mayUseLentSlot reports whether the worker may queue a trial of the sweep for a slot that another sweep's trial has lent.
func (w *worker) mayUseLentSlot(sw *sweep) bool {
	hasLentSlot := len(w.preparingTrials) > 0 && w.startableQueueLength() < w.lentSlots()
	return hasLentSlot && !w.isPreparing(sw.ID) // otherwise it would wait for the same data
}

// isPreparing reports whether a trial of the sweep waits for its data or setup on the worker.
func (w *worker) isPreparing(id sweeps.SweepID) bool {
	for t := range w.preparingTrials {
		if t.Sweep == id {
			return true
		}
	}
	return false
}
