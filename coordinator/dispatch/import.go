package dispatch

import (
	"time"

	"swath/sweeps"
)

// Import records a sweep that has ended elsewhere, with all of its trials. Like Submit, it may be
// repeated, and it is refused if the name is taken.
type Import struct {
	Sweep  *sweeps.Sweep
	Trials []*sweeps.Trial
	// IsRestore says that the sweep was removed and comes back from a backup. The store has its trials already.
	IsRestore bool
}

func (Import) event() {}

func (s *State) onImport(now time.Time, e Import) error {
	if known, err := s.checkNewSweep(e.Sweep); known || err != nil {
		return err
	}
	if e.IsRestore {
		s.restoredSweeps = append(s.restoredSweeps, e.Sweep.ID)
	} else {
		e.Sweep.Created, e.Sweep.Ended = now, now
	}
	s.names[e.Sweep.Name] = e.Sweep.ID
	s.knownSweeps[e.Sweep.ID] = true
	s.dirtySweeps[e.Sweep.ID] = e.Sweep
	for _, t := range e.Trials {
		s.dirtyTrials[t.TrialKey] = t
	}
	return nil
}
