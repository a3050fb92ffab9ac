package dispatch

import "swath/sweeps"

// reuseResult records the trial at the cursor as finished, with the result of another.
func (s *State) reuseResult(sw *sweep, p sweeps.PlannedTrial, origin *sweeps.Trial) *sweeps.Trial {
	t := &sweeps.Trial{
		TrialKey: sweeps.TrialKey{Sweep: sw.ID, Index: p.Index}, ID: p.ID, Params: p.Params,
		Worker: origin.Worker, WorkerName: origin.WorkerName,
		Assigned: origin.Assigned, Started: origin.Started, Ended: origin.Ended,
		Outcome: origin.Outcome, Metrics: origin.Metrics, ReusedFrom: origin.ReusedFrom, Run: origin.Run,
	}
	sw.Next++
	sw.DispatchedTrials++
	sw.ReusedTrials++
	sw.RecordWhetherFilesVary(t.Run)
	if hint := t.Outcome.Hint; hint.Kind == sweeps.WarnUnlistedLimit {
		s.warn(sw, t, sweeps.NewWarning(hint.Kind, hint.Text))
	}
	s.setTrialState(sw, t, sweeps.TrialFinished)
	return t
}

// endReuse separates a trial that will have its own result from the one whose result it has reused, if any.
func (sw *sweep) endReuse(t *sweeps.Trial) {
	if t.IsReused() {
		sw.ReusedTrials--
		t.ReusedFrom = sweeps.Origin{}
	}
}

// countFinishedWithoutReuse is how many of the sweep's trials finished by running. Reused results say
// nothing about the present workers.
func (sw *sweep) countFinishedWithoutReuse() int64 { return sw.Counts.Finished - sw.ReusedTrials }
