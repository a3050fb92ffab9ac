package cli

import (
	"context"
	"errors"
	"fmt"

	"swath/cli/home"
	"swath/sweeps"
)

// planMachines says how many of the present workers could run a trial together.
func (a *app) planMachines(ctx context.Context, f *sweepFile) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if errors.Is(err, sweeps.ErrUnavailable) {
		a.note("%s", f.multiNodeNote(nil))
		return nil
	}
	if err != nil {
		return err
	}
	defer cl.Close()
	return a.noteMachines(ctx, cl, f)
}

// noteMachines does the same for a coordinator. It says nothing of a sweep whose trials run on one machine.
func (a *app) noteMachines(ctx context.Context, cl *home.Client, f *sweepFile) error {
	if f.spec.Resources.Machines <= 1 {
		return nil
	}
	list, err := cl.Workers(ctx)
	if err == nil {
		a.note("%s", f.multiNodeNote(list))
	}
	return err
}

// multiNodeNote says whether workers could run a trial of the sweep, which runs on several machines at once.
func (f *sweepFile) multiNodeNote(workers []sweeps.WorkerStatus) string {
	needs, could := f.spec.Needs(), 0
	for _, w := range workers {
		lacks, _ := w.Lacks(needs)
		meets := true
		for _, r := range f.spec.Requirements() {
			meets = meets && r.Met(w.Worker)
		}
		if w.Connected && w.Address != "" && lacks == "" && meets {
			could++
		}
	}
	text := fmt.Sprintf("each trial runs on %d machines at once", needs.Machines)
	if each := needs.One(); !each.IsZero() {
		text += fmt.Sprintf(", with %s on each", each)
	}
	switch {
	case could >= needs.Machines:
		return text
	case could == 0:
		return text + ": no worker that is connected could take part, so the trials wait for workers"
	default:
		return text + fmt.Sprintf(": only %d of the connected workers could take part, so the trials wait for more", could)
	}
}
