package coordinator

import (
	"context"
	"fmt"
	"slices"

	"swath/coordinator/curves"
	"swath/sweeps"
)

// What an attempt used of its machine is kept apart from its metrics, so that no question about metrics meets it. The metric store
// has it under the attempt of another sweep.

// RecordUsage queues what an attempt has used of its machine since the last call. It is not acknowledged.
func (s *Session) RecordUsage(ctx context.Context, ref sweeps.AttemptRef, points []sweeps.Point) error {
	points = slices.DeleteFunc(points, func(p sweeps.Point) bool { return !sweeps.IsUsage(p.Metric) })
	if len(points) == 0 {
		return nil
	}
	return s.enqueuePoints(ctx, pointsRequest{worker: s.worker, out: &s.out, batch: curves.Batch{Ref: ref, First: curves.AfterRecorded, Points: points}, usage: true})
}

// ResourceUsageOf returns the summary of each series of what the latest attempt of a trial used of its machine.
func (c *Coordinator) ResourceUsageOf(t *sweeps.Trial) (map[string]sweeps.Summary, error) {
	m, err := c.metrics.Summaries(curves.UsageRef(t.LatestAttempt()))
	if err != nil {
		return nil, fmt.Errorf("summarize the resource usage of trial %s: %w", t.ID, err)
	}
	return m, nil
}
