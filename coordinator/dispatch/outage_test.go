package dispatch

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"swath/internal/testutil"
	"swath/sweeps"
)

const (
	refusedError = "URLError: <urlopen error [Errno 111] Connection refused>"
	licenseError = "RuntimeError: the license server does not answer"
)

// newOneGPULab returns a lab that runs one trial at a time.
func newOneGPULab(t *testing.T) *gpuLab { return newGPULab(t).server("a", 40) }

// failBetween makes the attempts fail that start in a span of time.
func (l *gpuLab) failBetween(message string, from, until time.Duration) *gpuLab {
	return l.failWhen(message, func(Start) bool { return l.now.Sub(l.begin) >= from && l.now.Sub(l.begin) < until })
}

// advanceUntil lets attempts end and delays pass, until a condition holds or the sweep s no longer runs.
func (l *gpuLab) advanceUntil(done func(*sweeps.Sweep) bool) *gpuLab {
	l.t.Helper()
	for !done(l.sweeps["s"]) && l.sweeps["s"].State == sweeps.SweepRunning {
		next := l.state.NextWake()
		for _, a := range l.running {
			if a.ends.Before(next) {
				next = a.ends
			}
		}
		if next.IsZero() || next.Sub(l.begin) > 100*time.Hour {
			l.t.Fatal("the sweep neither ends nor pauses")
		}
		l.runFor(next.Sub(l.now))
		l.now = maxTime(l.now, next)
		l.do(Tick{})
	}
	return l
}

func (l *gpuLab) advance() *gpuLab { return l.advanceUntil(func(*sweeps.Sweep) bool { return false }) }

func isWaiting(sw *sweeps.Sweep) bool { return sw.Outage.IsActive() }

// restartCoordinator keeps only what was committed.
func (l *gpuLab) restartCoordinator() *gpuLab {
	l.state = New(l.cfg)
	sub := l.subs["s"]
	sub.Sweep = l.sweeps["s"].Clone()
	var trials []*sweeps.Trial
	for i := range sub.Sweep.Next {
		trials = append(trials, new(*l.trials[sweeps.TrialKey{Sweep: "s", Index: i}]))
	}
	l.state.Restore(l.now, sub, trials)
	return l.server("a", 40)
}

func TestASweepOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, message string
		from, until   time.Duration
		policy        Policy
	}{
		{"at the start", refusedError, 0, 50 * time.Second, Policy{}},
		{"in the middle", refusedError, 20 * time.Minute, 35 * time.Minute, Policy{}},
		{"at the end", refusedError, 55 * time.Minute, 70 * time.Minute, Policy{}},
		{"with an unknown error", licenseError, 20 * time.Minute, 35 * time.Minute, Policy{}},
		{"with retries", refusedError, 20 * time.Minute, 35 * time.Minute, Policy{Retries: 2, SkipsSecondChances: true}},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newOneGPULab(t).failBetween(c.message, c.from, c.until).submit("s", "", 60, c.policy).advanceUntil(isWaiting)
			if outage := l.sweeps["s"].Outage; outage.Error != c.message || !outage.End.After(outage.NextTry) {
				t.Errorf("the sweep waits with %+v", outage)
			}
			l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 60})
		})
	}
}

func TestAWaitEndsInAPause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name      string
		from      time.Duration
		timeLimit time.Duration
		wantWait  time.Duration // roughly
	}{
		{"at least a minute", 0, 0, time.Minute},
		{"as long as the sweep has run", time.Hour, 0, time.Hour},
		{"at most four hours", 6 * time.Hour, 0, 4 * time.Hour},
		{"within the time limit", time.Hour, 80 * time.Minute, 20 * time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newOneGPULab(t).failBetween(refusedError, c.from, forever).submit("s", "", 1000, Policy{TimeLimit: c.timeLimit}).advanceUntil(isWaiting)
			began, startsBefore := l.now, len(l.starts)
			sw := l.advance().sweeps["s"]
			if waited := l.now.Sub(began); (waited - c.wantWait).Abs() > c.wantWait/10 {
				t.Errorf("the sweep waited for %s", waited)
			}
			if tries := len(l.starts) - startsBefore; tries < 5 || tries > 10+maxFailedProbes+int(c.wantWait/(5*time.Minute)) {
				t.Errorf("the sweep tried %d times", tries)
			}
			if sw.State != sweeps.SweepPaused || sw.Failed != 10+maxFailedProbes || !strings.HasSuffix(sw.Reason, refusedError) {
				t.Errorf("the sweep is %s (%s) with %+v", sw.State, sw.Reason, sw.Counts)
			}
		})
	}
}

