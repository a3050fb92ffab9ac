package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

// A worker is away for longer than its lease, and its trial finishes meanwhile. As long as the trial cannot begin elsewhere, the result counts
// when the worker returns. Sweeps may keep all workers busy for days, so the trial is queued after a while.
func TestResultOfAWorkerThatWasAway(t *testing.T) {
	t.Run("returns", func(t *testing.T) { away(t, 2) })
	t.Run("stays away", func(t *testing.T) { away(t, 12) })
}

func away(t *testing.T, leases int) {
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
	hello := func(id sweeps.WorkerID, session uint64, holds ...sweeps.AttemptRef) Hello {
		return Hello{Worker: sweeps.Worker{ID: id, Name: string(id), Slots: 1, Prefetch: 1}, Session: session, Attempts: holds}
	}
	sub := submission("s", 2, Policy{})
	step(hello("away", 1), hello("busy", 2))
	var away sweeps.AttemptRef
	for _, start := range step(sub) {
		if start.Worker == "away" {
			away = start.Ref
		}
		step(AttemptStarted{Worker: start.Worker, Ref: start.Ref})
	}
	for second := range leases * int(DefaultConfig().Lease/time.Second) {
		now = now.Add(time.Second)
		starts := step(Heartbeat{Worker: "busy", Session: 2}, Tick{})
		if len(starts) > 0 && leases < 10 {
			t.Fatalf("the busy worker is to queue %v after %d s", starts[0].Ref, second)
		}
		if len(starts) > 0 {
			return
		}
	}
	if leases > 10 {
		t.Fatal("the busy worker does not get the trial")
	}
	if sub.Sweep.Counts.Retrying != 1 {
		t.Fatalf("the trial of the silent worker is not lost: %+v", sub.Sweep.Counts)
	}
	step(hello("away", 3, away), AttemptExited{Worker: "away", Ref: away, Outcome: sweeps.Outcome{Class: sweeps.ClassOK}})
	if c := sub.Sweep.Counts; c.Finished != 1 || c.Retrying != 0 {
		t.Errorf("the result does not count: %+v", c)
	}
}
