package coordinator

import (
	"context"
	"time"

	"swath/coordinator/dispatch"
	"swath/sweeps"
)

// The trials of a local run keep the submitted code after an edit, until the user gives a command that takes the code as it is. The worker
// compares the time of that command with that of the edit. It needs no record, because a new run is such a command.

// renewCode records the time of an event by which a user lets trials run.
func (c *Coordinator) renewCode(ctx context.Context, ev dispatch.Event) {
	var id sweeps.SweepID
	switch e := ev.(type) {
	case dispatch.Resume:
		id = e.Sweep
	case dispatch.Rerun:
		id = e.Submit.Sweep.ID
	case dispatch.Edit:
		id = e.Sweep.ID
	}
	if id != "" && !userOf(ctx).isAutomatic {
		c.codeRenewals.Put(id, c.cfg.Now())
	}
}

// CodeRenewalTime returns when a user last gave such a command for a sweep; zero if none has since its submission to this process.
func (c *Coordinator) CodeRenewalTime(id sweeps.SweepID, submitted time.Time) time.Time {
	renewed, isKnown := c.codeRenewals.Get(id)
	if !isKnown && submitted.Before(c.startTime) {
		return c.startTime
	}
	return renewed
}
