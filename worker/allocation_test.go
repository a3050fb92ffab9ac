package worker

import (
	"testing"
	"time"

	"swath/sweeps"
)

// TestNoTrialBeginsThatCannotEnd: only trials of the sweep that runs count.
func TestNoTrialBeginsThatCannotEnd(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	in := now.Add
	var l trialDurations
	if why := l.tooLateReason(now, in(time.Minute), 0); why != "" {
		t.Errorf("nothing is known of trials, and %s", why)
	}
	l.record("a", 40*time.Minute)
	l.record("a", 20*time.Minute)
	const want = "its allocation ends at 12:30 UTC, too soon for another trial (trials take up to 40m0s)"
	if why := l.tooLateReason(now, in(30*time.Minute), 0); why != want {
		t.Errorf("half an hour is left, and %q, want %q", why, want)
	}
	if why := l.tooLateReason(now, in(time.Hour), 0) + l.tooLateReason(now, time.Time{}, 0); why != "" {
		t.Errorf("there is time, and %s", why)
	}
	if why := l.tooLateReason(now, in(30*time.Minute), 42*time.Minute); why != "" {
		t.Errorf("no machine would be there for longer, and %s", why)
	}
	l.record("b", time.Minute)
	if why := l.tooLateReason(now, in(30*time.Minute), 0); why != "" {
		t.Errorf("the trials of another sweep are short, and %s", why)
	}
}

func TestTheTimeLimitIsBlamedOnlyAtTheEndOfAJob(t *testing.T) {
	start := time.Now()
	a := &Agent{cfg: Config{AllocationEnd: start.Add(time.Hour), AllocationLength: time.Hour}}
	for _, c := range []struct {
		from, to  time.Duration
		message   string
		outlasted bool
	}{
		{time.Minute, 58 * time.Minute, "its job reached the time limit of 1h0m0s", true},
		{30 * time.Minute, 58 * time.Minute, "its job reached the time limit of 1h0m0s", false},
		{time.Minute, 40 * time.Minute, "", false},
	} {
		at := &attempt{agent: a, task: &sweeps.Task{}, slotSince: start.Add(c.from)}
		if out := at.attributeToTimeLimit(sweeps.Outcome{Class: sweeps.ClassPreempted}, start.Add(c.to)); out.Message != c.message || out.Outlasted != c.outlasted {
			t.Errorf("%+v: got %+v", c, out)
		}
	}
}

func TestTrialsMustEndBeforeTheSignal(t *testing.T) {
	for _, c := range []struct {
		length, lead time.Duration
		isTooLate    bool
	}{
		{10 * time.Hour, 0, false},
		{10 * time.Hour, 30 * time.Minute, true},
		{70 * time.Minute, 30 * time.Minute, false}, // no job would have more time
		{time.Hour, 2 * time.Hour, false},
	} {
		a := &Agent{cfg: Config{AllocationEnd: time.Now().Add(time.Hour), AllocationLength: c.length, SignalLead: c.lead}}
		a.durations.record("s", 40*time.Minute)
		if why := a.tooLateReason(); (why != "") != c.isTooLate {
			t.Errorf("%+v: %q", c, why)
		}
	}
}
