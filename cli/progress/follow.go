package progress

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/cli/sweepfile"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Options control how a sweep is followed.
type Options struct {
	AsJSON       bool
	DashboardURL string // the address of the sweep's dashboard page, for the first JSON event
	// Strict makes it a failure if the sweep ends or pauses without any value of a constrained metric, or of a goal that does not rank it.
	Strict bool
	// FirstOwnTrial is the index of the first trial that the command has added. The earlier ones do not affect the exit code.
	FirstOwnTrial int64
	// RunsSweep says that the command does more than watch, so it writes a chosen objective to the user's file.
	RunsSweep bool
	// ExitOnPause ends the command when the sweep is paused and none of its trials is running.
	ExitOnPause bool
	// FailOnPause makes such a pause a failure, even if no trial has failed.
	FailOnPause bool
	// StopsSweep says that an interruption stops the sweep. If the sweep is retrying crashed trials then, its results are printed, as for a pause.
	StopsSweep bool
	// Reconnects makes the command wait for a coordinator that has stopped. It is for a coordinator in another process, which may be restarted.
	Reconnects bool
	// WorkerReady is closed when the worker of this process has connected; nil if there is none.
	WorkerReady <-chan struct{}
	// Deadline ends the command with [app.ErrTimeout] if the sweep has not ended by then. The zero value means no limit.
	Deadline time.Time
}

// ErrStopped means that the progress stream ended before the sweep did.
var ErrStopped = errors.New("the coordinator stopped sending the sweep's progress\nhint: see `swath status`")

// Follow shows a sweep's progress until the sweep has ended, and then its results. The error is [app.ErrTrialsFailed] if the
// results are a failure.
func (a *Follower) Follow(ctx context.Context, cl *home.Client, id string, f *sweepfile.File, opt Options) error {
	objective := a.files.FollowObjective(opt.RunsSweep)
	view := a.newView(f, opt, TrialTimesOf(ctx, cl, sweeps.SweepID(id)))
	defer a.StreamWarnings(nil)
	waitCtx := ctx // the deadline does not apply to the results
	if !opt.Deadline.IsZero() {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithDeadline(ctx, opt.Deadline)
		defer cancel()
	}

	// Both closures look at the latest connection, whose outcome is in last and err.
	last, err := a.showProgress(waitCtx, cl, id, f, objective, view, opt)
	done := func() bool { return last != nil && (last.State.Terminal() || opt.exitsOnPause(last)) }
	isDisconnected := func() bool { return errors.Is(err, sweeps.ErrUnavailable) || (err == nil && !done()) }
	for opt.Reconnects && waitCtx.Err() == nil && isDisconnected() {
		reconnected, reconnectErr := a.Reconnect(waitCtx, cl, id, cmp.Or(err, ErrStopped), view.noteConnection)
		if reconnectErr != nil {
			err = reconnectErr
			break
		}
		defer reconnected.Close() // one more client for each restart of the coordinator
		cl = reconnected
		last, err = a.showProgress(waitCtx, cl, id, f, objective, view, opt)
	}
	view.close()

	callTimedOut := !opt.Deadline.IsZero() && errors.Is(err, context.DeadlineExceeded)
	timedOut := waitCtx.Err() != nil || callTimedOut // the coordinator may notice first
	switch {
	case ctx.Err() != nil:
		retriesCrashes := last != nil && (last.Outage.IsActive() || len(last.RetriedCrashes) > 0)
		if opt.StopsSweep && !opt.AsJSON && retriesCrashes {
			_, _ = a.printOutcome(context.WithoutCancel(ctx), cl, last, f, view) // the results are saved anyway
		}
		return app.ErrInterrupted
	case timedOut && !done():
		return app.ErrTimeout
	case err != nil && !timedOut:
		return err
	case !done():
		return ErrStopped
	}

	end, err := a.printOutcome(ctx, cl, last, f, view)
	if err != nil {
		return err
	}
	if end.isFailure(f.Spec, opt) || objective.AsksForObjective(f) {
		return app.ErrTrialsFailed
	}
	return nil
}

