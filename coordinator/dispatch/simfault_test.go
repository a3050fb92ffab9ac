package dispatch

import (
	"maps"
	"slices"
	"time"

	"swath/sweeps"
)

// fault lets something go wrong, or a user do something, now and then.
func (s *sim) fault() {
	w := s.workers[s.rng.IntN(len(s.workers))]
	switch s.rng.IntN(64) {
	case 0:
		s.die(w)
	case 1: // silence
		s.logf("%s stalls", w.ID)
		w.stalled = s.now.Add(time.Duration(s.rng.IntN(30_000)) * time.Millisecond)
	case 2: // the connection breaks and the coordinator notices
		if w.connected {
			s.post(w, WorkerDisconnected{w.ID, w.session})
			w.connected = false
		}
	case 3: // the connection breaks and the coordinator does not notice
		w.connected = false
	case 4:
		s.restart()
	case 5:
		s.lie(w)
	case 6: // the agent ends in order; what it could not give back yet it reports later
		s.post(w, WorkerLeaving{w.ID, w.session})
		s.post(w, WorkerDisconnected{w.ID, w.session})
		w.connected = false
	case 7:
		if s.rng.IntN(4) == 0 {
			s.command(func(id sweeps.SweepID) Event { return Cancel{id} })
		}
	case 8, 9:
		s.command(func(id sweeps.SweepID) Event {
			return []Event{Pause{id, s.rng.IntN(2) == 0}, Resume{Sweep: id}, Resume{Sweep: id}, Admit{w.ID, false}, Admit{w.ID, true}}[s.rng.IntN(5)]
		})
	case 10: // a user reruns what failed or was cancelled
		if ids := slices.Sorted(maps.Keys(s.disk.sweeps)); len(ids) > 0 {
			s.rerun(ids[s.rng.IntN(len(ids))])
		}
	case 11:
		s.replaceAgent(w)
	case 12, 13: // somebody begins to use devices, or ceases
		s.offer(w, func() bool { return s.rng.IntN(2) == 0 })
	case 14: // the worker's disk fills up, or is emptied
		w.hold = []string{"", "its disk is full"}[s.rng.IntN(2)]
		s.post(w, Unschedulable{w.ID, w.session, w.hold})
	case 15: // and so does the coordinator's
		s.halt = []string{"", "", "the disk is full"}[s.rng.IntN(3)]
		s.turn(Halt{s.halt})
	case 23:
		if s.rng.IntN(4) == 0 {
			s.goOffline()
		}
	case 21, 22:
		s.extend()
	case 17:
		s.edit()
	case 20: // a trial reaches the target
		if s.rng.IntN(4) == 0 {
			s.command(func(id sweeps.SweepID) Event { return TargetReached{id, "it found enough"} })
			break
		}
		s.command(func(id sweeps.SweepID) Event { // it is still running, and will end without a result
			e := OnTarget{Reached: s.rng.IntN(4) > 0}
			for _, t := range s.disk.rows(id) {
				if t.State == sweeps.TrialRunning && t.Index >= e.Ref.Index {
					e.Ref = t.LatestAttempt()
				}
			}
			return e
		})
	case 18, 19: // a user stops some trials
		s.command(func(id sweeps.SweepID) Event {
			stop := StopTrials{Sweep: id}
			for _, t := range s.disk.rows(id) {
				if s.rng.IntN(4) == 0 {
					stop.Indices = append(stop.Indices, t.Index)
				}
			}
			return stop
		})
	case 16: // a sweep is removed, while another user looks at what to rerun of it
		if ids := slices.Sorted(maps.Keys(s.disk.sweeps)); len(ids) > 0 {
			id := ids[s.rng.IntN(len(ids))]
			rerun := s.rerunOf(id)
			if _, ok := s.turn(Remove{id}); ok && s.rng.IntN(2) == 0 {
				s.turn(rerun)
			}
		}
	}
}

