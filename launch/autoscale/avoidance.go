package autoscale

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"swath/launch"
	"swath/sweeps"
)

// Jobs avoid the nodes of excluded workers. But starts may fail only for a while, and only a job can find out that a node works again. So
// at growing intervals, one job is a try: it does not avoid the nodes on which starts have failed.

// avoidance is the history of a sweep's exclusions.
type avoidance struct {
	Seen    map[string]time.Time `json:"seen"` // when each exclusion was first seen, by the name of its worker
	NextTry time.Time            `json:"next_try"`
	Delay   time.Duration        `json:"delay"`
}

func (a *avoidance) postponeTry(now time.Time) {
	a.Delay = min(max(minRetryDelay, 2*a.Delay), maxRetryDelay)
	a.NextTry = now.Add(a.Delay)
}

// updateAvoidances records new exclusions, and forgets those that were lifted or whose sweep has ended.
func (k *Autoscaler) updateAvoidances(ctx context.Context, demands []launch.Demand) {
	now := k.options.Now()
	for _, d := range demands {
		if len(d.Exclusions) == 0 || k.options.Node == nil {
			delete(k.Avoidances, d.Sweep)
			continue
		}
		a := k.Avoidances[d.Sweep]
		if a == nil {
			a = &avoidance{}
			a.postponeTry(now)
			k.Avoidances[d.Sweep] = a
		}
		seen := map[string]time.Time{}
		for _, x := range d.Exclusions {
			seen[x.Name] = a.Seen[x.Name]
			if seen[x.Name].IsZero() {
				seen[x.Name] = now
			}
		}
		a.Seen = seen
	}
	if len(k.Avoidances) == 0 {
		return
	}
	all, err := k.client.Sweeps(ctx)
	maps.DeleteFunc(k.Avoidances, func(name string, _ *avoidance) bool {
		return err == nil && !slices.ContainsFunc(all, func(sw *sweeps.SweepStatus) bool { return sw.Name == name && !sw.State.Terminal() })
	})
}

// isNodeTryDue reports whether the next job for a demand should be a try. None is needed while an excluded job runs, because the
// coordinator tries its worker, or while a job that does not avoid the nodes is waiting.
func (k *Autoscaler) isNodeTryDue(ctx context.Context, d launch.Demand, jobs []launch.ObservedJob, demands []launch.Demand) bool {
	a := k.Avoidances[d.Sweep]
	if a == nil || k.options.Now().Before(a.NextTry) {
		return false
	}
	for _, j := range jobs {
		job := k.Jobs[j.ID]
		mayGetNode := j.State == launch.Waiting && !job.AvoidsNodes
		if j.Need == d.Need && (mayGetNode || (job.Excluded && j.Present)) {
			return false
		}
	}
	return k.nodesToAvoid(ctx, d, demands, true) != k.nodesToAvoid(ctx, d, demands, false)
}

// replaceAvoidingJobs makes room for the tries that are due, if waiting jobs already cover the demand or use up the limit.
func (k *Autoscaler) replaceAvoidingJobs(ctx context.Context, plan *launch.Plan, jobs []launch.ObservedJob, demands []launch.Demand) {
	for _, d := range demands {
		getsJob := slices.ContainsFunc(plan.Submit, func(s launch.Demand) bool { return s.Need == d.Need })
		if getsJob || k.isReplacementDelayed() || !slices.ContainsFunc(d.Exclusions, func(x launch.Exclusion) bool { return x.StartFailed }) {
			continue
		}
		usefulJobs, newest := 0, "" // the newest loses the least time in the queue
		for _, j := range jobs {
			if j.Need != d.Need || k.Jobs[j.ID].Excluded || plan.Cancel[j.ID] != "" {
				continue
			}
			usefulJobs++
			isUnstarted := (j.State == launch.Waiting || j.State == launch.Stuck) && !j.Present
			if isUnstarted && k.Jobs[j.ID].AvoidsNodes {
				newest = j.ID
			}
		}
		// The only job keeps its place, or on a busy cluster, none would ever reach a healthy node.
		if usefulJobs > 1 && newest != "" && k.isNodeTryDue(ctx, d, jobs, demands) {
			plan.Cancel[newest] = launch.AvoidsNodes
			plan.Submit = append(plan.Submit, d)
		}
	}
}

// nodesToAvoid returns [launch.Need.AvoidNodes] for a job. It is empty unless a trial of the sweep has started on another node, because the
// job might otherwise wait forever.
func (k *Autoscaler) nodesToAvoid(ctx context.Context, d launch.Demand, demands []launch.Demand, isTry bool) string {
	a := k.Avoidances[d.Sweep]
	if a == nil {
		return ""
	}
	known := map[string]string{} // nodes, by the name of a worker
	nodeOf := func(worker string) string {
		if _, has := known[worker]; !has && strings.HasPrefix(worker, k.options.Kind+"-") {
			known[worker] = k.options.Node(worker[strings.LastIndex(worker, "-")+1:])
		}
		return known[worker]
	}
	lastStart := map[string]time.Time{} // by node
	// After an error, no other node is known to work.
	_, _, _ = k.client.QueryTrials(ctx, d.Sweep, `state != "failed"`, "", 0, func(t *sweeps.Trial) bool {
		node := nodeOf(t.WorkerName)
		if node != "" && t.Started.After(lastStart[node]) {
			lastStart[node] = t.Started
		}
		return true
	})
	var nodes []string
	for _, exclusion := range d.Exclusions {
		node := nodeOf(exclusion.Name)
		// The exclusion outlasts a repair if the job that found it had another worker ID.
		isRepaired := lastStart[node].After(a.Seen[exclusion.Name])
		if exclusion.StartFailed && (isTry || isRepaired) {
			continue
		}
		isNew := node != "" && !slices.Contains(nodes, node)
		if isNew && allExclude(demands, d.Need, func(x launch.Exclusion) bool { return nodeOf(x.Name) == node }) {
			nodes = append(nodes, node)
		}
	}
	for node := range lastStart {
		if !slices.Contains(nodes, node) {
			return strings.Join(nodes, ",")
		}
	}
	return ""
}
