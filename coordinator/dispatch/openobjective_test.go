package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

func TestSweepDoesNotEndBeforeTheAnswerAboutItsObjective(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	sub := submission("s", 2, Policy{ChoosesObjective: true})
	var questions []ChooseObjective
	var started []Start
	step := func(event Event, want sweeps.SweepState, wantQuestions int) {
		t.Helper()
		if err := s.Step(now, event); err != nil {
			t.Fatal(err)
		}
		s.Assign(now)
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		for _, effect := range s.TakeEffects() {
			switch e := effect.(type) {
			case ChooseObjective:
				questions = append(questions, e)
			case Start:
				started = append(started, e)
			}
		}
		if sub.Sweep.State != want || len(questions) != wantQuestions {
			t.Fatalf("after %T the sweep is %s with %d questions, want %s with %d", event, sub.Sweep.State, len(questions), want, wantQuestions)
		}
	}
	exit := func(i int) Event {
		return AttemptExited{Worker: "w", Ref: started[i].Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}}
	}

	step(sub, sweeps.SweepRunning, 0)
	step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 2}, Session: 1}, sweeps.SweepRunning, 0)
	step(exit(0), sweeps.SweepRunning, 1)
	step(exit(1), sweeps.SweepRunning, 1)
	step(ObjectiveAnswer(questions[0]), sweeps.SweepRunning, 2) // the answer may not have seen the second trial
	step(ObjectiveAnswer(questions[0]), sweeps.SweepRunning, 2)
	step(ObjectiveAnswer(questions[1]), sweeps.SweepFinished, 2)
}
