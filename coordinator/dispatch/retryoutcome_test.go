package dispatch

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

// endRunning ends the lab's only running attempt.
func (l *gpuLab) endRunning(out sweeps.Outcome, metrics ...string) *gpuLab {
	l.t.Helper()
	a := l.running[0]
	l.now, l.running = a.ends, nil
	exited := AttemptExited{Worker: a.Worker, Ref: a.Ref, Outcome: out}
	for _, name := range metrics {
		if exited.Metrics == nil {
			exited.Metrics = map[string]sweeps.Summary{}
		}
		exited.Metrics[name] = sweeps.Summary{Count: 1}
		if name == "loss" {
			exited.Outcome.Source = &sweeps.MetricSource{Metric: name}
		}
	}
	l.do(exited)
	if len(l.running) == 0 {
		l.advanceUntil(func(*sweeps.Sweep) bool { return len(l.running) > 0 })
	}
	return l
}

func TestARetryWithoutAResultKeepsTheCrash(t *testing.T) {
	t.Parallel()
	const bug = "ValueError: the shapes do not match"
	stopped := sweeps.Outcome{Class: sweeps.ClassStopped}
	for name, c := range map[string]struct {
		policy                Policy
		message               string
		other, crashed, retry []string // the metrics of another trial, of the crashed attempt and of its retry
		endOfRetry            sweeps.Outcome
		want                  sweeps.TrialState
	}{
		"a second chance":                 {Policy{Objective: "loss"}, bug, []string{"loss"}, []string{"loss"}, nil, succeeded, sweeps.TrialFailed},
		"a crash before values":           {Policy{Objective: "loss"}, bug, []string{"loss"}, nil, []string{"size"}, succeeded, sweeps.TrialFailed},
		"a transient error":               {Policy{Objective: "loss"}, refusedError, []string{"loss"}, nil, nil, succeeded, sweeps.TrialFailed},
		"retries":                         {Policy{Objective: "loss", Retries: 1, SkipsSecondChances: true}, bug, []string{"loss"}, nil, nil, succeeded, sweeps.TrialFailed},
		"retries and a refusal":           {Policy{Objective: "loss", Retries: 1, SkipsSecondChances: true}, bug, []string{"loss"}, []string{"loss"}, nil, exitWith("it exists"), sweeps.TrialFailed},
		"a transient error and a refusal": {Policy{Objective: "loss"}, refusedError, []string{"loss"}, []string{"loss"}, nil, exitWith("it exists"), sweeps.TrialFailed},
		"a stopped retry":                 {Policy{Objective: "loss"}, bug, []string{"loss"}, []string{"loss"}, nil, stopped, sweeps.TrialFailed},
		"a measured objective":            {Policy{Objective: "duration_s"}, bug, []string{"duration_s"}, []string{"acc"}, []string{"duration_s"}, succeeded, sweeps.TrialFailed},
		"a result":                        {Policy{Objective: "loss"}, bug, []string{"loss"}, []string{"loss"}, []string{"loss"}, succeeded, sweeps.TrialFinished},
		"a misspelled name":               {Policy{Objective: "los"}, bug, nil, nil, nil, succeeded, sweeps.TrialFinished},
		"no objective":                    {Policy{}, bug, nil, nil, nil, succeeded, sweeps.TrialFinished},
	} {
		t.Run(name, func(t *testing.T) {
			l := newOneGPULab(t).submit("s", "", 2, c.policy).endRunning(succeeded, c.other...).endRunning(exitWith(c.message), c.crashed...)
			trial := l.endRunning(c.endOfRetry, c.retry...).trial(1)
			if trial.State != c.want || trial.Attempt != 2 || l.sweeps["s"].State != sweeps.SweepFinished {
				t.Fatalf("the trial is %s after %d attempts, and the sweep %s", trial.State, trial.Attempt, l.sweeps["s"].State)
			}
			keepsCrash := strings.HasPrefix(trial.Outcome.Message, c.message+" (in attempt 1") && len(trial.Metrics) == len(c.crashed)
			if c.want == sweeps.TrialFailed && !keepsCrash {
				t.Errorf("the trial has %+v and %v", trial.Outcome, trial.Metrics)
			}
		})
	}
}

func TestAnInterruptedTrialGetsNoSecondChance(t *testing.T) {
	t.Parallel()
	for cause, attempts := range map[sweeps.Cause]int{sweeps.CauseInterrupt: 1, "": 2} {
		l := newOneGPULab(t)
		l.script = func(s Start) (time.Duration, sweeps.Outcome) {
			if s.Ref.Index != 1 {
				return time.Minute, sweeps.Outcome{Class: sweeps.ClassOK}
			}
			return time.Minute, sweeps.Outcome{Class: sweeps.ClassSignal, Cause: cause, Message: "killed by SIGTERM"}
		}
		if got := l.submit("s", "", 3, Policy{}).advance().trial(1).Attempt; got != attempts {
			t.Errorf("with the cause %q: %d attempts, want %d", cause, got, attempts)
		}
	}
}
