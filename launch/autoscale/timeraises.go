package autoscale

import (
	"context"
	"fmt"
	"regexp"

	"swath/launch"
	"swath/sweeps"
)

// After a trial has outlasted a job, all new jobs of its sweep request more time, because any of them may get that trial.

// announcedRaises returns the most raises that a warning about such a trial announces.
func announcedRaises(warnings sweeps.Warnings) (most int) {
	for _, w := range warnings {
		for raises := most + 1; raises <= launch.MaxTimeRaises; raises++ {
			if w.NextJobTime == fmt.Sprint(launch.TimeFactor(raises), "x") {
				most = raises
			}
		}
	}
	return most
}

// usedRaises returns the most raises among the jobs of a sweep's trials. Unlike the warnings, their names outlast the trials' retries.
func (k *Autoscaler) usedRaises(ctx context.Context, sweep string) (most int) {
	// After an error, the next trial that outlasts a job raises the time again.
	_, _, _ = k.client.QueryTrials(ctx, sweep, fmt.Sprintf("worker contains %q", launch.RaisesMarker), "", 0, func(t *sweeps.Trial) bool {
		most = max(most, launch.TimeRaisesOf(t.WorkerName))
		return true
	})
	return most
}

// timeRefusal matches the reasons of a stuck job that a QOS or an account finds too long.
var timeRefusal = regexp.MustCompile(`Wall|Min(ute)?sPer`)

// raiseTimes sets [launch.Need.TimeRaises] in the demands.
func (k *Autoscaler) raiseTimes(ctx context.Context, demands []launch.Demand, jobs []launch.ObservedJob) {
	for _, j := range jobs {
		if j.TimeRaises > 0 && j.State == launch.Stuck && !j.Foreign && timeRefusal.MatchString(j.Reason) {
			k.refuseRaise(j.Need, j.Reason)
		}
	}
	previous := k.timeRaises
	k.timeRaises = map[string]int{}
	for i, d := range demands {
		raises, isKnown := previous[d.Sweep]
		if !isKnown {
			raises = k.usedRaises(ctx, d.Sweep)
		}
		k.timeRaises[d.Sweep] = max(raises, d.WantedRaises)
		raises = min(k.timeRaises[d.Sweep], k.maxRaises(d.Need))
		demands[i].TimeRaises = raises
		if raises > 0 {
			k.printOnce(k.options.Note, "%s: a trial has outlasted its job, so %s%dx the original time", d.Sweep, sweeps.LongerJobsNotice, launch.TimeFactor(raises))
		}
	}
}

// maxRaises returns how often the time of a need may be raised.
func (k *Autoscaler) maxRaises(n launch.Need) int {
	if accepted, isLimited := k.AcceptedRaises[n.Time]; isLimited {
		return accepted
	}
	return launch.MaxTimeRaises
}

// refuseRaise records that the scheduler does not run jobs with the time of a need.
func (k *Autoscaler) refuseRaise(n launch.Need, reason string) {
	if n.TimeRaises <= k.maxRaises(n) {
		k.AcceptedRaises[n.Time] = n.TimeRaises - 1
		k.options.Warn("new jobs request less time again, because longer ones are refused%s", reasonSuffix(reason))
	}
}

// submitLongestAccepted submits a job, with fewer raises if the scheduler refuses it. The time is known to be the cause only if a shorter
// job is accepted.
func (k *Autoscaler) submitLongestAccepted(ctx context.Context, n launch.Need, join string) (string, error) {
	n.IsLongest = n.IsLongest || n.TimeRaises >= k.maxRaises(n)
	id, refusal := k.queue.Submit(ctx, n, join)
	if refusal == nil || n.TimeRaises == 0 {
		return id, refusal
	}
	shorter := n
	shorter.TimeRaises, shorter.IsLongest = n.TimeRaises-1, true
	id, err := k.submitLongestAccepted(ctx, shorter, join)
	if err == nil {
		k.refuseRaise(n, k.options.Message(refusal))
	}
	return id, err
}
