package dispatch

import (
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// query calls every query of the state, as users may at any moment. The simulation's checks of the next step notice a
// query that has changed the state.
func (s *sim) query() {
	state := s.state
	state.Workers()
	state.LostWorkers(s.now)
	state.CurrentUsage(s.now, s.now.Add(-time.Hour))
	state.QuotaReasons()
	state.HaltReason()
	state.IsIdle()
	begun := state.StartedTrialCounts()
	for _, id := range slices.Sorted(maps.Keys(s.subs)) {
		state.RunTime(s.now, id)
		next, sw := state.ExplainNext(s.now, id), state.sweeps[id]
		if sw == nil {
			if len(next) > 0 || state.CountTrialsOnWorkers(id) > 0 || state.IsStarting(id) {
				s.failf("sweep %s has ended, but has %d trials on workers and waits: %q", id, state.CountTrialsOnWorkers(id), next)
			}
			continue
		}
		if (state.IsQueued(id) || state.IsStarting(id)) && sw.State != sweeps.SweepRunning {
			s.failf("sweep %s is %v, but is queued or starting trials", id, sw.State)
		}
		if len(next) == 0 {
			s.failf("nothing explains what sweep %s waits for", id)
		}
		if n := len(sw.running); state.CountTrialsOnWorkers(id) > n || begun[id] > int64(n) {
			s.failf("sweep %s has %d running trials, but %d on workers and %d begun", id, n, state.CountTrialsOnWorkers(id), begun[id])
		}
		// Explanations are slow to format, so each step asks for one index in turn, and for the newest trial.
		for _, index := range []int64{int64(s.steps) % (max(sw.Next, sw.plan.Size()) + 2), max(sw.Next-1, 0)} {
			key := sweeps.TrialKey{Sweep: id, Index: index}
			why := state.Explain(s.now, key)
			if len(why) == 0 && sw.hasActiveTrial(index) || slices.Contains(why, "") {
				s.failf("trial %v has not ended, and its explanation is %q", key, why)
			}
			if t := sw.running[index]; t != nil {
				state.IsCurrentAttempt(t.Worker, latestAttemptRef(t))
			}
		}
	}
}

// A new exported method of State must join the simulation, as a query or as a part of the coordinator's loop.
func TestSimulationCallsEveryMethod(t *testing.T) {
	called := []string{
		"CountTrialsOnWorkers", "CurrentUsage", "Explain", "ExplainNext", "HaltReason", "IsCurrentAttempt", "IsIdle", "IsQueued", "IsStarting",
		"LostWorkers", "QuotaReasons", "RunTime", "StartedTrialCounts", "Workers", // by query
		"Assign", "Check", "HasMoreWork", "NextWake", "RegisterName", "Restore", "RestoreCordons", "Step", "TakeChanges", "TakeEffects",
		"RestoreUsage",  // the simulation has no quotas of hours
		"RecordCommand", // it changes only a record that no decision of the dispatcher reads
	}
	for method := range reflect.TypeFor[*State]().Methods() {
		if !slices.Contains(called, method.Name) {
			t.Errorf("the simulation does not call State.%s: add it to sim.query, and to this list", method.Name)
		}
	}
}
