package sweepcmd

import (
	"context"
	"errors"

	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// planMultiNode says how many of the present workers could run a trial together.
func (a *commands) planMultiNode(ctx context.Context, f *sweepfile.File) error {
	cl, err := a.Config.Connect(home.WithoutRetry(ctx), home.ToRead)
	if errors.Is(err, sweeps.ErrUnavailable) {
		a.Note("%s", f.MultiNodeNote(nil))
		return nil
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	return a.reportMultiNodeCapacity(ctx, cl, f)
}

// reportMultiNodeCapacity does the same for a coordinator. It says nothing of a sweep whose trials run on one machine.
func (a *commands) reportMultiNodeCapacity(ctx context.Context, cl *home.Client, f *sweepfile.File) error {
	if f.Spec.Resources.Machines <= 1 {
		return nil
	}
	list, err := cl.Workers(ctx)
	if err == nil {
		a.Note("%s", f.MultiNodeNote(list))
	}
	return err
}
