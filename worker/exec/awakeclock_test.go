package exec

import (
	"testing"
	"time"
)

func TestOnlyASuspensionStopsTheClock(t *testing.T) {
	const interval = time.Second
	for name, c := range map[string]struct {
		passed, awake time.Duration
		isContinued   bool
	}{
		"an early tick":                {passed: time.Millisecond, awake: time.Millisecond},
		"a busy machine":               {passed: 8 * time.Second, awake: 8 * time.Second},
		"a short suspension":           {passed: 2 * time.Second, awake: interval, isContinued: true},
		"SIGCONT without a suspension": {passed: interval, awake: interval, isContinued: true},
		"a pause that no signal ends":  {passed: time.Hour, awake: interval},
	} {
		start := time.Now()
		continuedAt.Store(new(start.Add(-time.Second)))
		if c.isContinued {
			continuedAt.Store(new(start.Add(c.passed)))
		}
		clock := NewAwakeClock(start, interval, maxLoadDelay)
		if awake, suspended := clock.Tick(start.Add(c.passed)); awake != c.awake || suspended != c.passed-c.awake {
			t.Errorf("%s: awake for %s and suspended for %s, want %s and the rest of %s", name, awake, suspended, c.awake, c.passed)
		}
	}
	continuedAt.Store(nil)
}

func TestSuspensionsCountUpToATime(t *testing.T) {
	at := func(minute int64) time.Time { return time.Unix(60*minute, 0) }
	list := Suspensions{{at(10), 5 * time.Minute}, {at(20), 30 * time.Minute}}
	for end, want := range map[int64]int64{9: 0, 12: 2, 18: 5, 60: 35} {
		if got := list.TotalUntil(at(end)); got != time.Duration(want)*time.Minute {
			t.Errorf("until minute %d: %s, want %d minutes", end, got, want)
		}
	}
	for deadline, want := range map[int64]int64{9: 9, 12: 17, 16: 51} {
		if got := list.Postpone(at(deadline)); !got.Equal(at(want)) {
			t.Errorf("the deadline at minute %d moves by %s, want minute %d", deadline, got.Sub(at(deadline)), want)
		}
	}
}
