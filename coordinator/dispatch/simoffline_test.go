package dispatch

import (
	"errors"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// In clusters without other faults, repeated outages discard no attempt. TestSimulation mixes outages with the other faults.
func TestSimulatedOutages(t *testing.T) {
	survivors := 0
	for seed := *simFirst; seed < *simFirst+*simSeeds; seed++ {
		s := newSim(seed, nil)
		s.calm = true
		runUntil := func(end time.Time) {
			for s.now.Before(end) {
				s.step()
				if err := errors.Join(append(s.errs, s.state.Check())...); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		}
		for range 3 {
			runUntil(s.now.Add(time.Second + s.upTo(5*time.Second)))
			s.survivors = s.retryableAttempts()
			survivors += len(s.survivors)
			end := s.goOffline()
			if s.rng.IntN(3) == 0 {
				runUntil(s.now.Add(s.upTo(end.Sub(s.now) - time.Second)))
				s.restart()
			}
			runUntil(end.Add(s.cfg.Lease))
		}
	}
	t.Logf("%d attempts survived an outage", survivors)
}

func (s *sim) upTo(d time.Duration) time.Duration { return time.Duration(s.rng.Int64N(int64(d))) }

// goOffline cuts off all workers, and returns when the outage ends. They return within a lease after that.
func (s *sim) goOffline() time.Time {
	end := s.now.Add(s.cfg.Lease/2 + s.upTo(3*s.cfg.Lease))
	s.logf("the coordinator is offline for %s", end.Sub(s.now))
	s.mail = slices.DeleteFunc(s.mail, func(l letter) bool { return l.session != 0 })
	for _, w := range s.workers {
		if w.connected && s.rng.IntN(2) == 0 {
			s.post(w, WorkerDisconnected{w.ID, w.session})
		}
		w.connected, w.stalled = false, end.Add(s.upTo(s.cfg.Lease))
	}
	return end
}

// retryableAttempts returns the attempts that run on all their machines, and whose trials would not end with their leases.
func (s *sim) retryableAttempts() map[sweeps.AttemptRef]bool {
	refs := map[sweeps.AttemptRef]bool{}
	for _, t := range s.disk.trials {
		partlyEnded := slices.ContainsFunc(t.Machines, func(m sweeps.Machine) bool { return !m.Ended.IsZero() })
		mayEnd := t.Losses+1 >= s.cfg.MaxLosses || s.subs[t.Sweep].Policy.TimeLimit > 0
		if t.State == sweeps.TrialRunning && !partlyEnded && !mayEnd {
			refs[latestAttemptRef(t)] = true
		}
	}
	return refs
}
