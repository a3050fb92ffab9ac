package dispatch

import (
	"errors"
	"testing"
	"time"

	"swath/sweeps"
)

func TestSoftLimitAddsNoTrials(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	sub := submission("s", 1, Policy{Settles: true, SoftTimeLimit: time.Second})
	var question NextRound
	var started []Start
	step := func(ev Event) {
		t.Helper()
		if err := s.Step(now, ev); err != nil {
			t.Fatal(err)
		}
		s.Assign(now)
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		for _, effect := range s.TakeEffects() {
			switch e := effect.(type) {
			case NextRound:
				question = e
			case Start:
				started = append(started, e)
			}
		}
	}
	step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
	step(sub)
	step(AttemptStarted{Worker: "w", Ref: started[0].Ref})
	now = now.Add(time.Second)
	step(Tick{})
	if err := s.Step(now, Rerun{Submit: sub, NewTrials: []*sweeps.Trial{{ID: "extended"}}}); !errors.Is(err, sweeps.ErrConflict) {
		t.Errorf("extending the sweep gives %v, want a conflict", err)
	}
	step(AttemptExited{Worker: "w", Ref: started[0].Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
	step(Round{Sweep: "s", Question: question.Question, Trials: []*sweeps.Trial{{ID: "seed"}}})
	if sub.Sweep.State != sweeps.SweepCancelled || sub.Sweep.DispatchedTrials != 1 {
		t.Fatalf("the sweep is %s with %d trials, want cancelled with 1", sub.Sweep.State, sub.Sweep.DispatchedTrials)
	}

	// A higher limit continues the settling.
	sub.Policy.SoftTimeLimit = time.Hour
	step(Rerun{Submit: sub, IncludesUnstarted: true, KeepsTime: true})
	step(Round{Sweep: "s", Question: question.Question, Trials: []*sweeps.Trial{{ID: "seed"}}})
	if len(started) != 2 {
		t.Errorf("%d trials have started, want 2", len(started))
	}
}

// runNext runs the sweep's only assigned trial for a second, and reports whether there was one.
func runNext(t *testing.T, s *State, now *time.Time) bool {
	t.Helper()
	s.Assign(*now)
	for _, effect := range s.TakeEffects() {
		if start, ok := effect.(Start); ok {
			mustStep(t, s, *now, AttemptStarted{Worker: "w", Ref: start.Ref})
			*now = now.Add(time.Second)
			mustStep(t, s, *now, AttemptExited{Worker: "w", Ref: start.Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
			return true
		}
	}
	return false
}

func mustStep(t *testing.T, s *State, now time.Time, ev Event) {
	t.Helper()
	if err := s.Step(now, ev); err != nil {
		t.Fatal(err)
	}
}

func TestAddedTrialsAllRunDespiteTheSoftLimit(t *testing.T) {
	for planned, want := range map[int64]sweeps.SweepState{2: sweeps.SweepFinished, 9: sweeps.SweepCancelled} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		sub := submission("s", planned, Policy{SoftTimeLimit: 2 * time.Second, NoPrefetch: true})
		mustStep(t, s, now, Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1})
		mustStep(t, s, now, sub)
		for runNext(t, s, &now) {
		}
		reason := sub.Sweep.Reason
		mustStep(t, s, now, Rerun{Submit: sub, NewTrials: []*sweeps.Trial{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}}})
		for runNext(t, s, &now) {
		}
		if sw := sub.Sweep; sw.Finished != 6 || sw.State != want || sw.Reason != reason {
			t.Errorf("a sweep of %d is %s (%s) with %d finished trials, want %s (%s) with 6", planned, sw.State, sw.Reason, sw.Finished, want, reason)
		}
		// A higher limit continues only a sweep that has used up its time.
		if sw := sub.Sweep; want == sweeps.SweepCancelled && (sw.RunTime != 2*time.Second || sw.EarlierRunTime != 4*time.Second) {
			t.Errorf("the limit counts %s, and not %s; want 2s and 4s", sw.RunTime, sw.EarlierRunTime)
		}
	}
}
