package dispatch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// While a trial waits for its data, its worker is given trials of other sweeps, one for each slot that is yielded, even if they are
// another user's.
func TestTrialsFillInForThoseThatWait(t *testing.T) {
	for _, by := range []string{"anna", "ben"} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		step := func(events ...Event) (starts []Start) {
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
			return startsOf(s)
		}
		slow, quick := submission("slow", 10, Policy{}), submission("quick", 10, Policy{})
		slow.Sweep.By, quick.Sweep.By = "anna", by
		step(Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1, Prefetch: 1}, Session: 1})
		held := step(slow)
		for _, start := range held {
			if more := step(AttemptPreparing{Worker: "w", Ref: start.Ref, Waits: true}); len(more) > 0 {
				t.Errorf("%s: %v would wait for the same data", by, more)
			}
		}
		got := step(quick)
		if len(got) != 1 || got[0].Ref.Sweep != "quick" {
			t.Fatalf("%s: the slot that is yielded gets %v", by, got)
		}
		ended := []Event{AttemptStarted{Worker: "w", Ref: got[0].Ref}, AttemptExited{Worker: "w", Ref: got[0].Ref, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}}}
		if got = step(ended...); len(got) != 1 || got[0].Ref.Sweep != "quick" {
			t.Fatalf("%s: then it gets %v", by, got)
		}
		for i, start := range held {
			var there Event = AttemptPreparing{Worker: "w", Ref: start.Ref}
			if i == 0 {
				there = AttemptStarted{Worker: "w", Ref: start.Ref}
			}
			if more := step(there); len(more) > 0 {
				t.Errorf("%s: the data is there, and the worker gets %v", by, more)
			}
		}
		if s.preparingCount != 0 {
			t.Errorf("%s: %d trials wait for their data", by, s.preparingCount)
		}
	}
}

// After a setup, a worker may begin its trials in another order than they came. A trial that waits there for a slot goes to a worker that
// has one.
func TestTrialThatLostItsSlotMayBeginElsewhere(t *testing.T) {
	for _, said := range []bool{true, false} {
		t.Run(fmt.Sprintf("said=%v", said), func(t *testing.T) { lostItsSlot(t, said) })
	}
}

// stepper returns a function that applies events, assigns trials, checks the invariants and returns the effects.
func stepper(t *testing.T, s *State, now time.Time) func(...Event) []Effect {
	return func(events ...Event) []Effect {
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
		return s.TakeEffects()
	}
}

func lostItsSlot(t *testing.T, said bool) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	step := stepper(t, s, now)
	step(Hello{Worker: sweeps.Worker{ID: "a", Name: "a", Slots: 1, Prefetch: 1}, Session: 1})
	step(submission("x", 2, Policy{}))
	first, second := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "x", Index: 0}, Attempt: 1}, sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "x", Index: 1}, Attempt: 1}
	if said { // a worker that waited only for a moment does not say so
		step(AttemptPreparing{Worker: "a", Ref: first, Waits: true}, AttemptPreparing{Worker: "a", Ref: second, Waits: true})
		step(AttemptPreparing{Worker: "a", Ref: second}, AttemptPreparing{Worker: "a", Ref: first})
	}
	step(AttemptStarted{Worker: "a", Ref: second})
	got := step(Hello{Worker: sweeps.Worker{ID: "b", Name: "b", Slots: 1, Prefetch: 1}, Session: 1})
	if want := (Recall{Worker: "a", Ref: first}); !slices.Contains(got, Effect(want)) {
		t.Fatalf("worker b is idle, and the first trial waits on worker a: %v", got)
	}
	if got := step(AttemptReturned{Worker: "a", Ref: first}); !slices.ContainsFunc(got, func(e Effect) bool { start, is := e.(Start); return is && start.Worker == "b" }) {
		t.Errorf("the trial was given back, and worker b gets %v", got)
	}
}

// Of a sweep whose data has to be copied first, one trial waits with a GPU on each worker. The other GPUs are used meanwhile.
func TestOneTrialWaitsForItsDataWithAGPU(t *testing.T) {
	t.Parallel()
	f := newFloor(t, computer(4, 4, 8, 4))
	gpu := Policy{Resources: sweeps.Resources{GPUs: 1}}
	f.step(submission("slow", 8, gpu))
	f.assign()
	held := f.mail
	f.mail = nil
	f.step(submission("quick", 8, gpu))
	for _, e := range held {
		f.step(AttemptPreparing{Worker: e.To(), Ref: e.(Start).Ref, Waits: true})
	}
	got := map[sweeps.SweepID]int{}
	for f.assign(); len(f.mail) > 0; f.assign() {
		mail := f.mail
		f.mail = nil
		for _, e := range mail {
			switch e := e.(type) {
			case Recall:
				f.step(AttemptReturned(e))
			case Start:
				got[e.Ref.Sweep]++
			}
		}
	}
	if len(held) != 4 || got["quick"] != 3 || got["slow"] != 0 {
		t.Errorf("%d trials were to wait for their data, and then began %v", len(held), got)
	}
	f.step(AttemptStarted{Worker: held[0].To(), Ref: held[0].(Start).Ref}) // its data is there
	if why := strings.Join(f.Explain(f.now, sweeps.TrialKey{Sweep: "slow", Index: 1}), "; "); strings.Contains(why, "is ready to start") {
		t.Errorf("the next trial waits because %s", why)
	}
}
