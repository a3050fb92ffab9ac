package autoscale

import (
	"context"
	"maps"
	"slices"
	"time"

	"swath/launch"
	"swath/sweeps"
)

// If workers cannot restore the checkpoints of a sweep's waiting trials, for example because shared storage is down, the next job probably
// cannot either. Only a job can find out that the storage is back, so single ones are submitted at growing intervals.

const (
	firstProbeGap = 30 * time.Second
	maxProbeGap   = 10 * time.Minute
)

// probe says when a sweep may get its next job.
type probe struct {
	Next time.Time     `json:"next"`
	Gap  time.Duration `json:"gap"`
}

// limitProbes removes the jobs from submit that would come too soon for such sweeps.
func (k *Autoscaler) limitProbes(ctx context.Context, demands, submit []launch.Demand) []launch.Demand {
	maps.DeleteFunc(k.Probes, func(sweep string, _ probe) bool { return k.statusIfStalled(ctx, sweep) == nil })
	stalled := map[string]bool{}
	for _, d := range submit {
		if _, known := stalled[d.Sweep]; !known {
			st := k.statusIfStalled(ctx, d.Sweep)
			stalled[d.Sweep] = st != nil && !slices.ContainsFunc(demands, func(all launch.Demand) bool { // new trials need no checkpoint
				return all.Sweep == d.Sweep && all.WaitingTrials > st.Counts.Retrying
			})
		}
	}
	now := k.options.Now()
	return slices.DeleteFunc(submit, func(d launch.Demand) bool {
		p := k.Probes[d.Sweep]
		if !stalled[d.Sweep] {
			return false
		}
		if now.Before(p.Next) {
			return true
		}
		p.Gap = min(max(2*p.Gap, firstProbeGap), maxProbeGap)
		k.Probes[d.Sweep] = probe{now.Add(p.Gap), p.Gap}
		return false
	})
}

// statusIfStalled returns the status of a sweep if its trials wait for their checkpoints and none of them trains; otherwise nil.
func (k *Autoscaler) statusIfStalled(ctx context.Context, sweep string) *sweeps.SweepStatus {
	st, err := k.client.Sweep(ctx, sweep)
	if err != nil || st.State != sweeps.SweepRunning || !st.AllWarnings.Has(sweeps.WarnUnrestored) ||
		slices.ContainsFunc(st.Running, func(t *sweeps.Trial) bool { return !t.Started.IsZero() }) {
		return nil
	}
	return st
}
