package autoscale

import (
	"context"
	"slices"
	"strings"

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

// nodesToAvoid returns [launch.Need.AvoidNodes] for a job. It is empty unless a trial of the sweep has started on another node, because the
// job might otherwise wait forever.
func (k *Autoscaler) nodesToAvoid(ctx context.Context, d launch.Demand, demands []launch.Demand) string {
	if k.options.Node == nil {
		return ""
	}
	known := map[string]string{} // nodes, by the name of a worker
	nodeOf := func(worker string) string {
		if _, has := known[worker]; !has && strings.HasPrefix(worker, k.options.Kind+"-") {
			known[worker] = k.options.Node(worker[strings.LastIndex(worker, "-")+1:])
		}
		return known[worker]
	}
	var nodes []string
	for _, exclusion := range d.Exclusions {
		node := nodeOf(exclusion.Name)
		isNew := node != "" && !slices.Contains(nodes, node)
		if isNew && allExclude(demands, d.Need, func(x launch.Exclusion) bool { return nodeOf(x.Name) == node }) {
			nodes = append(nodes, node)
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	otherWorks := false
	// After an error, no other node is known to work.
	_, _, _ = k.client.QueryTrials(ctx, d.Sweep, `state != "failed"`, "", 0, func(t *sweeps.Trial) bool {
		node := nodeOf(t.WorkerName)
		otherWorks = !t.Started.IsZero() && node != "" && !slices.Contains(nodes, node)
		return !otherWorks
	})
	if !otherWorks {
		return ""
	}
	return strings.Join(nodes, ",")
}