func TestSomeSweepsNeitherWaitNorRetry(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		message string
		from    time.Duration
		policy  Policy
		failed  int
	}{
		"a script that is broken from the start": {"NameError", 0, Policy{}, 10},
		"retries: 0":                             {refusedError, 5 * time.Minute, Policy{SkipsOutageWait: true}, 10},
		"max_failures":                           {refusedError, 5 * time.Minute, Policy{MaxFailures: 4}, 4},
	} {
		l := newOneGPULab(t).failBetween(c.message, c.from, forever).submit("s", "", 60, c.policy)
		sw := l.advance().sweeps["s"]
		if sw.State != sweeps.SweepPaused || sw.Failed != int64(c.failed) || len(l.starts) != int(sw.Finished)+c.failed {
			t.Errorf("%s: the sweep is %s with %+v after %d attempts", name, sw.State, sw.Counts, len(l.starts))
		}
	}
}

func TestAnErrorWithAVaryingNumberPausesASearch(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t)
	l.script = func(s Start) (time.Duration, sweeps.Outcome) {
		return time.Second, exitWith(fmt.Sprintf("DataLoader worker (pid %d) exited unexpectedly", 100+s.Ref.Index))
	}
	l.submit("s", "", 90, Policy{}).advance().want("s", sweeps.SweepPaused, sweeps.Counts{Failed: 10})
}

func TestAWaitEndsWithoutWorkers(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failBetween(refusedError, 10*time.Minute, 15*time.Minute).submit("s", "", 30, Policy{}).advanceUntil(isWaiting)
	end := l.sweeps["s"].Outage.End
	l.do(WorkerLeaving{Worker: "a", Session: l.session})
	if sw := l.advance().sweeps["s"]; sw.State != sweeps.SweepPaused || sw.Failed != 10 || !l.now.Equal(end) {
		t.Fatalf("the sweep is %s with %+v, %s after the end of its wait", sw.State, sw.Counts, l.now.Sub(end))
	}
	l.restartCoordinator().do(Resume{Sweep: "s"})
	l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 30})
}

func TestResumeGetsPastAPause(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen("ValueError", func(s Start) bool { return s.Ref.Index >= 1 && s.Ref.Index <= 3 })
	l.submit("s", "", 8, Policy{MaxFailures: 3}).advance().want("s", sweeps.SweepPaused, sweeps.Counts{Finished: 1, Failed: 3})
	l.do(Resume{Sweep: "s"})
	l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 5, Failed: 3})
}

func TestResumeDuringAWaitRetriesAllCrashes(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failBetween(refusedError, 0, 10*time.Second).submit("s", "", 30, Policy{}).advanceUntil(isWaiting)
	l.restartCoordinator().do(Resume{Sweep: "s"})
	if sw := l.sweeps["s"]; sw.Failed != 0 || isWaiting(sw) {
		t.Errorf("the sweep has %+v, and waits with %+v", sw.Counts, sw.Outage)
	}
	l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 30})
}

func TestNoSecondChanceWithoutAWorker(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen("Bus error", func(s Start) bool { return s.Ref.Index == 0 }).submit("s", "", 2, Policy{})
	l.advanceUntil(func(sw *sweeps.Sweep) bool { return sw.Failed > 0 }).do(Admit{Worker: "a"})
	l.advance().want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 1, Failed: 1})
}

func TestARetryWithAnotherErrorKeepsTheFirst(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen("the real bug", func(s Start) bool { return s.Ref.Index == 0 })
	l.failWhen("File exists", func(s Start) bool { return s.Ref.Attempt > 1 }).submit("s", "", 2, Policy{}).advance()
	if trial := l.trials[sweeps.TrialKey{Sweep: "s"}]; trial.Attempt != 2 || trial.Outcome.Message != "the real bug (in attempt 1; its retry failed with: File exists)" {
		t.Errorf("the trial has %+v after %d attempts", trial.Outcome, trial.Attempt)
	}
}

