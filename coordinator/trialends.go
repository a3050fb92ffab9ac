package coordinator

import (
	"sync"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// trialEnds passes the trials that have ended from the event loop to the ingest loop, whose pruners learn from complete trials.
// It also passes those that begin again, whose earlier values no longer count.
type trialEnds struct {
	mu      sync.Mutex
	bySweep map[sweeps.SweepID][]*sweeps.Trial // has a key for each sweep with a pruner
}

// startCollecting starts collecting the ends of a sweep's trials.
func (e *trialEnds) startCollecting(id sweeps.SweepID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.bySweep == nil {
		e.bySweep = map[sweeps.SweepID][]*sweeps.Trial{}
	}
	e.bySweep[id] = nil
}

func (e *trialEnds) forget(id sweeps.SweepID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.bySweep, id)
}

// take returns the trials that have ended since the last call.
func (e *trialEnds) take(id sweeps.SweepID) []*sweeps.Trial {
	e.mu.Lock()
	defer e.mu.Unlock()
	list := e.bySweep[id]
	if list != nil {
		e.bySweep[id] = nil
	}
	return list
}

// onCommit collects the ends among committed changes.
func (e *trialEnds) onCommit(changes dispatch.Changes) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range changes.Trials {
		if list, wanted := e.bySweep[t.Sweep]; wanted && (t.State.Terminal() || t.FreshAfter > 0) {
			clone := *t // the dispatcher keeps changing its own copy
			e.bySweep[t.Sweep] = append(list, &clone)
		}
	}
}
