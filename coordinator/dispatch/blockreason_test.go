package dispatch

import (
	"strings"
	"testing"
	"time"

	"swath/sweeps"
)

func TestExplainsAPausedPredecessor(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	stepAssign(t, s, now, submission("first", 1, Policy{}))
	for i, ev := range []Event{submission("second", 1, Policy{After: []string{"first"}}), Pause{Sweep: "first"}, Resume{Sweep: "first"}} {
		stepAssign(t, s, now, ev)
		why := s.ExplainNext(now, "second")[0]
		if !strings.Contains(why, "when sweep first has ended") || strings.Contains(why, "is paused") != (i == 1) {
			t.Errorf("after %T: %s", ev, why)
		}
	}
}

// The outage comes first, and is followed by what keeps its try from starting.
func TestExplainsAnOutage(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	stepAssign(t, s, now, submission("s", 3, Policy{}))
	next := now.Add(time.Minute)
	s.sweeps["s"].Outage = sweeps.Outage{Since: now, NextTry: next, End: now.Add(time.Hour), Error: "connection refused"}
	for at, want := range map[time.Time]string{now: "the next try is at", next: "no worker is connected"} {
		why := s.ExplainNext(at, "s")
		if !strings.Contains(why[0], "connection refused") || !strings.Contains(why[len(why)-1], want) {
			t.Errorf("got %q, want the error and then %q", why, want)
		}
	}
	stepAssign(t, s, next, Hello{Worker: sweeps.Worker{ID: "a", Name: "a", Slots: 1}, Session: 1})
	if s.IsStarting("s") || s.IsQueued("s") {
		t.Error("a try hides the outage")
	}
}
