package dispatch

import (
	"slices"
	"testing"
	"time"

	"swath/sweeps"
)

// excludedWorker returns a sweep of two trials. One runs on "good", and the other waits, because "bad" is excluded.
func excludedWorker(t *testing.T) (s *State, waiting *sweeps.Trial, wait func(time.Duration, ...Event) []Effect) {
	t.Helper()
	s, step, waiting, onGood := twoWorkers(t)
	step(AttemptStarted{Worker: "good", Ref: latestAttemptRef(onGood)})
	for range 2 {
		step(attemptEnd(waiting, sweeps.ClassLost))
	}
	now := time.Unix(1_700_000_000, 0)
	return s, waiting, func(d time.Duration, events ...Event) []Effect {
		for end := now.Add(d); now.Before(end); {
			now = now.Add(time.Second)
			stepper(t, s, now)(Heartbeat{Worker: "bad", Session: s.workers["bad"].session}, Heartbeat{Worker: "good", Session: 2}, Tick{})
		}
		return stepper(t, s, now)(events...)
	}
}

func TestTriesBackOffAndCountTowardNoLimit(t *testing.T) {
	s, trial, wait := excludedWorker(t)
	attempts, losses := trial.Attempts(), trial.Losses
	for _, minutes := range []int{1, 2, 4, 8, 16, 32, 60, 60} {
		wait(time.Duration(minutes)*time.Minute - time.Second)
		if trial.State != sweeps.TrialPending {
			t.Fatalf("the trial is %s before %d minutes have passed", trial.State, minutes)
		}
		wait(time.Second)
		if trial.State != sweeps.TrialRunning || trial.Worker != "bad" {
			t.Fatalf("after %d minutes, the trial is %s on %s", minutes, trial.State, trial.Worker)
		}
		wait(0, attemptEnd(trial, sweeps.ClassLost))
	}
	if trial.Attempts() != attempts || trial.Losses != losses || trial.Charged+trial.Preemptions > 0 {
		t.Errorf("the tries have counted: %+v", trial)
	}
	wait(time.Hour)
	wait(0, AttemptStarted{Worker: "bad", Ref: latestAttemptRef(trial)})
	if got := s.sweeps["s"].Exclusions; len(got) > 0 {
		t.Errorf("got %v after a start, want no exclusion", got)
	}
}

func TestReconnectingMakesATryDueAndKeepsTheDelay(t *testing.T) {
	s, trial, wait := excludedWorker(t)
	wait(10*time.Second, Hello{Worker: sweeps.Worker{ID: "bad", Name: "bad", Slots: 1}, Session: 3})
	if trial.State != sweeps.TrialRunning {
		t.Fatalf("the trial is %s, want a try", trial.State)
	}
	wait(0, attemptEnd(trial, sweeps.ClassLost))
	if got := s.sweeps["s"].probations["bad"].delay; got != 2*time.Minute || trial.State != sweeps.TrialPending {
		t.Errorf("the delay is %v, and the trial is %s", got, trial.State)
	}
}

func TestQueuedTrialIsRecalledForATry(t *testing.T) {
	_, trial, wait := excludedWorker(t)
	onGood := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s", Index: 1}, Attempt: 1}
	wait(0, Hello{Worker: sweeps.Worker{ID: "good", Name: "good", Slots: 1, Prefetch: 1}, Session: 2, Attempts: []sweeps.AttemptRef{onGood}})
	recall := Effect(Recall{"good", latestAttemptRef(trial)})
	if got := wait(time.Second, Hello{Worker: sweeps.Worker{ID: "bad", Name: "bad", Slots: 1}, Session: 3}); !slices.Contains(got, recall) {
		t.Errorf("got %v, want %v", got, recall)
	}
}

func TestHangingTryIsRecalledForANewWorker(t *testing.T) {
	_, trial, wait := excludedWorker(t)
	wait(time.Minute)
	wait(0, AttemptPreparing{"bad", latestAttemptRef(trial), true})
	recall := Effect(Recall{"bad", latestAttemptRef(trial)})
	if got := wait(0, Hello{Worker: sweeps.Worker{ID: "new", Name: "new", Slots: 1}, Session: 3}); !slices.Contains(got, recall) {
		t.Errorf("got %v, want %v", got, recall)
	}
}

func TestWorkerThatExitsGivesBackItsTry(t *testing.T) {
	s, trial, wait := excludedWorker(t)
	wait(time.Minute)
	wait(0, WorkerLeaving{"bad", 1}, WorkerDisconnected{"bad", 1})
	if trial.State != sweeps.TrialPending || len(s.Workers()) != 1 {
		t.Errorf("the trial is %s, and the workers are %v", trial.State, s.Workers())
	}
}

func TestHangingTryIsRecalledForAFreeWorker(t *testing.T) {
	s, trial, wait := excludedWorker(t)
	wait(time.Minute)
	recall := Effect(Recall{"bad", latestAttemptRef(trial)})
	if got := wait(0, AttemptPreparing{"bad", latestAttemptRef(trial), true}); slices.Contains(got, recall) {
		t.Error("the try is recalled before its setup could end")
	}
	if got := wait(time.Second, attemptEnd(s.sweeps["s"].running[1], sweeps.ClassOK)); !slices.Contains(got, recall) {
		t.Errorf("got %v, want %v", got, recall)
	}
}
