package progress

import (
	"cmp"
	"context"
	"errors"
	"time"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/sweeps"
)

// Options control how a sweep is followed.
type Options struct {
	AsJSON bool
	Page   string // for programs, the address of the sweep's page
	// LeavePaused ends the command when the sweep is paused and none of its trials runs. It is for a command whose own
	// process has the coordinator: nobody else could resume the sweep.
	LeavePaused bool
	// Waits makes the command wait for a coordinator that has gone. It is for a coordinator in another process, which
	// may be started again.
	Waits bool
}

// ErrStopped means that the progress stream ended before the sweep did.
var ErrStopped = errors.New("the coordinator stopped sending the sweep's progress: see `swath status`")

// Follow shows a sweep's progress until the sweep has ended, and then its results. The error is ErrTrialsFailed if
// trials failed.
func (a *Follower) Follow(ctx context.Context, cl *home.Client, id string, f *sweepfile.File, opt Options) error {
	view := a.newView(f, opt, TrialTimesOf(ctx, cl, sweeps.SweepID(id)))
	last, err := a.showProgress(ctx, cl, id, f, view, opt.leaves)
	for opt.Waits && ctx.Err() == nil && (errors.Is(err, sweeps.ErrUnavailable) || err == nil && (last == nil || !last.State.Terminal())) {
		again, lost := a.Reconnect(ctx, cl, id, cmp.Or(err, ErrStopped))
		if lost != nil {
			err = lost
			break
		}
		defer again.Close() // one more client for each time that the coordinator has gone
		cl = again
		last, err = a.showProgress(ctx, cl, id, f, view, opt.leaves)
	}
	view.close()
	switch {
	case ctx.Err() != nil:
		return app.ErrInterrupted
	case err != nil:
		return err
	case last == nil || !last.State.Terminal() && !opt.leaves(last):
		return ErrStopped
	}
	if st, err := cl.Sweep(ctx, id); err == nil && st.State == last.State { // the objective may have been chosen after the last message
		last.SweepStatus = *st
	}
	batches, err := query.TrialsOf(ctx, cl, last.ID).ByColumn()
	if err != nil {
		return err
	}
	d := results.NewDataset(results.Source{Name: last.Name, File: f.Spec, Batches: batches}, console.Now())
	var output []string
	if !opt.AsJSON {
		output = a.DescribeOutput(ctx, cl, last.Sweep, f.Spec)
	}
	if err := view.report(last, d, a.query.Conclude(ctx, cl, &last.SweepStatus, ""), output); err != nil {
		return err
	}
	if !opt.AsJSON {
		a.suggestWarm(ctx, cl, last.ID, f.Spec)
	}
	if last.Reason != "" {
		a.Note("%s: %s", last.State, last.Reason)
	}
	if last.Counts.Failed > 0 {
		return app.ErrTrialsFailed
	}
	return nil
}

// showProgress shows a sweep's progress after every change, and at intervals in between, until the sweep has ended or leave
// returns true. It returns the last progress. If the file is edited meanwhile, f becomes its current version.
func (a *Follower) showProgress(
	ctx context.Context, cl *home.Client, id string, f *sweepfile.File, view view, leave func(*sweeps.Progress,
	) bool) (last *sweeps.Progress, err error) {
	ctx, cancel := context.WithCancel(ctx)
	told := make(chan *sweeps.Progress)
	watched := make(chan error, 1)
	go func() {
		watched <- cl.Watch(ctx, id, func(p *sweeps.Progress) bool {
			select {
			case told <- p:
				return true
			case <-ctx.Done():
				return false
			}
		})
	}()
	defer func() {
		cancel()
		<-watched //nolint:errcheck // it ends as it is told to
	}()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var stalled stall
	for {
		select {
		case p := <-told:
			first := last == nil
			last = p
			if f.ObjectiveOpen && a.files.ChooseObjective(ctx, cl, f, last) || f.Refresh(ctx, cl, last) || first {
				view.judge(ctx, cl, last.ID)
			}
			if err = view.update(last); err == nil && first {
				err = view.catchUp(ctx, cl, last.ID)
			}
		case e := <-watched:
			watched <- nil
			return last, e
		case <-tick.C:
			if last != nil {
				view.waits(last, stalled.why(ctx, cl, last))
				err = view.refresh(last)
			}
		}
		if err != nil || last != nil && leave(last) {
			return last, err
		}
	}
}

func (o Options) leaves(p *sweeps.Progress) bool {
	return o.LeavePaused && p.State == sweeps.SweepPaused && p.Counts.Running == 0
}
