package coordinator

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// hardwareWarnings warns if a sweep compares the times of trials that ran on different kinds of workers.
func (c *Coordinator) hardwareWarnings(sw *sweeps.Sweep, file *spec.Spec) sweeps.Warnings {
	measured, _ := c.curves.MeasuredMetrics(sw.ID, file) // MetricWarnings logs the error
	if sw.Counts.Finished == 0 || !slices.Contains(measured, sweeps.MeasuredDuration) {
		return nil
	}
	trials, err := c.trialCache.trials(sw.ID, c.readAllTrials)
	if err != nil { // the rest of the status does not depend on it
		c.cfg.Log.Warn("cannot compare the workers of trials", "sweep", sw.Name, "err", err)
	}
	kinds := map[string]bool{}
	for _, t := range trials {
		if t.State != sweeps.TrialFinished || t.Metrics[sweeps.MeasuredDuration].Count == 0 {
			continue
		}
		for _, a := range t.AllAttempts() {
			if a.Run != nil && a.Run.CPUModel != "" && !t.StartedOverSince(a.Attempt) {
				kinds[a.Run.Hardware()] = true
			}
		}
	}
	if len(kinds) < 2 {
		return nil
	}
	return sweeps.Warnings{{
		Kind: sweeps.WarnTiming, Trial: sweeps.WholeSweep,
		Problem: fmt.Sprintf("the values of %s come from different kinds of workers: %s", sweeps.MeasuredDuration, strings.Join(slices.Sorted(maps.Keys(kinds)), "; ")),
		Fix:     "for comparable times, select one kind with `requires` in the sweep file",
	}}
}