// printOutcome reads and prints the results of a sweep.
func (a *Follower) printOutcome(ctx context.Context, cl *home.Client, last *sweeps.Progress, f *sweepfile.File, view view) (*sweepOutcome, error) {
	if st, err := cl.Sweep(ctx, string(last.ID)); err == nil && st.State == last.State { // the objective may have been chosen after the last message
		last.SweepStatus = *st
	}
	batches, err := query.TrialsOf(ctx, cl, last.ID).ByColumn()
	if err != nil {
		return nil, err
	}
	end := &sweepOutcome{
		Progress: last, data: results.NewDataset(results.Source{Name: last.Name, File: f.Spec, Batches: batches}, console.Now()),
		summary: a.query.Summarize(ctx, cl, &last.SweepStatus, ""), missingMetrics: missingMetrics(ctx, cl, &last.SweepStatus, f.Spec),
		commandStart: a.StartTime,
	}
	end.rows, err = end.data.Rows()
	if err != nil {
		return nil, err
	}
	return end, view.printResults(ctx, cl, end)
}

// isFailure reports whether the command must exit with code 1.
func (e *sweepOutcome) isFailure(file *spec.Spec, opt Options) bool {
	goals := file.ParetoObjectives()
	if all := file.Objectives(); goals == nil && all != nil {
		goals = all[:1]
	}
	hasResult := false
	for i := range e.rows {
		switch r := &e.rows[i]; {
		case r.Index < opt.FirstOwnTrial:
		case r.State == sweeps.TrialFailed:
			return true
		case r.State == sweeps.TrialFinished && !hasResult:
			hasResult = !slices.ContainsFunc(goals, func(o sweeps.Objective) bool { _, ok := r.Result(o.Name); return !ok })
		}
	}
	needsResult := goals != nil || e.State == sweeps.SweepCancelled
	lacksObjective := e.PausedForObjective && file.AwaitsObjective()
	failsByPause := e.State == sweeps.SweepPaused && (opt.FailOnPause || lacksObjective || e.AllWarnings.HasModelTrouble())
	return (needsResult && !hasResult) || (len(e.missingMetrics) > 0 && opt.Strict) || failsByPause
}

// showProgress shows a sweep's progress after every change, and at intervals in between, until the sweep has ended or opt
// says to leave. It returns the last progress. If the file is edited meanwhile, f becomes its current version.
func (a *Follower) showProgress(
	ctx context.Context, cl *home.Client, id string, f *sweepfile.File, objective *sweepfile.ObjectiveFollower, view view, opt Options,
) (last *sweeps.Progress, err error) {
	ctx, cancel := context.WithCancel(ctx)
	updates := make(chan *sweeps.Progress)
	watched := make(chan error, 1)
	go func() {
		watched <- cl.Watch(home.WithoutRetry(ctx), id, func(p *sweeps.Progress) bool {
			select {
			case updates <- p:
				return true
			case <-ctx.Done():
				return false
			}
		})
	}()
	defer func() {
		cancel()
		<-watched // the watch was cancelled
	}()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	stalled := stallDetector{workerReady: opt.WorkerReady}
	for {
		select {
		case p := <-updates:
			first := last == nil
			last = p
			if objective.Refresh(ctx, cl, f, last) || first {
				view.reloadBestTrial(ctx, cl, last.ID)
			}
			if err = view.update(last); err == nil && first {
				err = view.catchUp(ctx, cl, last.ID)
			}
		case e := <-watched:
			watched <- nil // the deferred function receives once more
			return last, e
		case <-tick.C:
			if last != nil {
				view.showWaitReasons(stalled.explainWait(ctx, cl, last))
				err = view.refresh(last)
			}
		}
		if err != nil || (last != nil && opt.exitsOnPause(last)) {
			return last, err
		}
	}
}

func (o Options) exitsOnPause(p *sweeps.Progress) bool {
	return o.ExitOnPause && p.State == sweeps.SweepPaused && p.Counts.Running == 0
}
