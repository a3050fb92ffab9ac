package progress

import (
	"sync"
	"time"

	"swath/cli/sweepfile"
	"swath/coordinator"
	"swath/internal/memo"
	"swath/sweeps"
)

// Estimator gives the dashboard the estimate of [TrialTimes.ETA], in the coordinator's process. The zero value is ready for concurrent use.
type Estimator struct {
	bySweep memo.Cache[fileVersion, *estimateInputs]
}

type fileVersion struct {
	sweep sweeps.SweepID
	edits int
}

// estimateInputs are kept between the estimates of a sweep, because open pages ask every second.
type estimateInputs struct {
	mu       sync.Mutex
	file     *sweepfile.File
	times    TrialTimes
	finished int64     // how many trials had finished when times was read
	nextRead time.Time // not before then
}

// The times come from a sweep's latest trials. The pause between two reads grows with their number, because the sweep has priority.
const (
	maxEstimatedTrials = 1000
	pausePerTrialRead  = 10 * time.Millisecond
)

// TimeLeft estimates the remaining time of a sweep whose status has its running trials; 0 if no estimate is possible.
func (e *Estimator) TimeLeft(c *coordinator.Coordinator, st *sweeps.SweepStatus, at time.Time) time.Duration {
	in := e.bySweep.GetOrCompute(fileVersion{st.ID, len(st.Versions)}, func() *estimateInputs { return &estimateInputs{} })
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.update(c, st, at) != nil {
		return 0
	}
	eta, ok := in.times.ETA(st, in.file, at)
	if !ok {
		return 0
	}
	return eta.timeLeft
}

func (in *estimateInputs) update(c *coordinator.Coordinator, st *sweeps.SweepStatus, at time.Time) (err error) {
	if in.file == nil {
		if in.file, err = sweepfile.ParseRecorded(st); err != nil {
			return err
		}
	}
	if in.finished != st.Counts.Finished && !at.Before(in.nextRead) {
		var indices []int64
		for i := max(0, st.Next-maxEstimatedTrials); i < st.Next; i++ {
			indices = append(indices, i)
		}
		trials, err := c.TrialsAt(st.ID, indices)
		if err != nil {
			return err
		}
		in.times = TrialTimes{curves: in.times.curves}
		for _, t := range trials {
			in.times.add(t)
		}
		in.finished, in.nextRead = st.Counts.Finished, at.Add(time.Duration(len(trials))*pausePerTrialRead)
	}
	in.times.updateCurveTimings(st, in.file, at, func(t *sweeps.Trial, metric string) (points []sweeps.Point) {
		_ = c.EachPoint(t.TrialKey, metric, func(p sweeps.Point) bool { // without them, the estimate is only rougher
			points = append(points, p)
			return true
		})
		return points
	})
	return nil
}
