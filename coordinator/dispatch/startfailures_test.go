package dispatch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// twoWorkers starts a sweep of two trials, one on each of the workers "bad" and "good".
func twoWorkers(t *testing.T) (s *State, step func(...Event) []Effect, onBad, onGood *sweeps.Trial) {
	t.Helper()
	s = New(DefaultConfig())
	step = stepper(t, s, time.Unix(1_700_000_000, 0))
	step(Hello{Worker: sweeps.Worker{ID: "bad", Name: "bad", Slots: 1}, Session: 1},
		Hello{Worker: sweeps.Worker{ID: "good", Name: "good", Slots: 1}, Session: 2}, submission("s", 2, Policy{}))
	return s, step, s.sweeps["s"].running[0], s.sweeps["s"].running[1]
}

func attemptEnd(t *sweeps.Trial, class sweeps.Class) Event {
	return AttemptExited{Worker: t.Worker, Ref: latestAttemptRef(t), Outcome: sweeps.Outcome{Class: class, Message: "no dataset"}}
}

func TestWorkerThatCannotStartTrialsIsExcluded(t *testing.T) {
	s, step, onBad, onGood := twoWorkers(t)
	for range 2 {
		step(attemptEnd(onBad, sweeps.ClassLost))
	}
	if got := s.TakeChanges().Exclusions; len(got) > 0 {
		t.Fatalf("got %q, want no exclusion before another worker has started a trial", got)
	}
	step(AttemptStarted{Worker: "good", Ref: latestAttemptRef(onGood)})
	for _, messages := range [][]string{s.TakeChanges().Exclusions, s.Workers()[0].Exclusions} {
		for _, want := range []string{"worker bad", "failed to start", "no dataset", "swath resume"} {
			if !strings.Contains(strings.Join(messages, ""), want) {
				t.Errorf("got %q, want a message with %q", messages, want)
			}
		}
	}

	step(attemptEnd(onGood, sweeps.ClassOK))
	step(attemptEnd(onBad, sweeps.ClassLost))
	if got := s.sweeps["s"].Exclusions; len(got) > 0 {
		t.Errorf("got %v, want no exclusion for a trial that starts nowhere", got)
	}
}

func TestRecallKeepsLosses(t *testing.T) {
	_, step, onBad, _ := twoWorkers(t)
	step(attemptEnd(onBad, sweeps.ClassLost))
	step(AttemptReturned{onBad.Worker, latestAttemptRef(onBad)})
	if onBad.Losses != 1 {
		t.Errorf("got %d losses, want 1", onBad.Losses)
	}
}

func TestDrainReleasesPreparingTrial(t *testing.T) {
	_, step, onBad, _ := twoWorkers(t)
	recall := Effect(Recall{"bad", latestAttemptRef(onBad)})
	if got := step(AttemptPreparing{"bad", latestAttemptRef(onBad), true}); len(got) > 0 {
		t.Errorf("got %v, want no recall while no prepared worker is free", got)
	}
	if got := step(Admit{Worker: "bad"}); !slices.Contains(got, recall) {
		t.Errorf("got %v, want %v", got, recall)
	}
}
