package sweepcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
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
		Short: "Pause sweeps: start no more trials; running trials go on",
		Long: `Pause starts no more trials of a sweep until resume. Its running trials go on. With --now they give up their
slots at once, for something urgent. After resume they go on from their last checkpoint, or begin again without one.`,
		Example: `  swath pause vit-heads
  swath pause 'vit-*' --now`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return a.pause(cmd.Context(), args, opt) },
	}
	cmd.Flags().BoolVar(&opt.now, "now", false, "put the running trials back to their checkpoints, too")
	a.AddYesFlag(cmd.Flags())
	return cmd
}

// pause pauses the sweeps in args.
func (a *commands) pause(ctx context.Context, args []string, opt pauseOptions) error {
	pausable := func(s sweeps.SweepState) bool { return s == sweeps.SweepRunning || opt.now && s == sweeps.SweepPaused }
	return a.query.ForEachSweep(ctx, args, pausable, func(sweep string) error {
		return a.control(ctx, sweep, func(cl *home.Client) (*sweeps.SweepStatus, error) {
			return cl.Pause(ctx, sweep, opt.now)
		})
	})
}

func (a *commands) resumeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:         "resume SWEEP...",
		Short:       "Continue sweeps that were paused, interrupted or cancelled",
		Annotations: app.ServingAnnotation,
		Long: `Resume continues a sweep that was paused, by you or because its first trials all failed with the same
error. It also continues a sweep whose run was interrupted, or that was cancelled: the stopped trials
run again, and the other trials start, too.

If no coordinator runs on the home, this process works on the sweep to its end, as swath run does.
The flags for slots, resources, disk and dashboard have an effect only then.`,
		Example: `  swath resume vit-heads
  swath resume 'vit-*'`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.query.ForEachSweep(cmd.Context(), args, func(s sweeps.SweepState) bool { return s == sweeps.SweepPaused }, func(sweep string) error {
				return a.local.OnSweep(cmd.Context(), sweep, false, func(ctx context.Context, cl *home.Client) (*sweeps.SweepStatus, error) {
					return a.resume(ctx, cl, sweep)
				})
			})
		},
	}
	a.local.AddFlags(cmd.Flags())
	a.AddYesFlag(cmd.Flags())
	return cmd
}

func (a *commands) resume(ctx context.Context, cl *home.Client, sweep string) (*sweeps.SweepStatus, error) {
	st, err := cl.Sweep(ctx, sweep)
	if err != nil {
		return nil, err
	}
	if st.Closed { // by a cancel
		again := sweeps.Rerun{Unbegun: true}
		err := cl.Trials(ctx, sweep, func(t *sweeps.Trial) bool {
			if t.State == sweeps.TrialCancelled {
				again.Indices = append(again.Indices, t.Index)
			}
			return true
		})
		if err != nil {
			return nil, err
		}
		st, _, err = cl.Rerun(ctx, sweep, again)
		if err != nil {
			return nil, err
		}
	} else if st, err = cl.Resume(ctx, sweep); err != nil {
		return nil, err
	}
	a.say(st)
	return st, nil
}

// control changes a sweep and prints its new status. If no coordinator runs on the home, the change is made in the
// home's files.
func (a *commands) control(ctx context.Context, sweep string, change func(*home.Client) (*sweeps.SweepStatus, error)) error {
	cl, err := a.Config.Connect(ctx, home.ToEnd, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, err := change(cl)
	if err != nil {
		return err
	}
	a.say(st)
	return nil
}

// say prints the progress of a sweep.
func (a *commands) say(st *sweeps.SweepStatus) {
	fmt.Fprintf(a.Stdout, "%s is %s: %s trials ended, %d running\n", st.Name, st.State, console.EndedOfTotal(st), st.Begun)
}
