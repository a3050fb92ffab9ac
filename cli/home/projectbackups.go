package home

import (
	"context"

	"swath/cli/projectbackup"
	"swath/sweeps"
)

// The backup of a project is in the submitter's home. A coordinator with another home, or of an earlier release, knows nothing of it, so
// these methods do its part.

// Sweep returns the status of a sweep, with the note about the project's replaced files.
func (c *Client) Sweep(ctx context.Context, nameOrID string) (*sweeps.SweepStatus, error) {
	st, err := c.Client.Sweep(ctx, nameOrID)
	if err == nil {
		c.annotate(st)
	}
	return st, err
}

// Watch calls fn with the progress of a sweep after each change, until fn returns false or the sweep has ended.
func (c *Client) Watch(ctx context.Context, nameOrID string, fn func(*sweeps.Progress) bool) error {
	return c.Client.Watch(ctx, nameOrID, func(p *sweeps.Progress) bool {
		c.annotate(&p.SweepStatus)
		return fn(p)
	})
}

// Rerun makes ended trials pending again. They may get further than before, so it first renews the project's backup.
func (c *Client) Rerun(ctx context.Context, nameOrID string, which sweeps.Rerun) (st *sweeps.SweepStatus, changedTrials int64, err error) {
	if before, err := c.Client.Sweep(ctx, nameOrID); err == nil && c.home != "" {
		backups := projectbackup.Open(c.home)
		_ = backups.Renew(ctx, before.ID) // a backup never fails a sweep, and workers warn of a lost model
		defer func() {
			if changedTrials == 0 {
				backups.EndRenewal(before.ID)
			}
		}()
	}
	return c.Client.Rerun(ctx, nameOrID, which)
}

// IsActive reports whether a sweep is running or waits for a worker. The query also frees the backup of a sweep that has ended.
func (c *Client) IsActive(ctx context.Context, id sweeps.SweepID) bool {
	st, err := c.Sweep(ctx, string(id))
	return err == nil && st.State == sweeps.SweepRunning && (c.isDormant == nil || !c.isDormant(st.Sweep))
}

func (c *Client) annotate(st *sweeps.SweepStatus) {
	if c.home != "" && !st.AllWarnings.Has(sweeps.WarnReplacedFiles) {
		projectbackup.Open(c.home).Annotate(st, c.Offline)
	}
}
