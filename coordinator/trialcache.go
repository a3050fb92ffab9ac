package coordinator

import (
	"cmp"
	"slices"
	"sync"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// trialCache caches the trials of sweeps that search, and of the sweeps that their search learns from. Reading all trials
// from the store for each proposal would take longer with every trial.
type trialCache struct {
	mu     sync.Mutex
	sweeps map[sweeps.SweepID]*cachedTrials
}

// cachedTrials are the cached trials of a sweep, by index.
type cachedTrials struct {
	trials              []*sweeps.Trial
	isLoaded            bool
	committedDuringLoad []*sweeps.Trial // trials committed while the others are being read
}

// maxCachedSweeps bounds how many sweeps are cached.
const maxCachedSweeps = 16

// trials returns the trials of a sweep as they were last committed. It calls read if they are not cached.
func (m *trialCache) trials(id sweeps.SweepID, read func(sweeps.SweepID) ([]*sweeps.Trial, error)) ([]*sweeps.Trial, error) {
	m.mu.Lock()
	if r := m.sweeps[id]; r != nil && r.isLoaded {
		defer m.mu.Unlock()
		return slices.Clone(r.trials), nil
	}
	if m.sweeps == nil || len(m.sweeps) >= maxCachedSweeps {
		m.sweeps = map[sweeps.SweepID]*cachedTrials{}
	}
	r := &cachedTrials{}
	m.sweeps[id] = r
	m.mu.Unlock()
	list, err := read(id)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		if m.sweeps[id] == r {
			delete(m.sweeps, id)
		}
		return nil, err
	}
	r.trials, r.isLoaded = list, true
	for _, t := range r.committedDuringLoad {
		r.put(t)
	}
	r.committedDuringLoad = nil
	return slices.Clone(r.trials), nil
}

// put adds a trial, or replaces the trial with the same index.
func (r *cachedTrials) put(t *sweeps.Trial) {
	i, is := slices.BinarySearchFunc(r.trials, t.Index, func(t *sweeps.Trial, index int64) int { return cmp.Compare(t.Index, index) })
	if is {
		r.trials[i] = t
	} else {
		r.trials = slices.Insert(r.trials, i, t)
	}
}

// onCommit applies committed changes.
func (m *trialCache) onCommit(changes dispatch.Changes) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.sweeps) == 0 {
		return
	}
	for _, t := range changes.Trials {
		r := m.sweeps[t.Sweep]
		if r == nil {
			continue
		}
		clone := *t // the dispatcher keeps changing its own copy
		if r.isLoaded {
			r.put(&clone)
		} else {
			r.committedDuringLoad = append(r.committedDuringLoad, &clone)
		}
	}
	for _, sw := range changes.Sweeps {
		if sw.State.Terminal() {
			delete(m.sweeps, sw.ID)
		}
	}
	for _, id := range changes.RemovedSweeps {
		delete(m.sweeps, id)
	}
	for _, r := range changes.TrialUpdates {
		delete(m.sweeps, r.Ref.Sweep)
	}
}

// clear empties the cache: after a failed commit the store may have changes that onCommit never saw.
func (m *trialCache) clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sweeps = nil
}
