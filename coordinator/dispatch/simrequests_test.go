package dispatch

import (
	"slices"

	"swath/sweeps"
)

// simRequests are the requests of sweeps whose trials differ. The last of each list fits no worker.
var simRequests = [][]sweeps.Resources{
	{{CPUs: 1}, {CPUs: 2}, {CPUs: 5}, {CPUs: 7}},
	{{GPUs: 0.25}, {GPUs: 1, CPUs: 1}, {GPUs: 2, CPUs: 3}, {GPUs: 4}},
	{ // more than the index keeps for a sweep
		{GPUMemory: 4 * gib}, {GPUMemory: 10 * gib}, {GPUMemory: 12 * gib}, {GPUMemory: 20 * gib}, {GPUMemory: 24 * gib},
		{GPUMemory: 35 * gib}, {GPUMemory: 50 * gib}, {GPUMemory: 70 * gib}, {GPUMemory: 90 * gib},
	},
}

// varyRequests sometimes gives each trial of a new sweep its own request.
func (s *sim) varyRequests(p *simPlan, pol *Policy) {
	if s.extra.IntN(4) > 0 {
		return
	}
	sizes, machines := simRequests[s.extra.IntN(len(simRequests))], pol.Resources.Machines
	of := make([]sweeps.Resources, len(simIDs))
	for i := range of {
		of[i] = sizes[s.extra.IntN(len(sizes)-1)]
		if s.extra.IntN(30) == 0 {
			of[i] = sizes[len(sizes)-1]
		}
		of[i].Machines = machines
	}
	p.numbered = true
	pol.Resources, pol.ResourcesSource = sizes[0], "by index"
	pol.Resources.Machines = machines
	pol.ResourcesOf = func(params sweeps.Params) (sweeps.Resources, error) {
		i, _ := params["i"].(int64) // an extended trial has none
		if i == 13 {
			return sweeps.Resources{}, errSimBroken
		}
		return of[i], nil
	}
}

// breakGPU sometimes breaks one GPU of a new worker.
func (s *sim) breakGPU(w *simWorker) {
	if len(w.GPUs) > 1 && s.extra.IntN(4) == 0 {
		w.brokenGPU = w.GPUs[s.extra.IntN(len(w.GPUs))].ID
		w.gpuError = []string{"CUDA error: unknown error", "Bus error", sweeps.SelfCheckFailed}[s.extra.IntN(3)]
	}
}

// stopOversized stops the trials that no worker can ever run, as their user would. All others must end on their own.
func (s *sim) stopOversized() {
	for _, sw := range s.state.sweepsInOrder() {
		stop := StopTrials{Sweep: sw.ID}
		for _, t := range sw.waiting.setAsideQueue {
			needs, _ := sw.policy.declaredResources(t.Params)
			if slices.ContainsFunc(simRequests, func(sizes []sweeps.Resources) bool { return needs.PerMachine() == sizes[len(sizes)-1] }) {
				stop.Indices = append(stop.Indices, t.Index)
			}
		}
		if len(stop.Indices) > 0 {
			s.turn(stop)
		}
	}
}

// checkRequests checks that each trial gets what it requests, on GPUs that are in service, and that it overtakes no trial of its sweep.
func (s *sim) checkRequests(begun []Effect) {
	for _, e := range begun {
		start, is := e.(Start)
		if !is {
			continue
		}
		sw, w := s.state.sweeps[start.Ref.Sweep], s.state.workers[start.Worker]
		t := sw.running[start.Ref.Index]
		needs, err := sw.policy.declaredResources(t.Params)
		if err != nil || len(start.GPUs) < needs.GPUCount() {
			s.failf("%v requests %v (%v), and gets %v", start.Ref, needs, err, start.GPUs)
		}
		for _, share := range start.GPUs {
			if share.Memory < needs.GPUMemory || float64(share.Part) < min(needs.GPUs, 1)*sweeps.WholeGPU {
				s.failf("%v requests %v, and gets %v", start.Ref, needs, share)
			}
			isTry := sw.isGPUTryDue && !sw.hasFault(w.device(share.GPU))
			if why := sw.gpuAvoidanceReason(w, w.device(share.GPU)); why != "" && !isTry {
				s.failf("%v gets %s of %s, which is %s", start.Ref, share.GPU, w.ID, why)
			}
		}
		if sw.policy.ResourcesOf == nil {
			continue
		}
		isNew := s.disk.trials[t.TrialKey] == nil && !sw.policy.Chained
		if other := sw.waiting.firstDue(s.now); w.isQueued(t) || isNew && other != nil && other.Index < t.Index && other.NotBefore.IsZero() {
			s.failf("%v is queued, or overtakes %+v", start.Ref, other)
		}
	}
	for _, sw := range s.state.sweepOrder {
		for _, f := range sw.GPUFaults {
			if f.Scope != sweeps.FaultForEveryone && f.User != sw.By {
				s.failf("sweep %s of %q has lost a GPU to the failures of %q", sw.ID, sw.By, f.User)
			}
		}
		if (sw.SetAside == "") != (len(sw.waiting.setAsideQueue) == 0) {
			s.failf("sweep %s has set aside %d trials, and says %q", sw.ID, len(sw.waiting.setAsideQueue), sw.SetAside)
		}
	}
}

// requestChanged reports whether the sweep's request may have changed during an Assign.
func requestChanged(sw *sweep, begun []Effect) bool {
	return sw.hasVaryingRequests() && slices.ContainsFunc(begun, func(e Effect) bool {
		start, is := e.(Start)
		return is && start.Ref.Sweep == sw.ID
	})
}

// startedWith returns the request of a trial that was handed out.
func (s *sim) startedWith(start Start) sweeps.Resources {
	sw := s.state.sweeps[start.Ref.Sweep]
	return sw.requestedResources(sw.running[start.Ref.Index])
}

// occupied returns how many slots the running trials of each sweep count for.
func (s *sim) occupied() map[sweeps.SweepID]int {
	slots := map[sweeps.SweepID]int{}
	for id, sw := range s.state.sweeps {
		for _, t := range sw.running {
			slots[id] += slotCost(sw.requestedResources(t))
		}
		for _, g := range s.state.sharedGPUs(sw) { // each counts once
			slots[id] -= len(g.trials) - 1
		}
	}
	return slots
}

const gpuIsFull = "CUDA out of memory"
