package sweepcmd

import (
	"context"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/results/apijson"
	"swath/sweeps"
)

// pauseOptions are the flags of `swath pause`.
type pauseOptions struct {
	now bool
}

func (a *commands) pauseCommand() *cobra.Command {
	var opt pauseOptions
	cmd := &cobra.Command{
		Use:   "pause SWEEP...",
		Short: "Pause sweeps, so that no new trials start",
		Long: `Pause sweeps, so that no new trials start until you run swath resume. Running trials keep running, unless you pass --now,
which frees their slots immediately. They later resume from their last checkpoint, or start over if they have none.`,
		Example: `  swath pause vit-heads
  swath pause 'vit-*' --now`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return a.pause(cmd.Context(), args, opt) },
	}
	cmd.Flags().BoolVar(&opt.now, "now", false, "also interrupt the running trials")
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print each sweep as a line of JSON")
	return cmd
}

// pause pauses the sweeps in args.
func (a *commands) pause(ctx context.Context, args []string, opt pauseOptions) error {
	pausable := func(sw *sweeps.Sweep) bool {
		return sw.MayStartTrials() || (opt.now && sw.State == sweeps.SweepPaused)
	}
	return a.query.ForEachSweep(ctx, args, pausable, func(sweep string) error {
		return a.changeSweepState(ctx, sweep, func(cl *home.Client) (*sweeps.SweepStatus, error) {
			return cl.Pause(ctx, sweep, opt.now)
		})
	})
}

func (a *commands) resumeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:         "resume SWEEP...",
		Short:       "Resume a paused, interrupted or cancelled sweep",
		Annotations: app.LongLivedAnnotation,
		Long: `Resume a sweep that was interrupted, cancelled or paused, including one that was paused automatically after repeated
failures. Stopped trials run again, and the remaining trials start. A sweep that was cancelled, or that reached its
time limit, gets the whole limit again.

If no coordinator is running, this process runs the sweep to its end, like swath run. The flags for slots, resources, disk
and the dashboard apply only in that case.`,
		Example: `  swath resume vit-heads
  swath resume 'vit-*'`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.query.ForEachSweep(cmd.Context(), args, func(sw *sweeps.Sweep) bool { return sw.State == sweeps.SweepPaused }, func(sweep string) error {
				return a.local.ApplyAndRun(cmd.Context(), sweep, a.JSON, func(ctx context.Context, cl *home.Client) (*sweeps.SweepStatus, error) {
					return a.resume(ctx, cl, sweep)
				})
			})
		},
	}
	a.local.AddFlags(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print events as JSON lines")
	a.AddYesFlag(cmd.Flags())
	return cmd
}

func (a *commands) resume(ctx context.Context, cl *home.Client, sweep string) (*sweeps.SweepStatus, error) {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return nil, err
	}
	if st.Closed { // by a cancel
		rerun := sweeps.Rerun{Unstarted: true}
		err := cl.Trials(ctx, sweep, rerun.AddIfResumable)
		if err != nil {
			return nil, err
		}
		before := st
		if st, _, err = cl.Rerun(ctx, sweep, rerun); err != nil {
			return nil, err
		}
		if len(rerun.Indices) > 0 || !st.State.Terminal() {
			a.local.ReportTimeLimitRestart(before)
		}
	} else if st, err = cl.Resume(ctx, sweep); err != nil {
		return nil, err
	}
	if a.JSON {
		return st, a.PrintJSON(sweepEvent{Event: "resumed", Sweep: apijson.FromSweep(st)})
	}
	return st, a.printState(st)
}

// changeSweepState changes a sweep and prints its new status. If no coordinator runs on the home, the change is made in the
// home's files.
func (a *commands) changeSweepState(ctx context.Context, sweep string, change func(*home.Client) (*sweeps.SweepStatus, error)) error {
	cl, err := a.Config.Connect(ctx, home.ToEnd, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, err := change(cl)
	if err != nil {
		return err
	}
	return a.printState(st)
}
