package dispatch

import (
	"maps"
	"slices"
	"time"

	"swath/sweeps"
)

// If all workers fall silent together, the coordinator is probably offline, and their attempts continue. But the workers may also be
// dead, and a launcher replaces them only for pending trials. So leases expire as usual, with two additions:
//
//   - They expire together. Otherwise, the trials of the first worker would go to another one that is just as unreachable.
//   - When the first worker returns, the expiry is undone: the others get their attempts back, and a fresh lease. This is the state
//     after a restart of the coordinator, and it is reconciled in the same way.
//
// A new worker is not a returning one. It probably replaces a dead worker, and gets that worker's trials without a delay.

// contactTimes records when the coordinator heard from workers.
type contactTimes struct {
	last       time.Time // from any worker
	lastRemote time.Time // from a worker on another machine
	// absent has the workers that went away without shutting down, and since when. Their attempts ended at exactly that time.
	absent map[sweeps.WorkerID]time.Time
}

// maxAbsence is how long an absent worker is remembered.
const maxAbsence = 30 * 24 * time.Hour

// reconnectLease is the lease of a worker that could not reach the coordinator. The worker may first have to notice that its
// connection is broken.
func (c Config) reconnectLease() time.Duration { return 2 * c.Lease }

// isLocal reports whether a worker is on the coordinator's machine.
func (s *State) isLocal(w sweeps.Worker) bool { return s.cfg.Host != "" && w.Agent.Host == s.cfg.Host }

// lastProofOfReachability returns the last time at which a message showed that a worker could have reached the coordinator. A local worker
// shows nothing about the network.
func (s *State) lastProofOfReachability(w sweeps.Worker) time.Time {
	if s.isLocal(w) {
		return s.contact.last
	}
	return s.contact.lastRemote
}

// seemsOffline reports whether the coordinator seems to be out of a worker's reach. Half a lease is more than two heartbeats.
func (s *State) seemsOffline(now time.Time, w sweeps.Worker) bool {
	return now.Sub(s.lastProofOfReachability(w)) > s.cfg.Lease/2
}

// recordContact records a message from a worker. If it is the first to return, the other workers get time to follow.
func (s *State) recordContact(now time.Time, from sweeps.Worker) {
	if s.seemsOffline(now, from) && s.mayBeReturning(from) {
		s.reinstateAttempts(now, from.ID)
		for _, w := range s.sortedWorkers {
			if !w.leaseEnd.IsZero() && s.seemsOffline(now, w.Worker) {
				w.leaseEnd = now.Add(s.cfg.reconnectLease())
				s.updateNextExpiry(w)
			}
		}
	}
	delete(s.contact.absent, from.ID)
	s.contact.last = now
	if !s.isLocal(from) {
		s.contact.lastRemote = now
	}
}

// mayBeReturning reports whether a worker may have been connected before. The store does not list idle workers, so this is true of
// the first worker after a restart.
func (s *State) mayBeReturning(w sweeps.Worker) bool {
	_, absent := s.contact.absent[w.ID]
	firstSinceRestart := s.lastProofOfReachability(w).IsZero()
	return absent || firstSinceRestart || s.workers[w.ID] != nil
}

// markAbsent records that a worker is gone, unless it announced its shutdown.
func (s *State) markAbsent(now time.Time, w *worker) {
	if !w.leaving {
		s.contact.absent[w.ID] = now
	}
}

// restoreAbsent recovers the absent workers from the record of a pending trial.
func (s *State) restoreAbsent(t *sweeps.Trial) {
	if !isPresumedLost(t) {
		return
	}
	for _, m := range machinesOf(t) {
		s.contact.absent[m.Worker] = maxTime(s.contact.absent[m.Worker], t.Ended)
	}
}

// pruneAbsent keeps dead workers from accumulating.
func (s *State) pruneAbsent(now time.Time) {
	maps.DeleteFunc(s.contact.absent, func(_ sweeps.WorkerID, since time.Time) bool { return now.Sub(since) > maxAbsence })
}

// extendUnreachableLeasesToLatest makes the leases of all unreachable workers end with the last of them.
func (s *State) extendUnreachableLeasesToLatest(now time.Time) {
	var unreachable []*worker
	var end time.Time
	for _, w := range s.sortedWorkers {
		if !w.leaseEnd.IsZero() && s.seemsOffline(now, w.Worker) {
			unreachable = append(unreachable, w)
			end = maxTime(end, w.leaseEnd)
		}
	}
	for _, w := range unreachable {
		w.leaseEnd = end
	}
}