func TestCrashesGetASecondChance(t *testing.T) {
	t.Parallel()
	isEveryFifth := func(s Start) bool { return s.Ref.Index%5 == 1 }
	once := func(s Start) bool { return isEveryFifth(s) && s.Ref.Attempt == 1 }
	ofManyKinds := func(l *gpuLab) *gpuLab {
		for i, word := range []string{"one", "two", "three", "four", "five"} {
			l.failWhen(word, func(s Start) bool { return s.Ref.Index == int64(5*i+1) })
		}
		return l
	}
	for name, c := range map[string]struct {
		lab              *gpuLab
		policy           Policy
		failed, attempts int
	}{
		"by chance":         {newOneGPULab(t).failWhen("Bus error", once), Policy{}, 0, 30},
		"always":            {newOneGPULab(t).failWhen("NameError", isEveryFifth), Policy{}, 5, 26},
		"with five errors":  {ofManyKinds(newOneGPULab(t)), Policy{}, 5, 28},
		"with retries":      {newOneGPULab(t).failWhen("NameError", isEveryFifth), Policy{Retries: 1, SkipsSecondChances: true}, 5, 30},
		"with no time left": {newOneGPULab(t).failWhen("Bus error", once), Policy{TimeLimit: 21 * time.Minute}, 5, 25},
	} {
		l := c.lab.submit("s", "", 25, c.policy).advance()
		if sw := l.sweeps["s"]; sw.State != sweeps.SweepFinished || sw.Failed != int64(c.failed) || len(l.starts) != c.attempts {
			t.Errorf("%s: the sweep is %s with %+v after %d attempts", name, sw.State, sw.Counts, len(l.starts))
		}
	}
}

func TestACancelledRetryLeavesTheError(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failWhen("Bus error", func(s Start) bool { return s.Ref.Index == 1 && s.Ref.Attempt == 1 }).submit("s", "", 3, Policy{})
	l.advanceUntil(func(sw *sweeps.Sweep) bool { return len(sw.RetriedCrashes) > 0 }).restartCoordinator().do(Cancel{Sweep: "s"})
	l.running[0].out = sweeps.Outcome{Class: sweeps.ClassCancelled}
	l.run().want("s", sweeps.SweepCancelled, sweeps.Counts{Finished: 2, Failed: 1})
	if out := l.trials[sweeps.TrialKey{Sweep: "s", Index: 1}].Outcome; out.Class != sweeps.ClassExit || !strings.HasPrefix(out.Message, "Bus error") {
		t.Errorf("the trial has the outcome %+v", out)
	}

	l = newOneGPULab(t).failBetween(refusedError, 0, forever).submit("s", "", 30, Policy{}).advanceUntil(isWaiting)
	l.do(Cancel{Sweep: "s"})
	l.want("s", sweeps.SweepCancelled, sweeps.Counts{Failed: 10})
}

// Whenever the coordinator restarts, the same trials run as often, and end in the same way.
func TestARestartChangesNoRetry(t *testing.T) {
	testutil.Slow(t)
	t.Parallel()
	for seed := range uint64(30) {
		run := func(restartEvery int) string {
			rng := rand.New(rand.NewPCG(seed, 0))
			from := time.Duration(rng.IntN(40)) * time.Minute
			l := newOneGPULab(t)
			l.failWhen("Bus error", func(Start) bool { return rng.IntN(10) == 0 }).failWhen("NameError", func(s Start) bool { return s.Ref.Index%9 == 4 })
			l.failBetween([]string{refusedError, licenseError}[seed%2], from, from+from/2).submit("s", "", 60, Policy{})
			for l.sweeps["s"].State == sweeps.SweepRunning {
				next := len(l.starts) + restartEvery
				if l.advanceUntil(func(*sweeps.Sweep) bool { return len(l.starts) >= next }).sweeps["s"].State == sweeps.SweepRunning {
					l.restartCoordinator()
				}
			}
			return fmt.Sprintf("%s, %+v, %d attempts", l.sweeps["s"].State, l.sweeps["s"].Counts, len(l.starts))
		}
		if plain, restarted := run(10_000), run(1+int(seed%3)); plain != restarted {
			t.Errorf("seed %d: without restarts %s; with them %s", seed, plain, restarted)
		}
	}
}

func TestAStartTellsTheWorkerAboutTheWait(t *testing.T) {
	t.Parallel()
	l := newOneGPULab(t).failBetween(refusedError, 20*time.Minute, 35*time.Minute).submit("s", "", 60, Policy{}).advanceUntil(isWaiting)
	firstRetry := len(l.starts)
	l.advance()
	for i, want := range map[int]bool{firstRetry - 1: false, firstRetry: true, len(l.starts) - 1: false} {
		if start := l.starts[i]; !start.RetriesCrashes || start.DuringOutage != want {
			t.Errorf("start %d is %+v, want RetriesCrashes, and %v for DuringOutage", i, start, want)
		}
	}
	if start := newOneGPULab(t).submit("s", "", 1, Policy{SkipsOutageWait: true}).starts[0]; start.RetriesCrashes {
		t.Errorf("a sweep without retries starts %+v", start)
	}
}
