package autoscale

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"swath/internal/bytesize"
	"swath/launch"
	"swath/sweeps"
	"swath/sweeps/spec"
	"swath/worker/exec"
)

// Demands returns the workers that waiting trials need, the highest priority first. unmet explains, by name, the sweeps that no job can
// serve.
func Demands(
	ctx context.Context, cl Coordinator, queue launch.Queue, slots int, labels map[string]string, oomJobs []string,
) (list []launch.Demand, unmet map[string]string, err error) {
	all, err := cl.Sweeps(ctx)
	if err != nil {
		return nil, nil, err
	}
	unmet = map[string]string{}
	for _, sw := range all {
		if sw.State != sweeps.SweepRunning {
			continue
		}
		full, err := cl.Sweep(ctx, string(sw.ID)) // with its file
		if err != nil {
			return nil, nil, err
		}
		s, _, err := spec.ReadSweep(full.Sweep)
		if err != nil {
			continue // no trial of the sweep starts, and status says why
		}

		// A sweep that waits for another one needs no workers yet.
		if slices.ContainsFunc(all, func(other *sweeps.SweepStatus) bool {
			return !other.State.Terminal() && (slices.Contains(s.After, other.Name) || slices.Contains(s.After, string(other.ID)))
		}) {
			continue
		}
		waiting := full.Total - full.Counts.Ended() - full.Begun
		if full.Total < 0 { // the number of trials is unknown
			waiting = math.MaxInt32
		}
		if limit := int64(s.MaxConcurrentTrials); limit > 0 {
			waiting = min(waiting, limit-full.Begun)
		}
		if machines := int64(s.Resources.Machines); machines > 1 && waiting > 0 {
			waiting = machines * max(waiting, int64(slots)) // a worker takes part in a trial once
		}
		if waiting <= 0 {
			continue
		}
		if requirement := s.UnsatisfiableRequirement(labels); requirement != "" {
			unmet[full.Name] = fmt.Sprintf("%s gets no jobs, because it requires %s\nhint: label the workers with --label NAME=VALUE", full.Name, requirement)
			continue
		}
		d := launch.Demand{Need: needOf(s, full.LargestRequest, slots), WaitingTrials: waiting, Sweep: full.Name, MayUseGPU: !s.TrialResources().WantsGPU() && !s.TrialResources().NoGPU}
		for _, x := range full.Exclusions {
			d.Exclusions = append(d.Exclusions, launch.Exclusion{Worker: string(x.Worker), Name: x.Name, StartFailed: x.StartFailed})
		}
		first := len(list)
		if full.Counts.Retrying > 0 {
			larger, err := demandsAfterOOM(ctx, cl, queue, d, oomJobs)
			if err != nil {
				return nil, nil, err
			}
			for _, l := range larger {
				d.WaitingTrials -= l.WaitingTrials
			}
			list = append(list, larger...)
		}
		if d.WaitingTrials > 0 {
			list = append(list, d)
		}
		for i := range list[first:] {
			list[first+i].WantedRaises = announcedRaises(full.AllWarnings)
		}
		if full.Outage.IsActive() {
			holdAllButOneTrial(list[first:], full, max(s.Resources.Machines, 1)*slots)
		}
	}
	return list, unmet, nil
}

// holdAllButOneTrial limits the demands of a sweep that waits for the end of an outage to the slots of one trial's jobs, which suffice to
// find out whether it has ended.
func holdAllButOneTrial(demands []launch.Demand, sw *sweeps.SweepStatus, slots int) {
	left := int64(slots)
	if slices.ContainsFunc(sw.Running, func(t *sweeps.Trial) bool { return t.Assigned.After(sw.Outage.Since) }) {
		left = 0 // a retry has its jobs already
	}
	for i, d := range demands {
		granted := min(left, d.WaitingTrials)
		demands[i].HeldTrials = d.WaitingTrials - granted
		left -= granted
	}
}

// demandsAfterOOM returns the part of a sweep's demand that needs more memory: its trials that wait for another attempt since they ran out of it.
// oomJobs are jobs that the cluster ended for lack of memory, with the worker. Their trials count as lost.
func demandsAfterOOM(ctx context.Context, cl Coordinator, queue launch.Queue, all launch.Demand, oomJobs []string) (list []launch.Demand, err error) {
	largest := sync.OnceValue(func() int64 { return queue.MaxNodeMemory(ctx) })
	left := all.WaitingTrials
	_, _, err = cl.QueryTrials(ctx, all.Sweep, `state == "pending" && class in ["oom", "lost"]`, "", 0, func(t *sweeps.Trial) bool {
		inJob := func(id string) bool { return strings.HasSuffix(t.WorkerName, "-"+id) }
		isLostOtherwise := t.Outcome.Class == sweeps.ClassLost && !slices.ContainsFunc(oomJobs, inJob)
		if exec.IsGPUMemoryError(t.Outcome.Message) || isLostOtherwise {
			return true
		}
		need := all.WithMoreMemory(t.WorkerName, largest())
		i := slices.IndexFunc(list, func(d launch.Demand) bool { return d.Need == need })
		if i < 0 {
			note := "its job requests " + bytesize.Format(need.Memory)
			switch {
			case need.Memory == 0:
				note = "specify how much it needs in the sweep file, as in resources: {memory: 16GiB}"
			case !need.HasMoreMemory:
				note = "no machine has more"
			}
			note = "a trial ran out of memory: " + note
			i = len(list)
			list = append(list, launch.Demand{Need: need, Sweep: all.Sweep, Note: note, Exclusions: all.Exclusions})
		}
		list[i].WaitingTrials++
		left--
		return left > 0
	})
	return list, err
}

// gpusFor returns the number of devices for slots concurrent trials.
func gpusFor(r sweeps.Resources, slots int) int {
	switch {
	case r.GPUs >= 1:
		return int(r.GPUs) * slots
	case r.GPUs > 0: // a share cannot span devices
		perDevice := int(1/r.GPUs + 1e-9)
		return (slots + perDevice - 1) / perDevice
	case r.GPUMemory > 0: // the size of a device is unknown; trials that do not fit get another job
		return 1
	}
	return 0
}

// needOf returns the resources of a job whose worker runs slots trials at a time. The job's time limit is enough for
// three trials in a row that use up their time. If requests depend on parameters, the job fits the largest so far.
func needOf(s *spec.Spec, largest sweeps.Resources, slots int) launch.Need {
	r := s.TrialResources().Max(largest)
	least := s.MinWorkerResources()
	n := float64(slots)
	// In whole MiB and minutes, as clusters count.
	return launch.Need{
		CPUs: int(math.Ceil(max(r.CPUs*n, least.CPUs))), Memory: max((r.Memory*int64(slots)+1<<20-1)>>20<<20, least.Memory), GPUs: gpusFor(r, slots),
		Time:  (launch.TrialsPerJob*cmp.Or(s.TrainTime, s.Timeout()) + time.Minute - 1).Truncate(time.Minute),
		Grace: (s.Grace + time.Second - 1).Truncate(time.Second),
	}
}
