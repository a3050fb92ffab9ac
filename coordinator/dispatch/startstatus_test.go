package dispatch

import (
	"testing"
	"time"

	"swath/sweeps"
)

// A sweep whose trial has a slot is not blocked, however long its worker takes to start it.
func TestIsStarting(t *testing.T) {
	s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
	check := func(ev Event, id sweeps.SweepID, want bool) {
		t.Helper()
		if stepAssign(t, s, now, ev); s.IsStarting(id) != want {
			t.Errorf("after %T, sweep %s is starting: %t", ev, id, !want)
		}
	}
	check(submission("first", 1, Policy{}), "first", false)
	check(Hello{Worker: sweeps.Worker{ID: "a", Name: "a", Slots: 1, Prefetch: 1}, Session: 1}, "first", true)
	check(submission("second", 1, Policy{}), "second", false) // it waits for the slot
	check(Cancel{Sweep: "first"}, "first", false)
}

func TestIsQueued(t *testing.T) {
	for _, prefetch := range []int{0, 1} {
		s, now := New(DefaultConfig()), time.Unix(1_700_000_000, 0)
		check := func(ev Event, id sweeps.SweepID, want bool) {
			t.Helper()
			if stepAssign(t, s, now, ev); s.IsQueued(id) != want {
				t.Errorf("prefetch %d: after %T, sweep %s is queued: %t", prefetch, ev, id, !want)
			}
		}
		check(submission("first", 1, Policy{}), "first", false) // no worker is connected
		stepAssign(t, s, now, Hello{Worker: sweeps.Worker{ID: "a", Name: "a", Slots: 1, Prefetch: prefetch}, Session: 1})
		check(submission("second", 1, Policy{}), "second", true)
		check(submission("large", 1, Policy{Resources: sweeps.Resources{GPUs: 8}}), "large", false)
	}
}
