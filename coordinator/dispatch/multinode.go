package dispatch

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"swath/sweeps"
)

// A trial may run on several machines at once. Its attempt has one number, and is held by as many workers. They are
// given it in one step, and nothing else uses its slots before it has ended on all of them:
//
//   - The first machine is the trial's worker: its start, points and checkpoints are the trial's.
//   - When the attempt ends on a machine, the record of that is committed, and the worker forgets the attempt. If it was the
//     first machine, or if the attempt failed there, the other machines are told to stop.
//   - When the attempt has ended on the last machine, it has ended: see [sweeps.Trial.CombinedOutcome].
//
// A worker that was silent for longer than its lease, or comes back without the attempt, has lost it. So a crash between any two
// steps leaves an attempt that ends on all machines, and is followed by another one. If all its workers fall silent together, they
// may get it back (offline.go).

// machinesOf returns the workers that a trial's latest attempt is on.
func machinesOf(t *sweeps.Trial) []sweeps.Machine {
	if len(t.Machines) > 0 {
		return t.Machines
	}
	return []sweeps.Machine{{Worker: t.Worker, Name: t.WorkerName}}
}

// machinesPerTrial is on how many machines a trial of the sweep runs.
func (sw *sweep) machinesPerTrial() int { return max(1, sw.policy.Resources.Machines) }

// isDistinctFrom reports whether the worker may be another machine for an attempt that is on these workers. Workers with the same
// GPUs may not.
func (w *worker) isDistinctFrom(from []*worker) bool {
	return !slices.ContainsFunc(from, func(other *worker) bool {
		isOnSameHost := w.host != nil && other.host == w.host
		return other == w || (isOnSameHost && w.sharesGPU(other))
	})
}

func (w *worker) sharesGPU(other *worker) bool {
	return slices.ContainsFunc(w.GPUs, func(g sweeps.GPU) bool {
		return slices.ContainsFunc(other.GPUs, func(o sweeps.GPU) bool { return o.ID == g.ID })
	})
}

// chooseMultiNodeWorkers returns the workers that would run a trial of the sweep together with w, which comes first. There are fewer than
// needed if there is no room.
func (s *State) chooseMultiNodeWorkers(sw *sweep, w *worker) []*worker {
	return sw.request.freeWorkers.appendMatches([]*worker{w}, sw.machinesPerTrial(), func(other *worker) bool { return s.mayAssignTo(other, sw) })
}

// recordMachines records on which machines a new attempt runs.
func (s *State) recordMachines(t *sweeps.Trial, on []*worker) {
	names := make([]string, 0, len(on))
	for _, w := range on {
		names = append(names, w.Name)
		t.Machines = append(t.Machines, sweeps.Machine{Worker: w.ID, Name: w.Name})
	}
	t.WorkerName = strings.Join(names, ", ")
	t.Machines[0].Port = s.chooseRendezvousPort(latestAttemptRef(t))
	t.Alone = false // its file asked for one machine when it ran out of memory there
}

// The programs of an attempt meet on one of these ports. They are below the ports that systems give to outgoing connections.
const firstPort, portCount = 21000, 1000

// usedPorts returns the ports of the running attempts.
func (s *State) usedPorts() map[int]bool {
	used := map[int]bool{}
	for _, sw := range s.sweepOrder {
		for _, t := range sw.running {
			if len(t.Machines) > 0 {
				used[t.Machines[0].Port] = true
			}
		}
	}
	return used
}

// chooseRendezvousPort chooses a port that no other running attempt has. Successive attempts have different ones, in case another program
// uses the port.
func (s *State) chooseRendezvousPort(ref sweeps.AttemptRef) int {
	used := s.usedPorts()
	h := fnv.New32a()
	fmt.Fprint(h, ref)
	at := int(h.Sum32() % portCount)
	for i := 0; i < portCount && used[firstPort+at]; i++ {
		at = (at + 1) % portCount
	}
	return firstPort + at
}

