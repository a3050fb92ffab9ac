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
