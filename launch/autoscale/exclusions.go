package autoscale

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"swath/launch"
	"swath/sweeps"
)

// allExclude reports whether sweeps wait for jobs with a need, and each of them has an exclusion that matches.
func allExclude(demands []launch.Demand, need launch.Need, matches func(launch.Exclusion) bool) (waits bool) {
	for _, d := range demands {
		if d.Need != need {
			continue
		}
		if !slices.ContainsFunc(d.Exclusions, matches) {
			return false
		}
		waits = true
	}
	return waits
}

// markExcludedJobs marks the jobs that no waiting sweep can use, so that they do not count as free slots.
func (k *Autoscaler) markExcludedJobs(jobs []launch.ObservedJob, workers []sweeps.WorkerStatus, demands []launch.Demand) {
	for i, j := range jobs {
		for _, w := range workers {
			if isWorkerOfJob(w, j.ID) {
				excluded := allExclude(demands, j.Need, func(x launch.Exclusion) bool { return x.Worker == string(w.ID) })
				k.Jobs[j.ID].Excluded = excluded
				jobs[i].Busy = j.Busy || excluded
			}
		}
	}
}

// The delays between jobs that may get a broken node.
const minRetryDelay, maxRetryDelay = time.Minute, time.Hour

// backOffStreak is the ExcludedStreak from which replacements are delayed. The first one may only have filled the broken node.
const backOffStreak = 2

// countExcludedJobs updates ExcludedStreak with the outcomes of replacements. It returns an error if the launcher should back off.
func (k *Autoscaler) countExcludedJobs(ctx context.Context) error {
	for _, id := range slices.Sorted(maps.Keys(k.Jobs)) {
		job := k.Jobs[id]
		if !job.AfterExclusion {
			continue
		}
		if !job.Excluded {
			if k.ExcludedStreak > 0 && job.Busy && k.hasStartedTrial(ctx, id, job.Sweep) {
				k.ExcludedStreak, job.AfterExclusion = 0, false
			}
			continue
		}
		for _, other := range k.Jobs { // jobs that were in the queue together count once
			other.AfterExclusion = false
		}
		k.ExcludedStreak++
		if k.ExcludedStreak < backOffStreak {
			return nil
		}
		k.postponeReplacement()
		err := fmt.Errorf("the worker of job %s was excluded from the waiting sweeps", id)
		k.FailureStreak = max(k.FailureStreak, k.ExcludedStreak)
		k.Failures[job.Sweep] = k.options.Message(err)
		return err
	}
	return nil
}

// postponeReplacement begins a delay that doubles with each excluded replacement.
func (k *Autoscaler) postponeReplacement() {
	if k.ExcludedStreak >= backOffStreak {
		doublings := min(k.ExcludedStreak, maxFailed) - backOffStreak
		k.NextReplacement = k.options.Now().Add(minRetryDelay << doublings)
	}
}

func (k *Autoscaler) isReplacementDelayed() bool {
	return k.ExcludedStreak >= backOffStreak && k.options.Now().Before(k.NextReplacement)
}

// limitReplacements allows one job per delay for sweeps with exclusions while replacements keep being excluded. Excluded jobs are left to
// their idle exit: while they occupy a broken node, the scheduler has to choose another.
func (k *Autoscaler) limitReplacements(submit []launch.Demand) (allowed []launch.Demand) {
	mustWait := k.isReplacementDelayed()
	for _, d := range submit {
		if len(d.Exclusions) > 0 && k.ExcludedStreak >= backOffStreak {
			if mustWait {
				continue
			}
			mustWait = true
		}
		allowed = append(allowed, d)
	}
	return allowed
}
