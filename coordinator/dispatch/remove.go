package dispatch

import (
	"fmt"
	"maps"

	"swath/sweeps"
)

// onRemove removes a sweep that has ended. The store knows which sweeps reuse its results.
// Here the removal is refused only while a reuse is not written yet. A sweep that was about
// to reuse a result runs the trial itself.
func (s *State) onRemove(e Remove) error {
	sw, err := s.findActiveSweep(e.Sweep)
	if err != nil {
		return err
	}
	if sw != nil {
		return fmt.Errorf("%w: sweep %q is %s, and has not ended; hint: cancel it first", sweeps.ErrConflict, sw.Name, sw.State)
	}
	for _, t := range s.dirtyTrials {
		if t.ReusedFrom.Sweep == e.Sweep {
			return fmt.Errorf("%w: another sweep is about to reuse a result of sweep %q; hint: try again", sweeps.ErrConflict, t.ReusedFrom.SweepName)
		}
	}
	for _, other := range s.sweepOrder {
		for i, entry := range other.window.trials {
			if entry.origin != nil && entry.origin.ReusedFrom.Sweep == e.Sweep {
				other.window.trials[i].origin = nil
			}
		}
	}
	maps.DeleteFunc(s.names, func(_ string, id sweeps.SweepID) bool { return id == e.Sweep })
	delete(s.knownSweeps, e.Sweep)
	s.removedSweeps = append(s.removedSweeps, e.Sweep)
	return nil
}
