package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestSweepWaitsForItsRounds(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	sub := submission("s", 1, Policy{Settles: true})
	var question NextRound
	var started []Start
	step := func(want sweeps.SweepState, asks bool, events ...Event) {
		t.Helper()
		for _, ev := range events {
			if err := s.Step(now, ev); err != nil {
				t.Fatal(err)
			}
		}
		s.Assign(now)
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		asked := false
		for _, effect := range s.TakeEffects() {
			switch e := effect.(type) {
			case NextRound:
				question, asked = e, true
			case Start:
				started = append(started, e)
			}
		}
		if sub.Sweep.State != want || asked != asks {
			t.Fatalf("after %T the sweep is %s, and asked for a round: %v; want %s and %v", events[0], sub.Sweep.State, asked, want, asks)
		}
	}
	exit := func() Event {
		return AttemptExited{Worker: "w", Ref: started[len(started)-1].Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}}
	}
	round := func(trials ...*sweeps.Trial) Round {
		return Round{Sweep: "s", Question: question.Question, Trials: trials}
	}

	step(sweeps.SweepRunning, false, Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1}, sub)
	step(sweeps.SweepRunning, true, exit())
	step(sweeps.SweepRunning, false, Tick{})
	// An answer that was computed before a result changed is ignored.
	step(sweeps.SweepRunning, true, Remeasure{Sweep: sub.Sweep}, round())
	step(sweeps.SweepPaused, false, Pause{Sweep: "s"}, round(&sweeps.Trial{ID: "added"}))
	if len(started) != 1 {
		t.Fatalf("a paused sweep started %v", started[1:])
	}
	step(sweeps.SweepRunning, false, Resume{Sweep: "s"})
	step(sweeps.SweepRunning, true, exit())
	step(sweeps.SweepFinished, false, round())

	step(sweeps.SweepRunning, false, Rerun{Submit: sub, NewTrials: []*sweeps.Trial{{ID: "more"}}})
	step(sweeps.SweepRunning, true, exit())
	step(sweeps.SweepCancelled, false, Cancel{Sweep: "s"}, round(&sweeps.Trial{ID: "late"}))
	if sub.Sweep.Counts.Finished != 3 || sub.Sweep.Next != 3 {
		t.Errorf("the sweep has %+v and the cursor %d, want 3 finished trials", sub.Sweep.Counts, sub.Sweep.Next)
	}
}
