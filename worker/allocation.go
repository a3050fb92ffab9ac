package worker

import (
	"fmt"
	"sync"
	"time"

	"swath/sweeps"
)

// The machine may be lent for a limited time, as by a cluster. Then no trial should begin that cannot end before: its
// training would be lost, or interrupted at best. How long a trial takes is known from the earlier trials of its sweep.

// trialDurations tracks the longest trial of the most recent sweep.
type trialDurations struct {
	mu      sync.Mutex
	sweep   sweeps.SweepID // the sweep of the trial that ended or arrived last
	longest time.Duration  // the longest duration of this sweep's finished trials
}

// record adds the duration of a trial that ran on this worker or another.
func (d *trialDurations) record(id sweeps.SweepID, ran time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.sweep != id {
		d.sweep, d.longest = id, 0
	}
	d.longest = max(d.longest, ran)
}

// tooLate reports why no more trials should start before the machine is taken away; empty if one may. If trials take nearly as long as the
// machine is there in all, no time is better than now: they resume from a checkpoint, if at all.
func (d *trialDurations) tooLate(now, until time.Time, lent time.Duration) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if until.IsZero() || now.Add(d.longest).Before(until) || lent > 0 && d.longest > lent/10*9 {
		return ""
	}
	return fmt.Sprintf("its allocation ends at %s, too soon for another trial (trials take up to %s)", until.UTC().Format("15:04 UTC"), d.longest.Round(time.Second))
}

// TooLate says why the agent, which holds no attempt, will begin none before its machine is taken away; empty if it may.
func (a *Agent) TooLate() string {
	if len(a.held()) > 0 {
		return ""
	}
	return a.tooLate()
}

// tooLate is trialDurations.tooLate for the current time.
func (a *Agent) tooLate() string { return a.durations.tooLate(time.Now(), a.cfg.Until, a.cfg.Lent) }
