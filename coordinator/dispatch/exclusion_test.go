package dispatch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

const noModule = "ModuleNotFoundError: No module named 'special'"

// failing returns a machine on which the trials that match fail quickly with a message.
func failing(id sweeps.WorkerID, message string, match func(sweeps.TrialKey) bool) *machine {
	return &machine{id: id, slots: 1, run: func(t sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
		if match != nil && match(t) {
			return 100 * time.Millisecond, sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1, Message: message}
		}
		return time.Second, sweeps.Outcome{Class: sweeps.ClassOK}
	}}
}

func everyTrial(sweeps.TrialKey) bool { return true }

func TestTrialsOfAnUnfitWorkerRunElsewhere(t *testing.T) {
	for message, sizes := range map[string][]int64{noModule: {1, 2, 3, 6, 30}, "no device": {3, 5, 6, 30}} {
		for _, n := range sizes {
			f := newFleet(t, failing("bad", message, everyTrial), failing("good", "", nil)).run(submission("s", n, Policy{}))
			if f.failed() > 0 || f.cordoned > 0 || !slices.Equal(f.blamed, []sweeps.WorkerID{"bad"}) {
				t.Errorf("%s, %d trials: %d failed, %q excluded, %d cordoned", message, n, f.failed(), f.blamed, f.cordoned)
			}
		}
	}
}

func TestOwnFailuresGetFewFreeAttempts(t *testing.T) {
	for name, c := range map[string]struct {
		message          string
		match            func(sweeps.TrialKey) bool
		failed, attempts int
	}{
		"one bad configuration": {"diverged", func(t sweeps.TrialKey) bool { return t.Index == 0 }, 1, 2},
		"a bug":                 {"NameError", everyTrial, 2, 2},
		"a misspelled import":   {noModule, everyTrial, 2, 4},
	} {
		var machines []*machine
		for i := range 10 {
			machines = append(machines, failing(sweeps.WorkerID(fmt.Sprint("w", i)), c.message, c.match))
		}
		f, attempts := newFleet(t, machines...).run(submission("s", 2, Policy{})), 0
		for _, row := range f.rows {
			attempts += row.Attempt
		}
		if f.failed() != c.failed || attempts != c.attempts {
			t.Errorf("%s: %d trials failed in %d attempts, want %d in %d", name, f.failed(), attempts, c.failed, c.attempts)
		}
	}
}

// Each letter is a sweep of that user. Those in upper case fail on the worker.
func TestOnlySeveralUsersDrainAWorker(t *testing.T) {
	for users, want := range map[string]int{"AAAb": 0, "AaB": 0, "AB": 1} {
		fails := func(t sweeps.TrialKey) bool { return t.Sweep[0] < 'a' }
		f := newFleet(t, failing("bad", noModule, fails), failing("good", "", nil))
		for i, user := range users {
			sub := submission(sweeps.SweepID(fmt.Sprintf("%c%d", user, i)), 12, Policy{})
			sub.Sweep.By = strings.ToLower(string(user))
			f.run(sub)
			if key := (sweeps.TrialKey{Sweep: sub.Sweep.ID}); !fails(key) && f.rows[key].Worker != "bad" {
				t.Errorf("%s: the worker did not run sweep %s", users, key.Sweep)
			}
		}
		if f.cordoned != want || f.failed() > 0 {
			t.Errorf("%s: %d workers are cordoned, want %d; %d trials failed", users, f.cordoned, want, f.failed())
		}
	}
}

func TestAnExclusionSurvivesARestartUntilItIsLifted(t *testing.T) {
	for _, lift := range []Event{Resume{"s"}, Admit{"bad", true}} {
		ended := newFleet(t, failing("bad", noModule, everyTrial), failing("good", "", nil)).run(submission("s", 6, Policy{}))
		sub := submission("s", 6, Policy{})
		sub.Sweep.State, sub.Sweep.Exclusions = sweeps.SweepRunning, ended.records["s"].Exclusions
		f := newFleet(t, failing("bad", "", nil))
		f.state.Restore(f.now, sub, nil)
		f.turn()
		why := strings.Join(f.state.ExplainNext(f.now, "s"), "\n")
		if len(f.rows) > 0 || !strings.Contains(why, "worker bad was excluded") || !strings.Contains(why, "swath resume") {
			t.Fatalf("%d trials started; the explanation is %q", len(f.rows), why)
		}
		f.step(lift)
		if f.run(); f.records["s"].Finished != 6 || len(f.records["s"].Exclusions) > 0 {
			t.Errorf("after %T: %+v", lift, f.records["s"])
		}
	}
}

func TestAFailedSetupIsNoLostWorker(t *testing.T) {
	f := newFleet(t)
	f.step(submission("s", 1, Policy{}))
	s := f.state
	trial := &sweeps.Trial{Losses: s.cfg.MaxLosses, Outcome: sweeps.Outcome{Class: sweeps.ClassLost, Message: "the setup failed", SetupFailed: true}}
	if state := s.stateAfterAttempt(s.sweeps["s"], trial, false); state != sweeps.TrialFailed || trial.Outcome.Message != "the setup failed" {
		t.Errorf("the trial is %v with %+v", state, trial.Outcome)
	}
}

func TestAWorkerWithoutTheFilesWaitsUntilTheyAreSent(t *testing.T) {
	refusals, sent := 0, false
	bare := &machine{id: "bare", slots: 1, run: func(sweeps.TrialKey) (time.Duration, sweeps.Outcome) {
		if sent {
			return time.Second, sweeps.Outcome{Class: sweeps.ClassOK}
		}
		refusals++
		return time.Millisecond, sweeps.Outcome{Class: sweeps.ClassLost, ExitCode: -1, Message: "no script", NoFiles: true}
	}}
	f, sub := newFleet(t, bare), submission("s", 6, Policy{})
	f.step(sub)
	for range 20 {
		f.turn()
		for _, a := range bare.running {
			f.step(AttemptExited{Worker: bare.id, Ref: a.ref, Outcome: a.out})
		}
		bare.running = nil
	}
	why := strings.Join(f.state.ExplainNext(f.now, "s"), "\n")
	if refusals != 1 || !strings.Contains(why, "worker bare gets no trials of this sweep: no script") {
		t.Fatalf("after %d refusals, the explanation is %q", refusals, why)
	}
	sent = true
	f.step(Edit{Sweep: f.records["s"].Clone(), Code: sweeps.Code{Digest: "copy"}, NewPlan: func(int64, int64) Plan { return sub.Plan }})
	if f.run(); f.records["s"].Finished != 6 {
		t.Fatalf("after the edit: %+v", f.records["s"])
	}
	for _, row := range f.rows {
		if row.Attempts() != 1 {
			t.Errorf("trial %d counts %d attempts", row.Index, row.Attempts())
		}
	}
}
