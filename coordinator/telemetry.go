package coordinator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"swath/sweeps"
)

// What an attempt used of its machine is kept apart from its metrics, so that no question about metrics meets it. The metric store
// has it under the attempt of another sweep.

// usageSweep is the sweep under which the store has what a sweep's trials used.
func usageSweep(id sweeps.SweepID) sweeps.SweepID { return id + "/" + sweeps.UsagePrefix }

func usageOf(ref sweeps.AttemptRef) sweeps.AttemptRef {
	ref.Sweep = usageSweep(ref.Sweep)
	return ref
}

// Usage queues what an attempt has used of its machine since the last call. It is not acknowledged.
func (s *Session) Usage(ctx context.Context, ref sweeps.AttemptRef, points []sweeps.Point) error {
	points = slices.DeleteFunc(points, func(p sweeps.Point) bool { return !sweeps.IsUsage(p.Metric) })
	if len(points) == 0 {
		return nil
	}
	return s.record(ctx, pointsRequest{session: s, batch: Batch{ref, Behind, points}, usage: true})
}

// UsageOf returns the summary of each series of what the latest attempt of a trial used of its machine.
func (c *Coordinator) UsageOf(t *sweeps.Trial) (map[string]sweeps.Summary, error) {
	m, err := c.metrics.Summaries(usageOf(t.Latest()))
	if err != nil {
		return nil, fmt.Errorf("summarize the resource usage of trial %s: %w", t.ID, err)
	}
	return m, nil
}

// readPoints calls fn with an attempt's points of a metric, or of a series in [sweeps.Usage]. A metric of the trial that has
// the name of such a series comes first.
func (c *Coordinator) readPoints(ref sweeps.AttemptRef, metric string, fn func(sweeps.Point) bool) error {
	found := false
	err := c.metrics.Read(ref, metric, func(p sweeps.Point) bool {
		found = true
		return fn(p)
	})
	if err != nil || found || !sweeps.IsUsage(metric) {
		return err
	}
	if metric == sweeps.UsagePrefix {
		metric = "" // all of them
	}
	return c.metrics.Read(usageOf(ref), metric, fn)
}

// advised is how the trials of a sweep could use their GPUs better.
type advised struct {
	list  []string
	ended int64     // how many trials had ended
	at    time.Time // when the list was made
}

// advise returns how the trials of a sweep could use their GPUs better, judging by some of them. Watchers ask often, so the
// answer is made again at most once a minute, and not for a sweep that has ended.
func (c *Coordinator) advise(sw *sweeps.Sweep) []string {
	const some = 8
	now := c.cfg.Now()
	known, has := c.advice.Get(sw.ID)
	if has && (sw.State.Terminal() && known.ended == sw.Counts.Ended() || now.Sub(known.at) < time.Minute) {
		return known.list
	}
	indices := make([]int64, 0, some)
	for i := range min(some, sw.Dispatched) {
		indices = append(indices, i*sw.Dispatched/min(some, sw.Dispatched))
	}
	known = advised{ended: sw.Counts.Ended(), at: now}
	var used []sweeps.ResourceUsage
	rows, err := c.store.Rows(sw.ID, indices)
	for _, t := range rows {
		if t == nil || t.Attempts() == 0 {
			continue
		}
		var points []sweeps.Point
		err = errors.Join(err, c.metrics.Read(usageOf(t.Latest()), "", func(p sweeps.Point) bool { points = append(points, p); return true }))
		used = append(used, sweeps.UsedBy(points))
	}
	if err != nil {
		c.cfg.Log.Warn("cannot compute the resource usage of a sweep's trials", "sweep", sw.Name, "err", err)
	}
	known.list = sweeps.Advise(used)
	c.advice.Put(sw.ID, known)
	return known.list
}
