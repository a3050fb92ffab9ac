package coordinator

import (
	"sync"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// trialEnds passes the trials that have ended from the event loop to the ingest loop, whose pruners learn from complete trials.
// It also passes those that begin again, whose earlier values no longer count.
type trialEnds struct {
	mu    sync.Mutex
	ended map[sweeps.SweepID][]*sweeps.Trial // has a key for each sweep with a pruner
}

// collect starts collecting the ends of a sweep's trials.
func (e *trialEnds) collect(id sweeps.SweepID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ended == nil {
		e.ended = map[sweeps.SweepID][]*sweeps.Trial{}
	}
	e.ended[id] = nil
}

func (e *trialEnds) forget(id sweeps.SweepID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.ended, id)
}

// take returns the trials that have ended since the last call.
func (e *trialEnds) take(id sweeps.SweepID) []*sweeps.Trial {
	e.mu.Lock()
	defer e.mu.Unlock()
	list := e.ended[id]
	if list != nil {
		e.ended[id] = nil
	}
	return list
}

// update collects the ends among committed changes.
func (e *trialEnds) update(changes dispatch.Changes) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, t := range changes.Trials {
		if list, wanted := e.ended[t.Sweep]; wanted && (t.State.Terminal() || t.FreshAfter > 0) {
			clone := *t // the dispatcher keeps changing its own copy
			e.ended[t.Sweep] = append(list, &clone)
		}
	}
}
