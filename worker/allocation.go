package worker

import (
	"cmp"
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

// tooLateReason reports why no more trials should start before the machine is taken away; empty if one may. If trials take nearly as long as the
// machine is there in all, no time is better than now: they resume from a checkpoint, if at all.
func (d *trialDurations) tooLateReason(now, until time.Time, allocationLength time.Duration) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	neverFits := allocationLength > 0 && d.longest > allocationLength/10*9
	if until.IsZero() || now.Add(d.longest).Before(until) || neverFits {
		return ""
	}
	return fmt.Sprintf("its allocation ends at %s, too soon for another trial (trials take up to %s)", until.UTC().Format("15:04 UTC"), d.longest.Round(time.Second))
}

// TooLateReason says why the agent, which holds no attempt, will begin none before its machine is taken away; empty if it may.
func (a *Agent) TooLateReason() string {
	if len(a.heldAttempts()) > 0 {
		return ""
	}
	return a.tooLateReason()
}

// tooLateReason is trialDurations.tooLateReason for the current time. Trials must end before the job's signal, which interrupts them.
func (a *Agent) tooLateReason() string {
	end, length := a.cfg.AllocationEnd, a.cfg.AllocationLength
	if lead := a.cfg.SignalLead; lead < length {
		end, length = end.Add(-lead), length-lead
	}
	return a.durations.tooLateReason(time.Now(), end, length)
}

// warningLead is how long before the time for saving a launcher's job may get its signal.
const warningLead = 2*time.Minute + 10*time.Second

// attributeToTimeLimit names the end of the allocation if that has preempted the attempt.
func (at *attempt) attributeToTimeLimit(out sweeps.Outcome, now time.Time) sweeps.Outcome {
	cfg := at.agent.cfg
	lead := graceOf(at.task, cfg.Grace) + warningLead
	if out.Class != sweeps.ClassPreempted || cfg.AllocationEnd.IsZero() || cfg.RunCoordinator != nil || cfg.AllocationEnd.Sub(now) > lead {
		return out
	}
	length := cmp.Or(cfg.AllocationLength, cfg.AllocationEnd.Sub(at.agent.startTime))
	shown := length.Round(time.Second)
	if length > 50*time.Second {
		shown = length.Round(time.Minute) // older versions of Slurm say only how much time is left
	}
	out.Message = fmt.Sprintf("its job reached the time limit of %s", shown)
	const startUp = 10 * time.Second
	out.Outlasted = cfg.AllocationEnd.Sub(at.slotSince) >= length-max(length/10, startUp)
	return out
}
