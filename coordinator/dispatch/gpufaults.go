package dispatch

import (
	"cmp"
	"fmt"
	"slices"

	"swath/sweeps"
)

// A GPU that is out of service is in the record of every sweep that avoids it, so it survives a restart and appears in their summaries.
// State.faults has those that later sweeps inherit. If the coordinator restarts after all these sweeps have ended, the GPU is tried again.

// device identifies one of the worker's GPUs.
func (w *worker) device(gpu string) sweeps.Device {
	return sweeps.Device{Host: cmp.Or(w.Agent.Host, string(w.ID)), GPU: gpu}
}

func (w *worker) offersDevice(d sweeps.Device) bool {
	return slices.ContainsFunc(w.GPUs, func(g sweeps.GPU) bool { return w.device(g.ID) == d })
}

// usableGPUs returns a copy of the worker's GPUs without the avoided ones.
func (w *worker) usableGPUs(avoided []sweeps.Device) []sweeps.GPU {
	return slices.DeleteFunc(slices.Clone(w.GPUs), func(g sweeps.GPU) bool { return slices.Contains(avoided, w.device(g.ID)) })
}

func (sw *sweep) hasFault(d sweeps.Device) bool {
	return slices.ContainsFunc(sw.GPUFaults, func(f sweeps.GPUFault) bool { return f.Device == d })
}

// updateAvoidedGPUs keeps the sweep's next trials off the GPUs that are out of service or suspended.
func (s *State) updateAvoidedGPUs(sw *sweep) {
	var avoided []sweeps.Device
	for _, f := range sw.GPUFaults {
		avoided = append(avoided, f.Device)
	}
	for _, st := range sw.gpus.streaks {
		if st.suspended && !sw.isGPUTryDue {
			avoided = append(avoided, st.gpu.Device)
		}
	}
	if !slices.Equal(avoided, sw.avoidedGPUs) {
		sw.avoidedGPUs = avoided
		s.workersChanged = true
	}
	sw.request = s.indexedRequest(sw, sw.request.needs)
}

// takeOutOfService records the fault that an experiment has shown: trials that failed on the GPU finished on another (experiment.go).
func (s *State) takeOutOfService(sw *sweep, st *streak) {
	s.dropStreaks(sw, func(other *streak) bool { return other == st })
	s.dropStreaks(sw, streakOfWorker(st.worker)) // the GPU explains its failures
	s.addFault(sw, *st.gpu)
	s.propagateGPUFaults(sw)
}

func (s *State) addFault(sw *sweep, f sweeps.GPUFault) {
	if !sw.hasFault(f.Device) {
		sw.GPUFaults = append(slices.Clip(sw.GPUFaults), f)
		s.markDirty(sw)
	}
	s.updateAvoidedGPUs(sw)
}

// propagateGPUFaults passes a sweep's faults to the other sweeps that they apply to, and theirs to this one.
func (s *State) propagateGPUFaults(sw *sweep) {
	for _, f := range sw.GPUFaults {
		if f.Scope != sweeps.FaultForSweep && !sw.policy.Dormant && !slices.Contains(s.faults, f) {
			s.faults = append(s.faults, f)
		}
	}
	for _, w := range s.sortedWorkers {
		s.inheritGPUFaults(w)
	}
}

// inheritGPUFaults adds the faults of a worker's GPUs to the sweeps that could use them.
func (s *State) inheritGPUFaults(w *worker) {
	for _, f := range s.faults {
		if !w.offersDevice(f.Device) {
			continue
		}
		for _, sw := range s.sweepOrder {
			applies := f.Scope == sweeps.FaultForEveryone || f.User == sw.By
			if applies && !sw.policy.Dormant && w.effectiveNeeds(sw.policy.Resources).WantsGPU() {
				s.addFault(sw, f)
			}
		}
	}
}

// returnGPUsToService puts GPUs back into service.
func (s *State) returnGPUsToService(which func(sweeps.GPUFault) bool) {
	s.faults = slices.DeleteFunc(s.faults, which)
	for _, sw := range s.sweepOrder {
		if slices.ContainsFunc(sw.GPUFaults, which) {
			sw.GPUFaults = slices.DeleteFunc(slices.Clone(sw.GPUFaults), which)
			s.markDirty(sw)
		}
		s.dropStreaks(sw, func(st *streak) bool { return st.gpu != nil && which(*st.gpu) })
		s.updateAvoidedGPUs(sw)
	}
}

// gpuAvoidanceReason says why the sweep's trials stay off a GPU; empty if they do not.
func (sw *sweep) gpuAvoidanceReason(w *worker, d sweeps.Device) string {
	if why := describeFault(sw.GPUFaults, w, d, sw.Name); why != "" {
		return why
	}
	if st := sw.streakOfGPU(d); st != nil && st.suspended {
		return fmt.Sprintf("suspended for sweep %s until the trials that failed there have run on another GPU; the last error: %s", sw.Name, st.lastError)
	}
	return ""
}

func describeFault(list []sweeps.GPUFault, w *worker, d sweeps.Device, sweep string) string {
	for _, f := range list {
		if f.Device == d {
			f.Worker = w.Name // another worker of the machine may have found it
			return f.Describe(sweep) + "; hint: " + f.Fix()
		}
	}
	return ""
}

// workerWithGPUFaults returns a worker's description, in which the GPUs that some sweeps avoid are unavailable.
func (s *State) workerWithGPUFaults(w *worker) sweeps.Worker {
	shown := w.Worker
	shown.GPUs = slices.Clone(w.GPUs)
	for i, g := range w.GPUs {
		why := describeFault(s.faults, w, w.device(g.ID), "")
		for _, sw := range s.sweepOrder {
			why = cmp.Or(why, sw.gpuAvoidanceReason(w, w.device(g.ID)))
		}
		shown.GPUs[i].Busy = cmp.Or(why, g.Busy)
	}
	return shown
}
