package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

// tickFor lets time pass, with a Tick whenever a coordinator would send one.
func (l *gpuLab) tickFor(d time.Duration) *gpuLab {
	l.t.Helper()
	for end := l.now.Add(d); l.now.Before(end); {
		next := l.now.Add(time.Second)
		l.runFor(time.Second).now = next
		l.do(Heartbeat{Worker: "a", Session: l.session})
		l.do(Tick{})
	}
	return l
}

func usualLease(c *Config) { c.Lease = DefaultConfig().Lease }

func TestNoSlotWaitsBehindAStraggler(t *testing.T) {
	for name, c := range map[string]struct {
		gpus   []int64
		policy Policy
		device bool
	}{
		"main memory":        {[]int64{40, 40, 40, 40}, Policy{Resources: sweeps.Resources{GPUs: 1}}, false},
		"requests that vary": {[]int64{40}, requesting(gpuMemory(9, 10)...), false},
		"a shared GPU":       {[]int64{40}, Policy{Resources: sweeps.Resources{GPUs: 0.25}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newGPULab(t, usualLease).server("a", c.gpus...)
			l.script = func(s Start) (time.Duration, sweeps.Outcome) {
				switch {
				case s.Ref.Index == 0:
					return 10 * time.Minute, succeeded
				case s.Ref.Index == 3 && s.Ref.Attempt == 1:
					return time.Second, sweeps.Outcome{Class: sweeps.ClassOOM, Device: c.device}
				}
				return time.Minute, succeeded
			}
			l.submit("s", "", 1000, c.policy)
			if l.tickFor(110 * time.Second); len(l.running) != 1 {
				t.Errorf("%d trials run while the slow one may still end soon, want 1", len(l.running))
			}
			if l.tickFor(20 * time.Second); len(l.running) != 4 {
				t.Errorf("%d trials run while one is a straggler, want 4", len(l.running))
			}
			l.tickFor(11 * time.Minute)
			if retry := l.trials[sweeps.TrialKey{Sweep: "s", Index: 3}]; retry.State != sweeps.TrialFinished {
				t.Errorf("after the straggler, the retry is %s", retry.State)
			}
		})
	}
}

func TestSleepOfALocalRunUsesNoTime(t *testing.T) {
	for name, c := range map[string]struct {
		isLocal bool
		first   Event
		want    sweeps.SweepState
	}{
		"a Tick comes first":      {true, Tick{}, sweeps.SweepRunning},
		"a trial's end does":      {true, AttemptExited{Worker: "a", Ref: sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s"}, Attempt: 1}, Outcome: succeeded}, sweeps.SweepRunning},
		"remote workers continue": {false, Tick{}, sweeps.SweepCancelling},
	} {
		t.Run(name, func(t *testing.T) {
			l := newGPULab(t, usualLease, func(cfg *Config) { cfg.Standalone = c.isLocal }).server("a", 40)
			l.script = func(Start) (time.Duration, sweeps.Outcome) { return 100 * time.Hour, succeeded }
			l.submit("s", "", 100, Policy{TimeLimit: 2 * time.Minute}).tickFor(time.Minute)
			l.now = l.now.Add(8 * time.Hour)
			l.do(c.first)
			if got := l.tickFor(20 * time.Second).sweeps["s"].State; got != c.want {
				t.Fatalf("after the sleep, the sweep is %s, want %s", got, c.want)
			}
			if !c.isLocal {
				return
			}
			if ran := l.restartCoordinator().state.RunTime(l.now, "s"); ran < 70*time.Second || ran > 85*time.Second {
				t.Errorf("after a restart, the sweep has run for %s, want about 80s", ran)
			}
			if l.tickFor(time.Minute).sweeps["s"].State == sweeps.SweepRunning {
				t.Error("the time limit no longer ends the sweep")
			}
		})
	}
}