// hasExpiredOnAllMachines reports whether a multi-node attempt still runs on all its machines, and all their leases have ended.
func (s *State) hasExpiredOnAllMachines(now time.Time, t *sweeps.Trial) bool {
	return len(t.Machines) > 0 && !slices.ContainsFunc(t.Machines, func(m sweeps.Machine) bool {
		return !m.Ended.IsZero() || s.workers[m.Worker].leaseEnd.After(now)
	})
}

// markLostOnAllMachines presumes a multi-node attempt lost on all its machines. Unlike [State.endAttemptOnWorker], it sends no Stop, which could still
// arrive after the outage.
func (s *State) markLostOnAllMachines(now time.Time, sw *sweep, t *sweeps.Trial) {
	t.Machines = slices.Clone(t.Machines)
	t.Silent = true
	for i, m := range t.Machines {
		t.Machines[i].Ended, t.Machines[i].Outcome = now, expiredOutcome(sw, m.Name)
	}
	s.endAttempt(now, now, sw, t, t.CombinedOutcome(), nil)
}

// reinstateAttempts gives the attempts that are presumed lost back to their absent workers. The returning worker lists the attempts
// that it holds, so those that it ran alone are left to [State.regainLostAttempt].
func (s *State) reinstateAttempts(now time.Time, returning sweeps.WorkerID) {
	var lost []*sweeps.Trial
	for _, sw := range s.sweepOrder {
		for _, t := range sw.waiting.all() {
			leftToRegain := t.Worker == returning && len(t.Machines) == 0
			if !leftToRegain && !sw.policy.Dormant && s.lostWithAbsentWorkers(t) {
				lost = append(lost, t)
			}
		}
	}
	slices.SortFunc(lost, func(a, b *sweeps.Trial) int { return compareKeys(a.TrialKey, b.TrialKey) })
	for _, t := range lost {
		sw := s.sweeps[t.Sweep]
		portTaken := len(t.Machines) > 0 && s.usedPorts()[t.Machines[0].Port]
		if !portTaken {
			s.effects = slices.DeleteFunc(s.effects, func(e Effect) bool { // a late report may just have been fenced
				forget, is := e.(Forget)
				return is && forget.Ref == t.LatestAttempt()
			})
			s.undoLoss(sw, t)
			s.restoreRunning(now, sw, t)
			s.nothingToAssign = false
		}
	}
}

// MayBeRegained reports whether a trial's latest attempt is only presumed lost, so that its worker may still get it back.
func MayBeRegained(t *sweeps.Trial) bool { return t.State == sweeps.TrialPending && isPresumedLost(t) }

// lostWithAbsentWorkers reports whether a pending trial is presumed lost, and none of its workers has been back since.
func (s *State) lostWithAbsentWorkers(t *sweeps.Trial) bool {
	return isPresumedLost(t) && !slices.ContainsFunc(machinesOf(t), func(m sweeps.Machine) bool {
		w := s.workers[m.Worker]
		hasOtherTrials := w != nil && len(w.running) > 0
		return hasOtherTrials || !s.contact.absent[m.Worker].Equal(t.Ended)
	})
}

// undoLoss makes the attempt of a trial that is presumed lost live again. The caller puts it on its workers.
func (s *State) undoLoss(sw *sweep, t *sweeps.Trial) {
	sw.waiting.remove(t)
	s.setTrialState(sw, t, sweeps.TrialRunning)
	// The attempt will end again, and its time must count only once.
	t.Trained = max(0, t.Trained-sw.policy.checkpointedTime(t))
	if !t.Started.IsZero() {
		s.ledger.chargedUntil[t.TrialKey] = t.Ended
	}
	t.Outcome = sweeps.Outcome{}
	t.Metrics = nil
	t.Ended = time.Time{}
	t.NotBefore = time.Time{}
	t.Losses = max(0, t.Losses-1)
	t.Silent = false
	t.Machines = slices.Clone(t.Machines)
	for i := range t.Machines {
		t.Machines[i].Ended, t.Machines[i].Outcome = time.Time{}, sweeps.Outcome{}
	}
}
