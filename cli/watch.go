package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/home"
	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

func (a *app) watchCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "watch SWEEP",
		Short: "Follow a sweep to its end, and show the results",
		Long: `Watch shows a sweep's progress as run does, and its results when it has ended. Ctrl-C ends watch, and
does nothing to the sweep.`,
		Example: `  swath watch quickstart
  swath watch quickstart --json | jq 'select(.event=="trial")'`,
		Args: exactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.watch(cmd.Context(), args[0], asJSON) },
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print events as JSON, one per line")
	return cmd
}

func (a *app) watch(ctx context.Context, sweep string, asJSON bool) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return err
	}
	if cl.Offline && !st.State.Terminal() {
		return fmt.Errorf("%w: sweep %s has not ended, and no coordinator runs on the home %s: continue the sweep with `swath resume %s`, or start `swath coordinator` and `swath worker`",
			sweeps.ErrUnavailable, st.Name, a.Config.Home, st.Name)
	}
	f, err := parseRecorded(st)
	if err != nil {
		return err
	}
	return a.follow(ctx, cl, string(st.ID), f, followOptions{asJSON: asJSON, waits: true})
}

// followOptions say how a sweep is followed.
type followOptions struct {
	asJSON bool
	page   string // for programs, the address of the sweep's page
	// leavePaused ends the command when the sweep is paused and none of its trials runs. It is for a command whose own
	// process has the coordinator: nobody else could resume the sweep.
	leavePaused bool
	// waits makes the command wait for a coordinator that has gone. It is for a coordinator in another process, which
	// may be started again.
	waits bool
}

// parseRecorded is the file of a sweep that is recorded.
func parseRecorded(st *sweeps.SweepStatus) (*sweepFile, error) {
	s, plan, err := spec.ReadSweep(st.Sweep)
	if err != nil {
		return nil, err
	}
	return &sweepFile{path: st.File, source: st.Source, spec: s, plan: plan, count: plan.Count(), workDir: st.WorkDir}, nil
}

var errStopped = errors.New("the coordinator stopped sending the sweep's progress: see `swath status`")

// follow shows a sweep's progress until the sweep has ended, and then its results. The error is errTrialsFailed if
// trials failed.
func (a *app) follow(ctx context.Context, cl *home.Client, id string, f *sweepFile, opt followOptions) error {
	view := a.newView(f, opt, trialTimesOf(ctx, cl, sweeps.SweepID(id)))
	last, err := a.showProgress(ctx, cl, id, f, view, opt.leaves)
	for opt.waits && ctx.Err() == nil && (errors.Is(err, sweeps.ErrUnavailable) || err == nil && (last == nil || !last.State.Terminal())) {
		again, lost := a.reconnect(ctx, cl, id, cmp.Or(err, errStopped))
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
		return errInterrupted
	case err != nil:
		return err
	case last == nil || !last.State.Terminal() && !opt.leaves(last):
		return errStopped
	}
	if st, err := cl.Sweep(ctx, id); err == nil && st.State == last.State { // the objective may have been chosen after the last message
		last.SweepStatus = *st
	}
	batches, err := trialsOf(ctx, cl, last.ID).ByColumn()
	if err != nil {
		return err
	}
	d := results.NewDataset(results.Source{Name: last.Name, File: f.spec, Batches: batches}, now())
	if err := view.report(last, d, a.conclude(ctx, cl, &last.SweepStatus, "")); err != nil {
		return err
	}
	if !opt.asJSON {
		a.suggestWarm(ctx, cl, last.ID, f.spec)
	}
	if last.Reason != "" {
		a.note("%s: %s", last.State, last.Reason)
	}
	if last.Counts.Failed > 0 {
		return errTrialsFailed
	}
	return nil
}

// showProgress shows a sweep's progress after every change, and at intervals in between, until the sweep has ended or leave
// returns true. It returns the last progress. If the file is edited meanwhile, f becomes its current version.
func (a *app) showProgress(ctx context.Context, cl *home.Client, id string, f *sweepFile, view view, leave func(*sweeps.Progress) bool) (last *sweeps.Progress, err error) {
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
			if f.objectiveOpen && a.chooseObjective(ctx, cl, f, last) || f.update(ctx, cl, last) || first {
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

// update replaces the file by the sweep's current version, and reports whether that is another one.
func (f *sweepFile) update(ctx context.Context, cl *home.Client, p *sweeps.Progress) bool {
	if len(p.Source) == 0 || bytes.Equal(p.Source, f.source) {
		return false
	}
	st, err := cl.Sweep(ctx, string(p.ID)) // with all versions of the file
	if err != nil {
		return false // the next message tries again
	}
	current, err := parseRecorded(st)
	if err != nil { // a later version of swath wrote it: the results are shown by the file before
		f.source = p.Source
		return false
	}
	*f = *current
	return true
}

func (o followOptions) leaves(p *sweeps.Progress) bool {
	return o.leavePaused && p.State == sweeps.SweepPaused && p.Counts.Running == 0
}
