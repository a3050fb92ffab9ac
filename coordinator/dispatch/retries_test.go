package dispatch

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestFreeAttemptsAreLimited(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		gpus     float64
		out      sweeps.Outcome
		attempts int
		warning  string
	}{
		"beside a stranger":        {1, sweeps.Outcome{Class: sweeps.ClassOOM, Device: true, Crowded: true}, 3, ""},
		"alone":                    {1, sweeps.Outcome{Class: sweeps.ClassOOM, Device: true}, 1, ""},
		"at the start, in a share": {0.5, sweeps.Outcome{Class: sweeps.ClassExit, ExitCode: 1}, 2, ""},
		"longer than a job":        {1, sweeps.Outcome{Class: sweeps.ClassPreempted, Outlasted: true}, 2, "timeout in the sweep file"},
	} {
		l := newGPULab(t).server("a", 40)
		l.script = func(Start) (time.Duration, sweeps.Outcome) { return time.Minute, c.out }
		l.submit("s", "anna", 1, Policy{Resources: sweeps.Resources{GPUs: c.gpus}}).run().want("s", sweeps.SweepFinished, sweeps.Counts{Failed: 1})
		if len(l.starts) != c.attempts || !strings.Contains(l.warnings("s"), c.warning) {
			t.Errorf("%s: %d attempts, want %d; warnings: %s", name, len(l.starts), c.attempts, l.warnings("s"))
		}
	}
}

func TestATrialThatResumesMayOutlastManyJobs(t *testing.T) {
	t.Parallel()
	wasted := sweeps.PastAttempt{Attempt: 1, Outcome: sweeps.Outcome{Class: sweeps.ClassPreempted, Cause: sweeps.CauseJobLimit}}
	trial := &sweeps.Trial{Attempt: 2, Past: []sweeps.PastAttempt{wasted}, Checkpoints: []sweeps.Checkpoint{{Attempt: 2}}}
	for _, startsOver := range []bool{false, true} {
		p := Policy{ResumeDisabled: startsOver}
		if out := p.markWastedAllocation(trial, sweeps.Outcome{Class: sweeps.ClassPreempted, Outlasted: true}, ""); out.Has(sweeps.CauseTooLong) != startsOver {
			t.Errorf("starts over: %v; outcome: %+v", startsOver, out)
		}
	}
}

func TestAJobCountsOnlyIfNoLongerOneFollows(t *testing.T) {
	t.Parallel()
	trial := &sweeps.Trial{}
	for i, next := range []string{"4x", "4x", "16x", "", "16x", ""} {
		trial.Attempt++
		out := new(Policy).markWastedAllocation(trial, sweeps.Outcome{Class: sweeps.ClassPreempted, Outlasted: true}, next)
		announces := out.Resumption != nil && out.Resumption.Warnings[0].NextJobTime == next
		if out.Has(sweeps.CauseTooLong) != (i == 5) || announces != (next != "") {
			t.Errorf("job %d: %+v", i, out)
		}
		trial.Past = append(trial.Past, sweeps.PastAttempt{Attempt: trial.Attempt, Outcome: out})
	}
}

func TestOnlyDeclaredMemoryFitsBesideAnIdleProgram(t *testing.T) {
	t.Parallel()
	l := newGPULab(t).server("a", 40)
	l.do(GPUOffer{Worker: "a", Session: l.session, GPUs: []sweeps.GPU{{ID: "a0", Memory: 40 * gib, Busy: "used by pid 7", Left: 25 * gib}}})
	l.submit("whole", "anna", 1, Policy{}).submit("s", "anna", 3, Policy{Resources: gpuMemory(10)[0]})
	if len(l.running) != 2 {
		t.Errorf("%d trials are running, want 2", len(l.running))
	}
	if l.runFor(time.Hour).want("s", sweeps.SweepFinished, sweeps.Counts{Finished: 3}); len(l.starts) != 3 {
		t.Errorf("%d trials have started, want 3", len(l.starts))
	}
}
