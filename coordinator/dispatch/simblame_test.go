package dispatch

import (
	"slices"

	"swath/sweeps"
)

// The oracle for blame knows nothing of streaks and experiments. It only requires that what the workers reported has a proof: a trial that failed
// in the blamed place, and finished in another.

// attemptOn is an attempt on one worker.
type attemptOn struct {
	sweeps.AttemptRef
	worker sweeps.WorkerID
}

// witnessedEnd is a reported end of a live attempt.
type witnessedEnd struct {
	attemptOn
	class   sweeps.Class
	devices []sweeps.Device
}

func (w *simWorker) device(gpu string) sweeps.Device {
	return sweeps.Device{Host: w.Agent.Host, GPU: gpu}
}

// witnessEnd takes note of an end that a worker reports, and that is the live attempt's.
func (s *sim) witnessEnd(ev Event) {
	e, is := ev.(AttemptExited)
	if !is || !s.state.IsCurrentAttempt(e.Worker, e.Ref) {
		return
	}
	end := witnessedEnd{attemptOn: attemptOn{e.Ref, e.Worker}, class: e.Outcome.Class}
	for _, share := range s.witness.gpus[end.attemptOn] {
		end.devices = append(end.devices, s.sim(e.Worker).device(share.GPU))
	}
	if e.Outcome.OK() {
		s.witness.successes[e.Ref.TrialKey] = append(s.witness.successes[e.Ref.TrialKey], end)
	} else {
		s.witness.failures = append(s.witness.failures, end)
	}
}

// provesWorkerFault reports whether the trial of a failure has finished on another worker.
func (s *sim) provesWorkerFault(failure witnessedEnd) bool {
	return slices.ContainsFunc(s.witness.successes[failure.TrialKey], func(success witnessedEnd) bool { return success.worker != failure.worker })
}

// provesGPUFault reports whether a failure was on the GPU, and its trial has finished without it.
func (s *sim) provesGPUFault(failure witnessedEnd, d sweeps.Device) bool {
	isElsewhere := func(success witnessedEnd) bool { return !slices.Contains(success.devices, d) }
	return slices.Contains(failure.devices, d) && slices.ContainsFunc(s.witness.successes[failure.TrialKey], isElsewhere)
}

// checkBlame checks that every excluded worker, drained worker and faulty GPU has failed a trial that finished elsewhere.
func (s *sim) checkBlame(ev Event) {
	for _, sw := range s.state.sweepOrder {
		s.checkExclusions(ev, sw.Sweep)
		s.checkGPUFaults(ev, sw.Sweep)
	}
	for _, w := range s.state.sortedWorkers {
		if w.blamed && (s.cfg.SuspendAfter == 0 || s.countUsersFailedBy(w.ID) < 2) {
			s.failf("%T: worker %s is drained without the proofs of two users: %s", ev, w.ID, w.cordonReason)
		}
	}
}

func (s *sim) checkExclusions(ev Event, sw *sweeps.Sweep) {
	for i, x := range sw.Exclusions {
		isRepeated := slices.ContainsFunc(sw.Exclusions[:i], func(other sweeps.Exclusion) bool { return other.Worker == x.Worker })
		if isRepeated || s.cfg.SuspendAfter == 0 {
			s.failf("%T: sweep %s has the exclusions %+v", ev, sw.ID, sw.Exclusions)
		}
		justifies := func(failure witnessedEnd) bool {
			if failure.Sweep != sw.ID || failure.worker != x.Worker {
				return false
			}
			return x.StartFailed || x.NoFiles || s.provesWorkerFault(failure)
		}
		if !slices.ContainsFunc(s.witness.failures, justifies) {
			s.failf("%T: sweep %s has the exclusion %+v without a proof", ev, sw.ID, x)
		}
	}
}

func (s *sim) checkGPUFaults(ev Event, sw *sweeps.Sweep) {
	for _, f := range sw.GPUFaults {
		justifies := func(failure witnessedEnd) bool {
			isInScope := failure.Sweep == sw.ID || f.Scope != sweeps.FaultForSweep
			return isInScope && s.provesGPUFault(failure, f.Device)
		}
		if s.cfg.SuspendAfter == 0 || !slices.ContainsFunc(s.witness.failures, justifies) {
			s.failf("%T: sweep %s has the GPU fault %+v without a proof", ev, sw.ID, f)
		}
	}
}

// countUsersFailedBy counts the users who have a reason to drain the worker. Time-outs and memory errors are none, because it may only be smaller.
func (s *sim) countUsersFailedBy(id sweeps.WorkerID) int {
	users := map[string]bool{}
	for _, failure := range s.witness.failures {
		mayBeSmaller := failure.class == sweeps.ClassTimeout || failure.class == sweeps.ClassOOM
		counts := failure.class == sweeps.ClassLost || (!mayBeSmaller && s.provesWorkerFault(failure))
		if failure.worker == id && counts {
			users[s.subs[failure.Sweep].Sweep.By] = true
		}
	}
	return len(users)
}
