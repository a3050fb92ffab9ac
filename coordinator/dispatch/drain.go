package dispatch

import (
	"cmp"
	"fmt"

	"swath/sweeps"
)

// drainIfSeveralUsersBlame handles a worker that fails trials that finish elsewhere. One user's missing package must not take a worker from
// everybody, so it is cordoned only if it has failed another user's sweep too, and has finished no trial since.
func (s *State) drainIfSeveralUsersBlame(sw *sweep, w *worker, lastError string) {
	w.blamingUser = cmp.Or(w.blamingUser, sw.By)
	if sw.By == "" || sw.By == w.blamingUser || w.blamed {
		return
	}
	w.blamed = true
	s.cordon(w, "the trials of several users failed on this worker and finished on other workers; the last error: "+lastError)
	s.index.update(w)
	for _, other := range s.sweepOrder {
		if st := other.workers.findStreak(streakOfWorker(w)); st != nil {
			s.refundFailedTrials(other, w, st.trials)
		}
	}
	s.clearStreaks(w)
}

// clearStreaks forgets all failures of a worker and its GPUs.
func (s *State) clearStreaks(w *worker) {
	for _, sw := range s.sweepOrder {
		delete(sw.startFailures, w)
		s.dropStreaks(sw, func(st *streak) bool { return st.worker == w })
	}
}

// cordon gives a worker no more trials. The worker finishes its running trials; its queued ones are recalled.
func (s *State) cordon(w *worker, why string) {
	w.cordonReason = why
	s.dirtyCordons[w.ID] = w
	s.recallQueued(w, anyTrial)
}

func (s *State) onAdmit(e Admit) error {
	w := s.workers[e.Worker]
	if w == nil {
		return fmt.Errorf("%w: no worker %q", sweeps.ErrNotFound, e.Worker)
	}
	s.clearStreaks(w)
	w.cordonReason = ""
	w.blamed = false
	w.blamingUser = ""
	if e.Admit {
		s.returnGPUsToService(func(f sweeps.GPUFault) bool { return w.offersDevice(f.Device) })
		for _, sw := range s.sweepOrder {
			s.liftExclusions(sw, func(x sweeps.Exclusion) bool { return x.Worker == w.ID })
		}
	}
	s.dirtyCordons[w.ID] = w
	switch {
	case !e.Admit:
		s.cordon(w, "drained by a user")
	case w.leaseEnd.IsZero() && len(w.running) == 0:
		s.removeWorker(w) // it was in memory only because it was cordoned
	}
	s.index.update(w)
	return nil
}

// RestoreCordons restores the workers that an earlier coordinator had cordoned. It must be
// called before any event.
func (s *State) RestoreCordons(list []Cordon) {
	for _, a := range list {
		w := s.addWorker(a.Worker, a.Name)
		w.cordonReason, w.blamed, w.lost = a.Reason, a.Blamed, a.Lost
	}
}
