package worker

import (
	"sync"

	"swath/internal/memo"
	"swath/scrape"
	"swath/sweeps"
)

// provisionalReadings remembers which reading of a sweep's objective was replaced by a better curve in one of its trials, as the training
// loss is by the validation loss. Other trials of the sweep will probably replace it as well, so it must not stop them.
type provisionalReadings struct {
	mu       sync.Mutex
	replaced memo.Cache[sweepMetric, scrape.Rank]
}

type sweepMetric struct {
	sweep  sweeps.SweepID
	metric string
}

// mark learns from the source of a trial's objective, and marks the trial's new points as partial, so that they decide nothing, if that
// source is provisional.
func (r *provisionalReadings) mark(of sweepMetric, from scrape.Source, points []sweeps.Point) {
	r.mu.Lock()
	defer r.mu.Unlock()
	replaced, _ := r.replaced.Get(of)
	if from.Superseded() > replaced {
		replaced = from.Superseded()
		r.replaced.Put(of, replaced)
	}
	if !from.Provisional(replaced) {
		return
	}
	for i := range points {
		if points[i].Metric == of.metric {
			points[i].Partial = true
		}
	}
}

// finished notes the source with which a trial ended successfully. That reading is final, for example because the script was edited.
func (r *provisionalReadings) finished(of sweepMetric, from scrape.Source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if replaced, _ := r.replaced.Get(of); from.Provisional(replaced) {
		r.replaced.Put(of, 0)
	}
}

// objective returns the objective of the reporter's sweep, and the source from which the attempt's values are read.
func (r *reporter) objective() (sweepMetric, scrape.Source) {
	metric := r.at.task.Objective
	return sweepMetric{r.at.start.Ref.Sweep, metric}, r.read().Sources[metric]
}
