package progress

import (
	"slices"
	"testing"
	"time"

	"swath/results"
	"swath/sweeps"
)

func TestEachErrorIsShownWhenItFirstHappens(t *testing.T) {
	var stored []results.Row
	log := errorLog{query: func(string) []results.Row { return stored }}
	p := &sweeps.Progress{SweepStatus: sweeps.SweepStatus{Sweep: &sweeps.Sweep{State: sweeps.SweepRunning}}, Workers: 2}
	at := time.Unix(1e9, 0)
	expect := func(want ...string) {
		t.Helper()
		at = at.Add(time.Second)
		if got := log.newErrorLines(p, at); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		p.EndedTrials = nil
	}
	fail := func(index int64, message string) {
		p.Counts.Failed++
		p.EndedTrials = append(p.EndedTrials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: index}, State: sweeps.TrialFailed, WorkerName: "gpu1", Outcome: sweeps.Outcome{Class: sweeps.ClassExit, Message: message},
		})
	}
	p.Counts.Failed, stored = 1, []results.Row{{State: sweeps.TrialFailed, Error: "before the command began"}}
	expect("trial 0 failed: before the command began")
	fail(1, "bad byte at 17")
	expect("trial 1 failed on worker gpu1: bad byte at 17")
	fail(2, "bad byte at 4")
	expect()
	p.Counts.Retrying, stored = 1, append(stored, results.Row{Index: 3, State: sweeps.TrialPending, Error: "no GPU"})
	expect("trial 3 failed, and will be retried: no GPU")

	log.since = at
	p.Counts.Failed += 2
	stored = []results.Row{
		{Index: 4, State: sweeps.TrialFailed, Error: "too wide", Ended: at.Add(-time.Hour)},
		{Index: 5, State: sweeps.TrialFailed, Error: "too wide", Ended: at},
	}
	expect("trial 5 failed: too wide")
}
