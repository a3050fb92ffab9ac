package server

import (
	"context"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/sweepfile"
	"swath/internal/shell"
	"swath/sweeps"
)

// ReportResumedSweeps names the interrupted sweeps that a coordinator resumes, because their users may have abandoned them. Call it when the
// coordinator has just started.
func (a *Host) ReportResumedSweeps(ctx context.Context, cl *home.Client) {
	all, err := cl.Sweeps(ctx)
	if err != nil && ctx.Err() == nil {
		a.Warn("cannot list the sweeps that resume: %s", console.ErrorLine(err))
	}
	for _, sw := range all {
		if sw.State != sweeps.SweepRunning {
			continue
		}
		name := shell.Quote(sw.Name)
		a.Note("resuming the interrupted sweep %s (%s trials ended); `swath cancel %s` ends it", sw.Name, console.EndedOfTotal(sw), name)
		st, err := cl.Sweep(ctx, string(sw.ID)) // with its file
		if err != nil {
			continue // it was removed meanwhile
		}
		switch f, err := sweepfile.ParseRecorded(st); {
		case err != nil || !f.HasUnsentFiles(st.Sweep):
		case f.Spec.IsOptunaStudy():
			a.Note("hint: to send its objective to other machines, repeat the call of swath.optimize")
		default:
			a.Note("hint: to send its code and data to other machines, run `swath resume %s`", name)
		}
	}
}
