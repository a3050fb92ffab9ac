package dispatch

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"swath/sweeps"
)

// A failing worker is handled in three stages:
//
//  1. Its failures in a row form a streak (failurestreak.go). After Config.Quarantine of them, it is a suspect.
//  2. If the sweep's trials finish elsewhere, that proves it unfit, and it is excluded from the sweep (exclusion.go).
//  3. If that happens to the sweeps of two users, it is blamed and cordoned: it gets no trials until it is admitted again.

// recordWorkerOutcome tracks how attempts end on a worker. If trial after trial fails on it while trials of
// the same sweep finish elsewhere, the worker does not fit the sweep: it may lack a package, or have a
// broken driver. It is then excluded from the sweep, and the failures of its trials are taken back.
func (s *State) recordWorkerOutcome(now time.Time, sw *sweep, w *worker, t *sweeps.Trial, charged bool) {
	if s.cfg.Quarantine == 0 || sw.State == sweeps.SweepCancelling || len(t.Machines) > 0 { // which of several machines is at fault is not known
		return
	}
	health := &sw.workerHealth
	if t.Outcome.OK() {
		s.storePreparedWorker(sw, w)
		health.recordSuccess(w, t)
		w.unfit = unfitEvidence{}
		s.excludeForStartFailures(now, sw)
		for _, other := range slices.Clone(health.suspects) {
			s.excludeIfBlamed(now, sw, other)
		}
		for _, x := range sw.Exclusions {
			if other := s.workers[x.Worker]; other != nil && other.unfit.unproven == sw {
				s.blameWorker(now, sw, other, x.Error)
			}
		}
		return
	}
	isFault, unsure := w.mayBeAtFault(now, t, charged)
	if !isFault {
		return
	}
	if w.blamed || sw.excludes(w) {
		s.refundRetry(now, sw, w, t) // the trial was already on the worker
		return
	}
	if lostBeforeStart(t) && s.recordStartFailure(now, sw, w, t) {
		return
	}
	if health.successfulWorkers[w.ID] {
		health.recordTrialError(t)
	}
	streak := health.streaks[w]
	switch {
	case streak == nil:
		streak = &failureStreak{startedAt: now, successesAtStart: health.successCount}
		if health.streaks == nil {
			health.streaks = map[*worker]*failureStreak{}
		}
		health.streaks[w] = streak
	case slices.Contains(streak.trials, t):
		return // a repeated failure of one trial says nothing about the worker
	case len(streak.trials) == maxStreakTrials:
		streak.trials = slices.Delete(streak.trials, 0, 1)
	}
	streak.length++
	streak.hasStarted = streak.hasStarted || !lostBeforeStart(t)
	streak.mayBeTrialFault = streak.mayBeTrialFault || unsure
	streak.trials = append(streak.trials, t)
	streak.lastError = t.Outcome.Describe()
	if streak.length >= int64(s.cfg.Quarantine) && !streak.suspect {
		streak.suspect = true
		health.suspects = append(health.suspects, w)
	}
	s.excludeIfBlamed(now, sw, w)
}

// unfitEvidence has the exclusions of a worker since it last finished a trial.
type unfitEvidence struct {
	proven   bool   // it failed the trials of a sweep that finished others elsewhere
	user     string // of the first such sweep
	unproven *sweep // the latest sweep that excluded it without such a proof
}

// excludeIfBlamed excludes the worker from the sweep if it is to blame for its failures.
func (s *State) excludeIfBlamed(now time.Time, sw *sweep, w *worker) {
	st := sw.streaks[w]
	if st == nil || sw.failsOnSomeGPUs(w) {
		return
	}
	available := func(other *worker) bool { return other != w && !s.avoidsWorker(sw, other) }
	switch {
	case sw.isWorkerAtFault(st, int64(s.cfg.Quarantine)):
		s.excludeWorker(now, sw, w)
		s.blameWorker(now, sw, w, st.lastError)
	case w.unfit.proven && st.suspect && !sw.successfulWorkers[w.ID] && sw.request.suitableWorkers.firstMatch(available) != nil:
		// The healthy workers may be busy with other sweeps, so that this one would never get its own proof.
		s.excludeWorker(now, sw, w)
		w.unfit.unproven = sw
	}
}

// blameWorker records that the worker fails trials that finish elsewhere. One user's missing package must not take a worker from everybody, so
// it is cordoned only if it has failed another user's sweep too.
func (s *State) blameWorker(now time.Time, sw *sweep, w *worker, lastError string) {
	w.unfit = unfitEvidence{proven: true, user: cmp.Or(w.unfit.user, sw.By)}
	if sw.By == "" || sw.By == w.unfit.user || w.blamed {
		return
	}
	w.blamed = true
	s.cordon(w, "the trials of several users failed on this worker while others finished on other workers; the last error: "+lastError)
	s.index.update(w)
	for _, other := range s.sweepOrder {
		if st := other.streaks[w]; st != nil {
			for _, t := range st.trials {
				s.refundRetry(now, other, w, t)
			}
		}
	}
	s.clearStreaks(w)
}

// refundRetry undoes the charge of a failure that was the worker's fault, and gives the trial
// another attempt if the failure was its last.
func (s *State) refundRetry(now time.Time, sw *sweep, w *worker, t *sweeps.Trial) {
	if t.Worker != w.ID || t.Ended.IsZero() || s.sweeps[sw.ID] != sw || sw.State == sweeps.SweepCancelling || sw.TargetReached {
		return // it runs elsewhere by now, or nobody waits for it
	}
	switch t.State {
	case sweeps.TrialPending:
		sw.waiting.remove(t)
	case sweeps.TrialFailed:
		s.setTrialState(sw, t, sweeps.TrialPending)
	default:
		return
	}
	if t.Outcome.Class.UsesRetry() && t.Charged > 0 {
		t.Charged--
	}
	t.Losses = 0
	t.NotBefore = time.Time{}
	s.dirtyTrials[t.TrialKey] = t
	sw.waiting.push(t)
}

// clearStreaks forgets all streaks of a worker.
func (s *State) clearStreaks(w *worker) {
	for _, sw := range s.sweepOrder {
		sw.clearStreak(w)
		sw.gpus.dropStreaks(func(st *gpuStreak) bool { return st.worker == w })
		s.updateAvoidedGPUs(sw)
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
	w.unfit = unfitEvidence{}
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
		w.cordonReason, w.blamed = a.Reason, a.Blamed
	}
}
