package dispatch

import (
	"cmp"
	"slices"
	"time"

	"swath/sweeps"
)

// lostWorker is a worker that went away without announcing it.
type lostWorker struct {
	sweeps.Worker
	since time.Time
}

// Workers lists the workers, by name.
func (s *State) Workers() []sweeps.WorkerStatus {
	list := make([]sweeps.WorkerStatus, 0, len(s.workers))
	for _, w := range s.workers {
		var exclusions []string
		var excludedBy []sweeps.SweepID
		for _, sw := range s.sweepOrder {
			if sw.excludes(w) {
				exclusions = append(exclusions, sw.describeExclusion(w))
				excludedBy = append(excludedBy, sw.ID)
			} else if s.avoidsAfterStartFailures(sw, w) {
				exclusions = append(exclusions, sw.describeStartFailure(w))
			}
		}
		list = append(list, sweeps.WorkerStatus{
			Worker: s.workerWithGPUFaults(w), Connected: w.connected, Leaving: w.leaving, NoTrials: cmp.Or(w.unschedulableReason, w.cordonReason), Running: w.activeTrialCount(),
			Exclusions: exclusions, ExcludedBy: excludedBy,
		})
	}
	slices.SortFunc(list, func(a, b sweeps.WorkerStatus) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return list
}
