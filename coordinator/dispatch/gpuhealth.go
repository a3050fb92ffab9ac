package dispatch

import (
	"slices"
	"strings"
	"time"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// A broken GPU is always free, so it would fail trial after trial. But so does a healthy GPU when a grid reaches invalid configurations.
// An experiment tells them apart. After a few failures in a row, while another GPU of the worker has none, the GPU is suspended for the
// sweep, and the failed trials run again elsewhere:
//
//   - If one of them finishes, the GPU is taken out of service (gpufaults.go). An error that does not come from the GPU may have been a
//     passing one, so it takes two such experiments.
//   - If none does, the GPU is used again, and their error needs many more failures to start the next experiment.
//
// If trials fail on all GPUs of a worker, the worker is suspected instead (quarantine.go). Experiments are kept in memory only. After a
// restart their trials are still pending, and the count begins again.

const (
	suspendAfter          = 3 // failures in a row, in a sweep without other failures
	ownErrorFactor        = 8 // by which that number grows whenever an error turns out to be the trials' own
	requiredReproductions = 2 // healthy GPUs on which an error must recur to be the trials' own, because two GPUs may break together
	maxMoves              = 8 // free retries that experiments give one trial
	// maxStall is how long a whole sweep waits for an experiment about an error that does not come from the GPU. Other sweeps may occupy
	// the other GPUs for days.
	maxStall = 10 * time.Minute
)

var (
	// deviceErrors matches the errors of GPU drivers and libraries.
	deviceErrors  = lazyregexp.New(`(?i)\b(?:cuda|cudnn|cublas|nccl|nvml|rocm|miopen|hip ?error|ecc\b|xid\b|gpu\b)`)
	numberPattern = lazyregexp.New(`\d+`)
)

// gpuHealth has how a sweep's trials ended on each GPU.
type gpuHealth struct {
	streaks     []*gpuStreak           // the GPUs whose latest attempt failed
	workingGPUs map[sweeps.Device]bool // the GPUs on which a trial has finished
	// finishedTrials counts trials, and sporadicFailures the failures on GPUs that finished another trial afterwards.
	finishedTrials, sporadicFailures int
	ownErrors                        map[string]int // by errorKind: how many experiments reproduced it
	freeRetries                      map[int64]int  // by index
	lastEnd                          time.Time      // of any attempt
}

// gpuStreak is the failures in a row on one GPU.
type gpuStreak struct {
	sweeps.GPUFault // as it would be recorded
	worker          *worker
	needs           sweeps.Resources // of the last trial
	// trials failed since the last experiment. During an experiment, they are the ones that run again.
	trials        []*sweeps.Trial
	suspended     bool
	reproductions int // on how many healthy GPUs the current experiment has reproduced the error
	proofs        int // experiments in which a trial finished
}

// errorKind is an error without its numbers, which often come from the parameters.
func errorKind(message string) string { return numberPattern().ReplaceAllString(message, "") }

func (h *gpuHealth) streakOf(d sweeps.Device) *gpuStreak {
	for _, st := range h.streaks {
		if st.Device == d {
			return st
		}
	}
	return nil
}

func (h *gpuHealth) dropStreaks(which func(*gpuStreak) bool) {
	h.streaks = slices.DeleteFunc(h.streaks, which)
}

// suspendThreshold is how many trials must fail on a GPU for an experiment. As in [workerHealth.isWorkerAtFault], it grows with the rate of other failures.
func (h *gpuHealth) suspendThreshold(st *gpuStreak) int {
	if st.Scope == sweeps.FaultForEveryone {
		return 1
	}
	n := suspendAfter + 2*suspendAfter*h.sporadicFailures/max(h.finishedTrials, 1) + len(h.ownErrors)
	for range h.ownErrors[errorKind(st.Error)] {
		n = min(n*ownErrorFactor, maxStreakTrials+1)
	}
	return n
}

// recordGPUOutcome tracks how an attempt ended on its GPUs.
func (s *State) recordGPUOutcome(now time.Time, sw *sweep, w *worker, t *sweeps.Trial, shares []sweeps.GPUShare) {
	if s.cfg.Quarantine == 0 || len(shares) == 0 || len(t.Machines) > 0 {
		return
	}
	sw.gpus.lastEnd = now
	switch t.Outcome.Class {
	case sweeps.ClassOK, sweeps.ClassStopped:
		s.recordGPUSuccess(sw, w, t, shares)
	case sweeps.ClassExit, sweeps.ClassSignal, sweeps.ClassTimeout:
		if !environmentErrors().MatchString(t.Outcome.Message) {
			s.recordGPUFailure(now, sw, w, t, shares)
		}
	}
}

func (s *State) recordGPUSuccess(sw *sweep, w *worker, t *sweeps.Trial, shares []sweeps.GPUShare) {
	h := &sw.gpus
	h.finishedTrials++
	for _, share := range shares {
		d := w.device(share.GPU)
		h.workingGPUs[d] = true
		if st := h.streakOf(d); st != nil {
			h.sporadicFailures += len(st.trials)
			h.dropStreaks(func(other *gpuStreak) bool { return other == st })
		}
	}
	for _, st := range slices.Clone(h.streaks) {
		// A trial that was stopped early may not have reached the step at which it failed.
		conclusive := t.Outcome.OK() || st.Scope != sweeps.FaultForSweep
		if !st.suspended || !conclusive || !slices.Contains(st.trials, t) {
			continue
		}
		st.proofs++
		st.endExperiment()
		if st.proofs > 1 || st.Scope != sweeps.FaultForSweep {
			s.takeOutOfService(sw, st)
		}
	}
	s.updateAvoidedGPUs(sw)
}

func (s *State) recordGPUFailure(now time.Time, sw *sweep, w *worker, t *sweeps.Trial, shares []sweeps.GPUShare) {
	h := &sw.gpus
	if slices.ContainsFunc(shares, func(share sweeps.GPUShare) bool { return sw.hasFault(w.device(share.GPU)) }) {
		s.grantFreeGPURetry(now, sw, w, t) // it was already running there
		return
	}
	wasHealthy := h.streakOf(w.device(shares[0].GPU)) == nil
	experiment := h.experimentReproducedBy(t)
	var streaks []*gpuStreak
	for _, share := range shares {
		streaks = append(streaks, sw.addGPUFailure(w, share.GPU, t))
	}

	// The error has recurred on a healthy GPU. It is the trials' own once enough GPUs have shown it, or none is left to try.
	if experiment != nil && wasHealthy && experiment.reproductions < requiredReproductions {
		experiment.reproductions++
		if experiment.reproductions == requiredReproductions || !sw.hasHealthyGPUs(w, experiment.needs) {
			experiment.reproductions = requiredReproductions
			h.ownErrors[errorKind(experiment.Error)]++
		}
	}
	undecided := experiment != nil && experiment.reproductions < requiredReproductions
	for _, st := range streaks {
		switch {
		case st.suspended:
			s.grantFreeGPURetry(now, sw, w, t)
		case undecided, len(st.trials) >= h.suspendThreshold(st):
			s.suspendGPU(now, sw, st)
		}
	}
}

// experimentReproducedBy returns the first experiment whose error one of its trials has just repeated; nil if there is none.
func (h *gpuHealth) experimentReproducedBy(t *sweeps.Trial) *gpuStreak {
	for _, st := range h.streaks {
		if st.suspended && slices.Contains(st.trials, t) && errorKind(st.Error) == errorKind(t.Outcome.Describe()) {
			return st
		}
	}
	return nil
}

// addGPUFailure adds a failed attempt to the streak of one of its GPUs.
func (sw *sweep) addGPUFailure(w *worker, id string, t *sweeps.Trial) *gpuStreak {
	st := sw.gpus.streakOf(w.device(id))
	if st == nil {
		st = &gpuStreak{GPUFault: sweeps.GPUFault{Device: w.device(id)}}
		sw.gpus.streaks = append(sw.gpus.streaks, st)
	}
	if i := slices.IndexFunc(w.GPUs, func(g sweeps.GPU) bool { return g.ID == id }); i >= 0 {
		st.Index = w.GPUs[i].Index
	}
	st.worker = w
	st.Worker = w.Name
	st.User = sw.By
	st.needs = w.effectiveNeeds(sw.requestedResources(t))
	st.Error = t.Outcome.Describe()
	st.Failures++
	if !slices.Contains(st.trials, t) {
		st.trials = append(st.trials[max(0, len(st.trials)+1-maxStreakTrials):], t)
	}
	switch {
	case st.needs.GPUCount() > 1:
		st.Scope = sweeps.FaultForSweep
	case sw.policy.BuiltIn && strings.Contains(st.Error, sweeps.SelfCheckFailed):
		st.Scope = sweeps.FaultForEveryone
	case st.Failures >= suspendAfter && deviceErrors().MatchString(st.Error):
		st.Scope = sweeps.FaultForUser
	default:
		st.Scope = sweeps.FaultForSweep
	}
	return st
}

// hasHealthyGPUs reports whether a worker has enough GPUs for a request on which the sweep's latest attempt did not fail.
func (sw *sweep) hasHealthyGPUs(w *worker, needs sweeps.Resources) bool {
	healthy := slices.DeleteFunc(w.usableGPUs(sw.avoidedGPUs), func(g sweeps.GPU) bool { return g.Busy != "" || sw.gpus.streakOf(w.device(g.ID)) != nil })
	return needs.CountSuitableGPUs(healthy) >= needs.GPUCount()
}

// failsOnSomeGPUs reports whether the sweep's trials fail on some of a worker's GPUs, but not on the others.
func (sw *sweep) failsOnSomeGPUs(w *worker) bool {
	return slices.ContainsFunc(sw.gpus.streaks, func(st *gpuStreak) bool { return st.worker == w && sw.hasHealthyGPUs(w, st.needs) })
}

// suspendGPU begins an experiment, if there is a GPU to compare with.
func (s *State) suspendGPU(now time.Time, sw *sweep, st *gpuStreak) {
	isComparable := func(w *worker) bool {
		// Another worker may differ in more than its GPUs, but the self-check depends on nothing else.
		alike := w == st.worker || st.Scope == sweeps.FaultForEveryone
		return alike && !sw.excludes(w) && sw.hasHealthyGPUs(w, st.needs)
	}
	if sw.base.suitableWorkers.firstMatch(isComparable) == nil {
		return
	}
	st.suspended = true
	s.updateAvoidedGPUs(sw)
	for _, t := range st.trials {
		s.grantFreeGPURetry(now, sw, st.worker, t)
	}
}

// grantFreeGPURetry gives a trial a free retry.
func (s *State) grantFreeGPURetry(now time.Time, sw *sweep, w *worker, t *sweeps.Trial) {
	alreadyFree := t.State == sweeps.TrialPending && t.NotBefore.IsZero() // through another of its GPUs
	if alreadyFree || sw.gpus.freeRetries[t.Index] >= maxMoves {
		return
	}
	sw.gpus.freeRetries[t.Index]++
	sw.forgetFailure(t)
	s.refundRetry(now, sw, w, t)
}

func (st *gpuStreak) endExperiment() {
	st.trials = nil
	st.suspended = false
	st.reproductions = 0
}

// endGPUExperiments uses the suspended GPUs again whose trials have all ended, or can run nowhere else.
func (s *State) endGPUExperiments(now time.Time, sw *sweep) {
	mayFinish := func(t *sweeps.Trial) bool {
		return t.State == sweeps.TrialRunning || (t.State == sweeps.TrialPending && s.fitsAnyWorker(sw, t))
	}
	for _, st := range sw.gpus.streaks {
		if !st.suspended {
			continue
		}
		stalled := len(sw.running) == 0 && st.Scope == sweeps.FaultForSweep && now.Sub(sw.gpus.lastEnd) > maxStall
		if stalled {
			sw.gpus.ownErrors[errorKind(st.Error)]++
		}
		if stalled || !slices.ContainsFunc(st.trials, mayFinish) {
			st.endExperiment()
			s.updateAvoidedGPUs(sw)
		}
	}
}

// retryOnOtherGPUs is called before a sweep ends, and reports whether it has trials again. Like [State.retryOnOtherWorkers], it acts on less
// evidence, because no more will come.
func (s *State) retryOnOtherGPUs(now time.Time, sw *sweep) bool {
	h := &sw.gpus
	if len(h.streaks) == 0 || !s.isDispatching(sw) || sw.TargetReached {
		return false
	}
	s.endGPUExperiments(now, sw)
	for _, st := range h.streaks {
		neverWorked := !h.workingGPUs[st.Device] && st.Failures > 1 && h.finishedTrials > 0
		suspicious := st.proofs > 0 || neverWorked || deviceErrors().MatchString(st.Error)
		isOwnError := h.ownErrors[errorKind(st.Error)] > 0
		continued := slices.ContainsFunc(st.trials, func(t *sweeps.Trial) bool { return t.Continued })
		if suspicious && !isOwnError && !continued {
			s.suspendGPU(now, sw, st)
		}
	}
	if sw.waiting.len() > 0 {
		return true
	}
	for _, st := range slices.Clone(h.streaks) {
		if st.proofs > 0 {
			s.takeOutOfService(sw, st) // so that the summary names it
		}
	}
	return false
}
