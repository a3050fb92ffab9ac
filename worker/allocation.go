package worker

import (
	"fmt"
	"sync"
	"time"

	"swath/sweeps"
)

// The machine may be lent for a limited time, as by a cluster. Then no trial should begin that cannot end before: its
// training would be lost, or interrupted at best. How long a trial takes is known from the earlier trials of its sweep.

// trialDurations remembers how long trials take.
type trialDurations struct {
	mu      sync.Mutex
	sweep   sweeps.SweepID // whose trial ended, or came, last
	longest time.Duration  // of the trials of this sweep that have finished
}

// note notes that a trial took so long, here or elsewhere.
func (l *trialDurations) note(id sweeps.SweepID, ran time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sweep != id {
		l.sweep, l.longest = id, 0
	}
	l.longest = max(l.longest, ran)
}

// tooLate says why no further trial should begin before the machine is taken away; empty if one may. If trials take nearly as long as the
// machine is there in all, no time is better than now: they go on from a checkpoint, if at all.
func (l *trialDurations) tooLate(now, until time.Time, lent time.Duration) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until.IsZero() || now.Add(l.longest).Before(until) || lent > 0 && l.longest > lent/10*9 {
		return ""
	}
	return fmt.Sprintf("its allocation ends at %s, too soon for another trial (they take up to %s)", until.UTC().Format("15:04 UTC"), l.longest.Round(time.Second))
}

// TooLate says why the agent, which holds no attempt, will begin none before its machine is taken away; empty if it may.
func (a *Agent) TooLate() string {
	if len(a.held()) > 0 {
		return ""
	}
	return a.tooLate()
}

// tooLate is lengths.tooLate for this moment.
func (a *Agent) tooLate() string { return a.durations.tooLate(time.Now(), a.cfg.Until, a.cfg.Lent) }
