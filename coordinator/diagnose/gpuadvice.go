package diagnose

import (
	"errors"
	"time"

	"swath/sweeps"
)

// cachedGPUAdvice is how the trials of a sweep could use their GPUs better.
type cachedGPUAdvice struct {
	list        []string
	endedTrials int64     // how many trials had ended
	at          time.Time // when the list was made
}

// GPUAdvice returns how the trials of a sweep could use their GPUs better, judging by some of them. Watchers ask often, so the
// answer is made again at most once a minute, and not for a sweep that has ended.
func (c *Checks) GPUAdvice(sw *sweeps.Sweep, mayShare bool) []string {
	const sampleSize = 8
	now := c.Now()
	known, has := c.advice.Get(sw.ID)
	isFinal := sw.State.Terminal() && known.endedTrials == sw.Counts.Ended()
	if has && (isFinal || now.Sub(known.at) < time.Minute) {
		return known.list
	}
	indices := make([]int64, 0, sampleSize)
	for i := range min(sampleSize, sw.DispatchedTrials) {
		indices = append(indices, i*sw.DispatchedTrials/min(sampleSize, sw.DispatchedTrials))
	}
	known = cachedGPUAdvice{endedTrials: sw.Counts.Ended(), at: now}
	var used []sweeps.ResourceUsage
	rows, err := c.Store.Rows(sw.ID, indices)
	for _, t := range rows {
		if t == nil || t.Attempts() == 0 {
			continue
		}
		var points []sweeps.Point
		err = errors.Join(err, c.ReadUsage(t.LatestAttempt(), func(p sweeps.Point) bool { points = append(points, p); return true }))
		used = append(used, sweeps.SummarizeUsage(points))
	}
	if err != nil {
		c.Log.Warn("cannot compute the resource usage of a sweep's trials", "sweep", sw.Name, "err", err)
	}
	known.list = sweeps.GPUUsageAdvice(used, mayShare)
	c.advice.Put(sw.ID, known)
	return known.list
}
