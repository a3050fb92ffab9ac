package sweepcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/sweepfile"
	"swath/sweeps"
)

// watchOptions are the flags of `swath watch`.
type watchOptions struct {
	asJSON bool
}

func (a *commands) watchCommand() *cobra.Command {
	var opt watchOptions
	cmd := &cobra.Command{
		Use:   "watch SWEEP",
		Short: "Follow a sweep to its end, and show the results",
		Long: `Watch shows a sweep's progress as run does, and its results when it has ended. Ctrl-C ends watch, and
does nothing to the sweep.`,
		Example: `  swath watch quickstart
  swath watch quickstart --json | jq 'select(.event=="trial")'`,
		Args: app.ExactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.watch(cmd.Context(), args[0], opt) },
	}
	cmd.Flags().BoolVar(&opt.asJSON, "json", false, "print events as JSON, one per line")
	return cmd
}

func (a *commands) watch(ctx context.Context, sweep string, opt watchOptions) error {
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
		return fmt.Errorf("%w: sweep %s has not ended, and no coordinator runs on the home %s: "+
			"continue the sweep with `swath resume %s`, or start `swath coordinator` and `swath worker`",
			sweeps.ErrUnavailable, st.Name, a.Config.Home, st.Name)
	}
	f, err := sweepfile.ParseRecorded(st)
	if err != nil {
		return err
	}
	return a.progress.Follow(ctx, cl, string(st.ID), f, progress.Options{AsJSON: opt.asJSON, Waits: true})
}