// endAttemptOnWorker records that a trial's live attempt has ended on a worker. An attempt on several machines ends with the last of them.
func (s *State) endAttemptOnWorker(now, ended time.Time, sw *sweep, w *worker, t *sweeps.Trial, out sweeps.Outcome, metrics map[string]sweeps.Summary) {
	if len(t.Machines) == 0 {
		s.endAttempt(now, ended, sw, t, out, metrics)
		return
	}
	wasStopping := mustStopAllMachines(t)
	rank := t.MachineIndex(w.ID)
	s.recordMetricSource(sw, t, out, metrics)
	s.recordWarnings(sw, t, out)
	s.dropUnusableCheckpoint(sw, t, out)
	out.Device, out.Source, out.Resumption, out.Interference = false, nil, nil, nil // as in endAttempt
	t.Machines = slices.Clone(t.Machines)
	t.Machines[rank].Ended, t.Machines[rank].Outcome = ended, out
	if rank == 0 {
		t.Metrics = metrics
	}
	s.dirtyTrials[t.TrialKey] = t
	if !slices.ContainsFunc(t.Machines, func(m sweeps.Machine) bool { return m.Ended.IsZero() }) {
		s.endAttempt(now, t.Machines[0].Ended, sw, t, t.CombinedOutcome(), t.Metrics)
		return
	}
	if !wasStopping && mustStopAllMachines(t) {
		for _, m := range t.Machines {
			s.stopMachine(t, m)
		}
	}
}

// mustStopAllMachines reports whether an attempt that has not ended on all its machines is to end there, too.
func mustStopAllMachines(t *sweeps.Trial) bool {
	return !t.Machines[0].Ended.IsZero() || slices.ContainsFunc(t.Machines, hasFailed)
}

func hasFailed(m sweeps.Machine) bool { return !m.Ended.IsZero() && !m.Outcome.OK() }

// stopMachine tells a worker to end its part of an attempt, unless it has ended. The worker reports it as cancelled, which
// [sweeps.Trial.CombinedOutcome] takes for a consequence.
func (s *State) stopMachine(t *sweeps.Trial, m sweeps.Machine) {
	if !m.Ended.IsZero() {
		return
	}
	why := "the trial has ended on its first machine"
	if i := slices.IndexFunc(t.Machines, hasFailed); i >= 0 {
		why = fmt.Sprintf("the trial ended on worker %s: %s", t.Machines[i].Name, t.Machines[i].Outcome.Describe())
	}
	s.send(Stop{Worker: m.Worker, Ref: latestAttemptRef(t), Message: why, Wait: s.exitGracePeriod(t)})
}

// exitGracePeriod is how long the programs on the other machines are given to exit on their own. If the program has ended on one machine,
// the others mostly fail within moments, and what they print may show the cause.
func (s *State) exitGracePeriod(t *sweeps.Trial) time.Duration {
	for _, m := range t.Machines {
		switch m.Outcome.Class {
		case "": // it has not ended on this machine
		case sweeps.ClassLost, sweeps.ClassPreempted, sweeps.ClassCancelled, sweeps.ClassStopped:
			return 0
		}
	}
	return s.cfg.Linger
}

// reconcileMultiNodeAttempt reconciles a worker that connected with an attempt that it has with others. held says whether it holds the
// attempt. An attempt that never arrived is not sent again, because the other machines may have given up waiting.
func (s *State) reconcileMultiNodeAttempt(now time.Time, sw *sweep, w *worker, t *sweeps.Trial, held bool) {
	first := t.Worker == w.ID
	switch {
	case !t.RunsOn(w.ID): // its end on this worker is already recorded
	case !held && t.Started.IsZero():
		s.endAttemptOnWorker(now, now, sw, w, t, sweeps.Outcome{Class: sweeps.ClassPreempted, ExitCode: -1, Message: "worker " + w.Name + " reconnected before it received the trial"}, nil)
	case !held:
		s.endAttemptOnWorker(now, now, sw, w, t, sweeps.Outcome{Class: sweeps.ClassLost, ExitCode: -1, Message: "worker " + w.Name + " reconnected without the trial"}, nil)
	default:
		if first && t.Started.IsZero() && !w.isQueued(t) {
			t.Started = now // its report of the start was lost on the way
			s.dirtyTrials[t.TrialKey] = t
		}
		switch {
		case mustStopAllMachines(t):
			s.stopMachine(t, t.Machines[t.MachineIndex(w.ID)])
		case first && sw.State == sweeps.SweepCancelling:
			s.send(Stop{Worker: w.ID, Ref: latestAttemptRef(t)})
		case first && sw.isStopRequested(t):
			s.sendUserStop(t)
		case first && sw.Yielding:
			s.sendPreempt(t)
		}
	}
}
