package dispatch

import (
	"slices"
	"strings"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// An experiment (experiment.go) suspends a GPU if trials fail there while another GPU of its worker has no failures. If they fail on all
// GPUs of a worker, it suspends the worker instead.

// maxStall is how long a whole sweep waits for an experiment about a GPU. Other sweeps may occupy the other GPUs for days.
const maxStall = 10 * time.Minute

// deviceErrors matches the errors of GPU drivers and libraries.
var deviceErrors = lazyregexp.New(`(?i)\b(?:cuda|cudnn|cublas|nccl|nvml|rocm|miopen|hip ?error|ecc\b|xid\b|gpu\b)`)

// streakOfGPU returns the streak of a GPU; nil if its latest attempt did not fail.
func (sw *sweep) streakOfGPU(d sweeps.Device) *streak {
	return sw.gpus.findStreak(func(st *streak) bool { return st.gpu.Device == d })
}

func (st *streak) hasFailedSelfCheck() bool {
	return st.gpu != nil && st.gpu.Scope == sweeps.FaultForEveryone
}

func (s *State) recordGPUSuccess(now time.Time, sw *sweep, w *worker, t *sweeps.Trial, shares []sweeps.GPUShare) {
	if len(shares) == 0 {
		return
	}
	sw.lastGPUAttemptEnd = now
	var devices []sweeps.Device
	for _, share := range shares {
		devices = append(devices, w.device(share.GPU))
		sw.workingGPUs[w.device(share.GPU)] = true
	}
	s.recordSuccess(now, sw, &sw.gpus, t, func(st *streak) bool { return st.gpu != nil && slices.Contains(devices, st.gpu.Device) })
}

func (s *State) recordGPUFailure(sw *sweep, w *worker, t *sweeps.Trial, shares []sweeps.GPUShare) {
	sw.lastGPUAttemptEnd = s.now
	concernsWorker := t.Outcome.Class == sweeps.ClassOOM || t.Outcome.Class == sweeps.ClassSpec || environmentErrors().MatchString(t.Outcome.Message)
	if len(shares) == 0 || concernsWorker {
		return
	}
	if slices.ContainsFunc(shares, func(share sweeps.GPUShare) bool { return sw.hasFault(w.device(share.GPU)) }) {
		s.refundRetry(sw, w, t) // it was already running there
		return
	}
	var streaks []*streak
	for _, share := range shares {
		streaks = append(streaks, s.updateGPUStreak(sw, w, share.GPU, t))
	}
	s.recordFailure(sw, &sw.gpus, t, streaks...)
}

// updateGPUStreak returns the streak of one of the GPUs of a failed attempt, with the fault that it would prove.
func (s *State) updateGPUStreak(sw *sweep, w *worker, id string, t *sweeps.Trial) *streak {
	device := w.device(id)
	st := sw.streakOfGPU(device)
	if st == nil {
		st = &streak{gpu: &sweeps.GPUFault{Device: device}, hasWorked: sw.workingGPUs[device]}
		sw.gpus.streaks = append(sw.gpus.streaks, st)
	}
	st.worker = w
	st.needs = w.effectiveNeeds(sw.requestedResources(t))
	fault := st.gpu
	if i := slices.IndexFunc(w.GPUs, func(g sweeps.GPU) bool { return g.ID == id }); i >= 0 {
		fault.Index = w.GPUs[i].Index
	}
	fault.Worker = w.Name
	fault.User = sw.By
	fault.Error = t.Outcome.Describe()
	fault.Failures++
	switch {
	case st.needs.GPUCount() > 1:
		fault.Scope = sweeps.FaultForSweep
	case sw.policy.BuiltIn && strings.Contains(fault.Error, sweeps.SelfCheckFailed):
		fault.Scope = sweeps.FaultForEveryone
	case fault.Failures >= s.cfg.SuspendAfter && deviceErrors().MatchString(fault.Error):
		fault.Scope = sweeps.FaultForUser
	default:
		fault.Scope = sweeps.FaultForSweep
	}
	return st
}

// hasHealthyGPUs reports whether a worker has enough GPUs for a request on which the sweep's latest attempt did not fail.
func (sw *sweep) hasHealthyGPUs(w *worker, needs sweeps.Resources) bool {
	healthy := slices.DeleteFunc(w.usableGPUs(sw.avoidedGPUs), func(g sweeps.GPU) bool { return g.Busy != "" || sw.streakOfGPU(w.device(g.ID)) != nil })
	return needs.CountSuitableGPUs(healthy) >= needs.GPUCount()
}

// failsOnSomeGPUs reports whether the sweep's trials fail on some of a worker's GPUs, and the error has not recurred on the others.
func (sw *sweep) failsOnSomeGPUs(w *worker) bool {
	return slices.ContainsFunc(sw.gpus.streaks, func(st *streak) bool {
		return st.worker == w && sw.gpus.ownErrors[sweeps.ErrorKind(st.lastError)] == 0 && sw.hasHealthyGPUs(w, st.needs)
	})
}

// hasComparableGPU reports whether it would say something about the streak's GPU if its trials finished on another one.
func (sw *sweep) hasComparableGPU(st *streak) bool {
	return sw.base.suitableWorkers.firstMatch(func(w *worker) bool {
		// Another worker may differ in more than its GPUs, but the self-check depends on nothing else.
		isAlike := w == st.worker || st.hasFailedSelfCheck()
		return isAlike && !sw.excludes(w) && sw.hasHealthyGPUs(w, st.needs)
	}) != nil
}

// endGPUStall keeps a sweep from waiting for GPUs that other sweeps occupy. A suspended GPU is released if its error does not come from
// the GPU. Otherwise it gets one try.
func (s *State) endGPUStall(now time.Time, sw *sweep) {
	isStalled := len(sw.running) == 0 && now.Sub(sw.lastGPUAttemptEnd) > maxStall
	isTryDue := false
	for _, st := range sw.gpus.streaks {
		switch {
		case !isStalled || !st.suspended:
		case st.gpu.Scope == sweeps.FaultForSweep:
			sw.gpus.ownErrors[sweeps.ErrorKind(st.lastError)]++
			s.release(sw, st)
		default:
			isTryDue = true
		}
	}
	if sw.isGPUTryDue != isTryDue {
		sw.isGPUTryDue = isTryDue
		s.updateAvoidedGPUs(sw)
	}
}
