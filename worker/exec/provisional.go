package exec

import (
	"sync"

	"swath/internal/memo"
	"swath/scrape"
	"swath/sweeps"
)

// ProvisionalReadings remembers which reading of a sweep's objective was replaced by a better curve in one of its trials, as the training
// loss is by the validation loss. Other trials of the sweep will probably replace it as well, so it must not stop them.
// The zero value is ready for use, by several goroutines.
type ProvisionalReadings struct {
	mu       sync.Mutex
	replaced memo.Cache[sweepMetric, scrape.Rank]
}

type sweepMetric struct {
	sweep  sweeps.SweepID
	metric string
}

// Mark learns from the source of a trial's objective, and marks the trial's new points as partial, so that they decide nothing, if that
// source is provisional.
func (r *ProvisionalReadings) Mark(sweep sweeps.SweepID, objective string, read Position, points []sweeps.Point) {
	of, from := sweepMetric{sweep, objective}, read.Sources[objective]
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

// Finished notes the source with which a trial ended successfully. That reading is final, for example because the script was edited.
func (r *ProvisionalReadings) Finished(sweep sweeps.SweepID, objective string, read Position) {
	of, from := sweepMetric{sweep, objective}, read.Sources[objective]
	r.mu.Lock()
	defer r.mu.Unlock()
	if replaced, _ := r.replaced.Get(of); from.Provisional(replaced) {
		r.replaced.Put(of, 0)
	}
}
