package coordinator

import (
	"maps"
	"slices"
	"sync"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// preparations are what attempts wait for before their processes start, as their workers say.
type preparations struct {
	mu      sync.Mutex
	byTrial map[sweeps.TrialKey]preparation
}

type preparation struct {
	attempt int
	reason  string
}

// OnPreparing says, in a sentence, what an attempt waits for before its process starts; empty if it waits no longer.
func (s *Session) OnPreparing(ref sweeps.AttemptRef, what string) {
	waits := what != ""
	waited := s.c.preparations.reasonForTrial(ref.TrialKey) != ""
	if waits != waited { // any other change only reports progress
		s.c.enqueueEvent(dispatch.AttemptPreparing{Worker: s.worker, Ref: ref, Waits: waits})
	}
	s.c.preparations.set(ref, what, func() bool { return s.c.fence.IsCurrentOn(s.worker, ref) })
}

// set records what an attempt waits for. It calls isCurrent under the lock, so that onCommit cannot miss an attempt that has just ended.
func (p *preparations) set(ref sweeps.AttemptRef, what string, isCurrent func() bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byTrial == nil {
		p.byTrial = map[sweeps.TrialKey]preparation{}
	}
	delete(p.byTrial, ref.TrialKey)
	if what != "" && isCurrent() {
		p.byTrial[ref.TrialKey] = preparation{ref.Attempt, what}
	}
}

// onCommit forgets the attempts that wait no longer.
func (p *preparations) onCommit(changes dispatch.Changes) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.byTrial) == 0 {
		return
	}
	for _, t := range changes.Trials {
		if t.State != sweeps.TrialRunning || !t.Started.IsZero() || t.Attempt != p.byTrial[t.TrialKey].attempt {
			delete(p.byTrial, t.TrialKey)
		}
	}
	maps.DeleteFunc(p.byTrial, func(key sweeps.TrialKey, _ preparation) bool {
		return slices.Contains(changes.RemovedSweeps, key.Sweep)
	})
}

// reasonForTrial returns what a trial waits for; empty if nothing is known.
func (p *preparations) reasonForTrial(key sweeps.TrialKey) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byTrial[key].reason
}

// reasonsInSweep returns what the trials of a sweep wait for, each thing once.
func (p *preparations) reasonsInSweep(id sweeps.SweepID) (list []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, x := range p.byTrial {
		if key.Sweep == id {
			list = append(list, x.reason)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
