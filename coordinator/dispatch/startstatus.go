package dispatch

import (
	"slices"

	"swath/sweeps"
)

// IsStarting reports whether nothing blocks a sweep: one of its trials has a slot on a connected worker, or the coordinator is choosing
// its next trials. The sweep may still have no process, for example while a worker preloads imports.
func (s *State) IsStarting(id sweeps.SweepID) bool {
	sw := s.sweeps[id]
	if sw == nil || sw.State != sweeps.SweepRunning || sw.Outage.IsActive() {
		return false
	}
	for _, t := range sw.running {
		if w := s.workers[t.Worker]; w != nil && w.connected && !w.isQueued(t) {
			return true
		}
	}
	awaitsProposal := sw.proposal.question != 0 && sw.proposal.answer == nil && !sw.proposal.exhausted
	return sw.roundQuestion != 0 || sw.objectiveQuestion.number != 0 || awaitsProposal
}

// IsQueued reports whether a sweep only waits its turn: other trials occupy a worker that could run its next trial.
func (s *State) IsQueued(id sweeps.SweepID) bool {
	sw := s.sweeps[id]
	if sw == nil || !s.isDispatching(sw) || sw.Outage.IsActive() || sw.machinesPerTrial() > 1 {
		return false
	}
	for _, t := range sw.running {
		if w := s.workers[t.Worker]; w != nil && w.connected && w.isQueued(t) {
			return true
		}
	}
	return s.quotaBlockReason(sw) == "" && slices.ContainsFunc(s.sortedWorkers, func(w *worker) bool {
		isUsable := w.acceptsTrials() && w.suits(sw.request) && !s.avoidsWorker(sw, w)
		lacksGPU := w.effectiveNeeds(sw.request.needs).WantsGPU() && explainUnavailableGPUs(sw, []*worker{w}) != nil
		return isUsable && !lacksGPU && w.busySlots() > 0 && !w.fitsNow(sw.request)
	})
}
