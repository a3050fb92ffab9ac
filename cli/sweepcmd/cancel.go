package sweepcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/results/apijson"
	"swath/sweeps"
)

func (a *commands) cancelCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel SWEEP...",
		Short: "Cancel sweeps and stop their trials",
		Long: `Cancel sweeps: stop their running trials, and start no new ones. Recorded results are kept, and swath resume continues
a cancelled sweep. Cancelling a sweep that has ended has no effect. The command also works when no coordinator is running.`,
		Example: `  swath cancel quickstart
  swath cancel 'vit-*'`,
		Args: app.SweepArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.query.ForEachSweep(cmd.Context(), args, func(s sweeps.SweepState) bool { return !s.Terminal() && s != sweeps.SweepCancelling },
				func(sweep string) error { return a.cancel(cmd.Context(), sweep) })
		},
	}
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print each sweep as a line of JSON")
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
	return a.printResult(apijson.FromSweep(st), "%s is %s: %s trials ended, %d being stopped", st.Name, st.State, console.EndedOfTotal(st), st.Counts.Running)
}
