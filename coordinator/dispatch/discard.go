package dispatch

import "swath/sweeps"

// Discard takes the results of finished trials out of their sweep: the trials are then cancelled, so nothing compares them or learns from
// them. With Undo the results come back.
type Discard struct {
	Sweep   *sweeps.Sweep // as in Remeasure
	Undo    bool
	Updates []TrialUpdate
	// With Undo, Best has the best checkpoints of the trials, which compete again under Policy.
	Best   []sweeps.KeptCheckpoint
	Policy Policy
}

func (Discard) event() {}

func (s *State) onDiscard(e Discard) error {
	sw, record, err := s.currentSweepRecord(e.Sweep, "trials were read")
	if err != nil {
		return err
	}
	from, to := sweeps.TrialFinished, sweeps.TrialCancelled
	if e.Undo {
		from, to = to, from
	}
	for _, m := range e.Updates {
		m.State = to
		record.Counts.Add(from, 1, -1)
		record.Counts.Add(to, 1, 1)
		removeFromBestCheckpoints(record, m.Ref.Index)
		s.trialUpdates = append(s.trialUpdates, m)
	}
	for _, k := range e.Best {
		addToBestCheckpoints(record, e.Policy, k)
	}
	s.dirtySweeps[record.ID] = record
	if sw != nil {
		s.invalidateProposal(sw) // the search may have learned from a result
	}
	return nil
}
