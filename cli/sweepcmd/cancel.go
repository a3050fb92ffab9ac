package sweepcmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
	"swath/results/apijson"
	"swath/sweeps"
)

func (a *commands) cancelCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel SWEEP...",
		Short: "Cancel sweeps and stop their trials",
		Long: `Cancel sweeps: stop their running trials, and start no new ones. Recorded results are kept, and swath resume
continues a cancelled sweep.`,
		Example: `  swath cancel quickstart
  swath cancel 'vit-*'
  swath cancel --by anna`,
	}
	runOnSelection(cmd, func(ctx context.Context, selected *selection) error {
		return a.forEachSweep(ctx, selected, func(sw *sweeps.Sweep) bool { return !sw.State.Terminal() && sw.State != sweeps.SweepCancelling },
			func(sweep string) error { return a.cancel(ctx, sweep) })
	})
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
	st, err := cancelSweep(ctx, cl, sweep)
	if err != nil {
		return err
	}
	return a.printResult(apijson.FromSweep(st), "%s is %s: %s trials ended, %d being stopped", st.Name, st.State, console.EndedOfTotal(st), st.Counts.Running)
}

func cancelSweep(ctx context.Context, cl *home.Client, sweep string) (*sweeps.SweepStatus, error) {
	st, err := cl.Cancel(ctx, sweep)
	for err == nil && cl.Offline && !st.State.Terminal() {
		time.Sleep(10 * time.Millisecond) // until the running trials are given up
		st, err = cl.Sweep(ctx, sweep)
	}
	return st, err
}

// interruptedSweeps returns the sweeps that must be canceled before their files are deleted. A sweep that has not ended is an error if a
// coordinator is running, or if only a pattern names it.
func interruptedSweeps(cl *home.Client, list []*sweeps.SweepStatus, names []string) (interrupted []string, err error) {
	for _, st := range list {
		switch isNamed := slices.Contains(names, st.Name) || slices.Contains(names, string(st.ID)); {
		case st.State.Terminal(): // nothing to cancel
		case cl.Offline && isNamed:
			interrupted = append(interrupted, st.Name)
		default:
			return nil, fmt.Errorf("%w: sweep %q is still %s\nhint: cancel it first with `swath cancel %s`", sweeps.ErrConflict, st.Name, st.State, st.Name)
		}
	}
	return interrupted, nil
}

// cancelInterrupted replaces the client of a home's files by one that may end these sweeps, and cancels them. Such a client gives up
// their running trials, so it must not exist before the user has confirmed.
func (a *commands) cancelInterrupted(ctx context.Context, cl *home.Client, names []string) error {
	if len(names) == 0 {
		return nil
	}
	cl.Close()
	ending, err := a.Config.SingleTarget(false).Connect(ctx, home.ToMaintain, names...)
	if err != nil {
		return err
	}
	*cl = *ending
	if !cl.Offline {
		return fmt.Errorf("%w: a coordinator has started meanwhile, so nothing was deleted", sweeps.ErrConflict)
	}
	for _, name := range names {
		if _, err := cancelSweep(ctx, cl, name); err != nil {
			return err
		}
		a.Note("%s was interrupted, and is now cancelled", name)
	}
	return nil
}
