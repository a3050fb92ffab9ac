package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

// A repeat that the time limit cancels would cost a result that may be right.
func TestASuspectedTrialTrainsAgainOnlyIfItHasTime(t *testing.T) {
	for _, c := range []struct {
		limit    time.Duration
		isProven bool
		want     sweeps.Counts
	}{
		{time.Hour, false, sweeps.Counts{Retrying: 1}},
		{15 * time.Second, false, sweeps.Counts{Finished: 1}},
		{15 * time.Second, true, sweeps.Counts{Cancelled: 1}},
	} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		sub := submission("s", 1, Policy{TimeLimit: c.limit})
		ref := sweeps.AttemptRef{TrialKey: sweeps.TrialKey{Sweep: "s"}, Attempt: 1}
		for _, ev := range []Event{Hello{Worker: sweeps.Worker{ID: "w", Name: "w", Slots: 1}, Session: 1}, sub, AttemptStarted{Worker: "w", Ref: ref}} {
			if err := s.Step(now, ev); err != nil {
				t.Fatal(err)
			}
			s.Assign(now)
		}
		out := sweeps.Outcome{Class: sweeps.ClassOK, NeedsPlainRun: true, Overtrained: c.isProven}
		if err := s.Step(now.Add(10*time.Second), AttemptExited{Worker: "w", Ref: ref, Outcome: out}); err != nil {
			t.Fatal(err)
		}
		if err := s.Check(); err != nil || sub.Sweep.Counts != c.want {
			t.Errorf("with a limit of %s, the counts are %+v, want %+v (%v)", c.limit, sub.Sweep.Counts, c.want, err)
		}
	}
}
