package sweepcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
)

func (a *commands) cancelCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel SWEEP...",
		Short: "Cancel sweeps: stop their trials, start no more",
		Long: `Cancel stops the running trials of a sweep, and starts no more. It keeps all that was recorded.
Cancelling a sweep that has ended changes nothing. If no coordinator runs on the home, as after an
interrupted swath run, the sweep is cancelled in the home's files.`,
		Example: `  swath cancel quickstart
  swath cancel 'vit-*'`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.query.ForEachSweep(cmd.Context(), args, func(s sweeps.SweepState) bool { return !s.Terminal() && s != sweeps.SweepCancelling },
				func(sweep string) error { return a.cancel(cmd.Context(), sweep) })
		},
	}
	a.AddYesFlag(cmd.Flags())
	return cmd
}

func (a *commands) cancel(ctx context.Context, sweep string) error {
	cl, err := a.Config.Connect(ctx, home.ToEnd, sweep)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, err := cl.Cancel(ctx, sweep)
	for err == nil && cl.Offline && !st.State.Terminal() {
		time.Sleep(10 * time.Millisecond) // until the running trials are given up
		st, err = cl.Sweep(ctx, sweep)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(a.Stdout, "%s is %s: %s trials ended, %d being stopped\n", st.Name, st.State, console.EndedOfTotal(st), st.Counts.Running)
	return nil
}