// die is the end of a machine.
func (s *sim) die(w *simWorker) {
	w.connected = false
	w.stalled = s.now.Add(time.Duration(s.rng.IntN(20_000)) * time.Millisecond)
	switch s.rng.IntN(4) {
	case 0: // for good; another takes its place
		if len(s.workers) < 9 {
			s.logf("%s is lost", w.ID)
			w.gone = true
			s.addWorker()
			last := s.workers[len(s.workers)-1]
			last.Total, last.GPUs, last.Labels = sweeps.Resources{CPUs: 6}, s.gpus(2, 80), map[string]string{"zone": "lab"}
			last.Address, last.Agent.Host = string(last.ID), string(last.ID)
		}
	case 1: // it comes back without a trace of what ran; what had ended is on its disk
		s.logf("%s dies, and what was not yet on its disk is lost", w.ID)
		maps.DeleteFunc(w.held, func(ref sweeps.AttemptRef, a *simAttempt) bool {
			if !a.ended {
				s.witness.wiped[part{ref, a.rank}] = true
			}
			return !a.ended
		})
	default: // it comes back and knows what had begun
		s.logf("%s dies", w.ID)
		maps.DeleteFunc(w.held, func(_ sweeps.AttemptRef, a *simAttempt) bool { return !a.ended && a.ends.IsZero() })
		for _, a := range w.held {
			if !a.ended {
				a.ended, a.outcome = true, sweeps.Outcome{Class: sweeps.ClassLost, ExitCode: -1, Message: "the trainer was gone"}
			}
		}
	}
}

// replaceAgent simulates an agent being killed or upgraded. Started trials keep running, and may end, while there is
// no agent. The new agent adopts them, and may have different slots. Queued trials are lost.
func (s *sim) replaceAgent(w *simWorker) {
	s.logf("the agent of %s is replaced", w.ID)
	w.connected = false
	w.stalled = s.now.Add(time.Duration(s.rng.IntN(15_000)) * time.Millisecond)
	maps.DeleteFunc(w.held, func(_ sweeps.AttemptRef, a *simAttempt) bool { return !a.ended && a.ends.IsZero() })
	if s.rng.IntN(2) == 0 {
		w.Slots, w.Prefetch, w.Burst = s.places()
		w.resized = true
	}
}

// lie is a worker reporting, late, an attempt that it does not hold.
func (s *sim) lie(w *simWorker) {
	keys := slices.SortedFunc(maps.Keys(s.disk.trials), compareKeys)
	if len(keys) == 0 {
		return
	}
	t := s.disk.trials[keys[s.rng.IntN(len(keys))]]
	if t.Attempt == 0 {
		return // it could not be computed and never ran
	}
	ref := sweeps.AttemptRef{TrialKey: t.TrialKey, Attempt: 1 + s.rng.IntN(t.Attempt)}
	if t.Attempt == ref.Attempt && isOn(t, w.ID) {
		return // that would be no lie
	}
	lie := AttemptExited{Worker: w.ID, Ref: ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}, Ran: s.age(), Ago: s.age()}
	s.post(w, []Event{lie, lie, AttemptStarted{Worker: w.ID, Ref: ref, Ago: s.age()}, AttemptReturned{w.ID, ref}}[s.rng.IntN(4)])
}

// command is a user's word on a sweep, which comes at once or is on its way for a while.
func (s *sim) command(event func(sweeps.SweepID) Event) {
	ids := slices.Sorted(maps.Keys(s.disk.sweeps))
	if len(ids) == 0 {
		return
	}
	id := ids[s.rng.IntN(len(ids))]
	if s.dormant[id] { // the coordinator wakes it first
		s.dormant[id] = false
		s.turn(Wake{id})
	}
	if ev := event(id); s.rng.IntN(2) == 0 {
		s.turn(ev)
	} else {
		s.post(nil, ev)
	}
}

// rerun makes the failed and cancelled trials of a sweep pending again, as the disk has
// them.
func (s *sim) rerun(id sweeps.SweepID) { s.turn(s.rerunOf(id)) }

// rerunOf is the event of a user who reruns what failed or was cancelled.
func (s *sim) rerunOf(id sweeps.SweepID) Rerun {
	rec := *s.disk.sweeps[id]
	e := Rerun{Submit: s.subs[id], IncludesUnstarted: s.rng.IntN(2) == 0}
	e.Submit.Sweep = &rec
	if s.rng.IntN(3) == 0 {
		e.NewTrials = s.extensions(id)
	}
	for _, t := range s.disk.rows(id) {
		if t.State == sweeps.TrialFailed || t.State == sweeps.TrialCancelled {
			clone := *t
			e.Trials = append(e.Trials, &clone)
		} else if t.State.Terminal() && !t.Continued && e.Policy.Chained {
			clone := *t
			e.EndedTrials = append(e.EndedTrials, &clone)
		}
	}
	return e
}

