package web

import (
	"testing"
	"testing/synctest"
	"time"
)

// Open pages may ask for a hundredth of the time, however many they are and however long the answers take.
func TestPagesRest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b throttle
		if got := b.remainingCooldown(); got != 0 {
			t.Errorf("pages that asked nothing rest for %v", got)
		}
		b.addCooldownFor(10 * time.Millisecond)
		b.addCooldownFor(20 * time.Millisecond)
		if got := b.remainingCooldown(); got != 3*time.Second {
			t.Errorf("answers that took 30 ms together cost a rest of %v, want 3s", got)
		}
		time.Sleep(3 * time.Second)
		if got := b.remainingCooldown(); got != 0 {
			t.Errorf("the rest goes on for %v when it is over", got)
		}
		b.addCooldownFor(time.Minute)
		if got := b.remainingCooldown(); got != maxCooldown {
			t.Errorf("pages are behind for %v, want %v at most", got, maxCooldown)
		}
	})
}

// An answer about the trials of a sweep is computed once, and costs a rest in which they are not read again.
func TestAnswersRest(t *testing.T) {
	before := cpuTime
	t.Cleanup(func() { cpuTime = before })
	synctest.Test(t, func(t *testing.T) {
		var d dataset
		asked, waits := 0, false
		cpuTime = func() time.Duration {
			if waits {
				return 0
			}
			return time.Since(processStart)
		}
		ask := func() (int, error) {
			asked++
			time.Sleep(20 * time.Millisecond)
			return 7, nil
		}
		for range 3 {
			if got, err := memoize(&d, "question", ask); got != 7 || err != nil {
				t.Errorf("the answer is %d, %v; want 7", got, err)
			}
		}
		if asked != 1 || d.throttle.remainingCooldown() != 2*time.Second {
			t.Errorf("three pages had it computed %d times, at the cost of a rest of %v; want once and 2s", asked, d.throttle.remainingCooldown())
		}
		d, waits = dataset{}, true
		if _, err := memoize(&d, "question", ask); err != nil || d.throttle.remainingCooldown() != 0 {
			t.Errorf("an answer that waited for a processor costs a rest of %v, %v", d.throttle.remainingCooldown(), err)
		}
	})
}