// extend adds trials beyond the plan to a sweep, as `swath extend` does.
func (s *sim) extend() {
	for _, id := range slices.Sorted(maps.Keys(s.disk.sweeps)) {
		if further := s.extensions(id); len(further) > 0 {
			rec := *s.disk.sweeps[id]
			e := Rerun{Submit: s.subs[id], NewTrials: further}
			e.Submit.Sweep = &rec
			s.turn(e)
			return
		}
	}
}

// extensions returns new trials for a sweep, or none while its plan has trials that have not begun.
func (s *sim) extensions(id sweeps.SweepID) (further []*sweeps.Trial) {
	if next, n := s.disk.sweeps[id].Next, s.plans[id].n; next >= n && next < n+10 {
		for i := range 1 + s.rng.IntN(3) {
			further = append(further, &sweeps.Trial{ID: simIDs[next+int64(i)]})
		}
	}
	return further
}

// edit gives a sweep another priority, other needs and other rules for checkpoints, and decides anew whether it has
// trials left.
func (s *sim) edit() {
	ids := slices.Sorted(maps.Keys(s.disk.sweeps))
	if len(ids) == 0 {
		return
	}
	id := ids[s.rng.IntN(len(ids))]
	sub, rec := s.subs[id], *s.disk.sweeps[id]
	sub.Policy.Priority = s.rng.IntN(3) - 1
	sub.Policy.CheckpointRetention = sweeps.Retention{Last: s.rng.IntN(3), Best: s.rng.IntN(3)}
	switch s.rng.IntN(4) {
	case 0:
		sub.Policy.Requires = nil
	case 1:
		sub.Policy.Resources = sweeps.Resources{CPUs: float64(s.rng.IntN(4))}
		sub.Policy.ResourcesOf, sub.Policy.ResourcesSource = nil, ""
	}
	if s.rng.IntN(4) == 0 {
		sub.Policy.Goal = []sweeps.Goal{sweeps.Minimize, sweeps.Maximize}[s.rng.IntN(2)]
	}
	e := Edit{Sweep: &rec, Source: rec.Source, Policy: sub.Policy, Reuse: rec.Reuse, ObjectiveChanged: s.rng.IntN(8) == 0, Replans: !sub.Policy.Chained && s.rng.IntN(2) == 0, NewPlan: func(int64, int64) Plan { return s.plans[id] }}
	if rec.State.Terminal() { // it continues, if it has trials again
		delete(s.dormant, id)
	}
	before := len(rec.Versions) // the dispatcher takes ownership of rec
	_, ok := s.turn(e)
	if len(s.disk.sweeps[id].Versions) == before {
		return
	}
	for _, t := range s.disk.rows(id) {
		if t.State == sweeps.TrialRunning && (s.subs[id].Policy.Resources != sub.Policy.Resources || s.subs[id].Policy.ResourcesSource != sub.Policy.ResourcesSource) {
			for _, m := range machinesOf(t) {
				s.sim(m.Worker).resized = true
			} // for its trials, which ask for more or less than when they were handed out
		}
	}
	if s.subs[id] = sub; !ok {
		s.restart() // the one within the turn was by the policy before
	}
}

// relent takes back what a user, or the dispatcher for one, holds up: the cluster is to
// come to an end.
func (s *sim) relent() {
	if slices.Contains(slices.Collect(maps.Values(s.dormant)), true) {
		s.restart()
	}
	for _, id := range slices.Sorted(maps.Keys(s.disk.sweeps)) {
		if sw := s.disk.sweeps[id]; sw.State == sweeps.SweepPaused || !sw.State.Terminal() && len(sw.Exclusions) > 0 {
			s.turn(Resume{Sweep: id})
			s.resumed++
		}
	}
	s.stopOversized()
	if s.halt != "" {
		s.halt = ""
		s.turn(Halt{})
	}
	for _, w := range s.workers {
		if s.steps > 10_000 && s.resumed > 100 {
			w.brokenGPU = "" // a user who keeps lifting exclusions would otherwise send a trial between two broken workers forever
		}
		if slices.ContainsFunc(w.GPUs, func(g sweeps.GPU) bool { return g.Busy != "" }) {
			s.offer(w, func() bool { return false })
		}
		if known := s.state.workers[w.ID]; w.hold != "" || known != nil && known.unschedulableReason != "" && !w.gone {
			w.hold = ""
			w.connected = false // words may have overtaken each other; a new connection tells
		}
		if known := s.state.workers[w.ID]; known != nil && (known.cordonReason != "" || s.steps%200 == 0 && !slices.Equal(s.state.workerWithGPUFaults(known).GPUs, known.GPUs)) {
			s.turn(Admit{w.ID, true})
		}
	}
}
