package sweepcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/internal/plural"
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
		Long: `Pause sweeps, so that no new trials start until you run swath resume. Running trials keep running. With --now,
they stop, and later resume from their last checkpoint, or start over if they have none.`,
		Example: `  swath pause vit-heads
  swath pause 'vit-*' --now`,
	}
	runOnSelection(cmd, func(ctx context.Context, selected *selection) error { return a.pause(ctx, selected, opt) })
	cmd.Flags().BoolVar(&opt.now, "now", false, "also interrupt the running trials")
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print each sweep as a line of JSON")
	return cmd
}

// pause pauses the selected sweeps.
func (a *commands) pause(ctx context.Context, selected *selection, opt pauseOptions) error {
	pausable := func(sw *sweeps.Sweep) bool {
		return sw.MayStartTrials() || (opt.now && sw.State == sweeps.SweepPaused)
	}
	return a.forEachSweep(ctx, selected, pausable, func(sweep string) error {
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
		Long: `Resume a sweep that was interrupted, cancelled or paused. Interrupted trials run again, and the remaining trials
start. Trials that you ended with swath stop stay stopped. A sweep that was cancelled, or that reached its time limit,
gets the whole limit again. A pattern resumes only paused sweeps.

If a sweep has ended without a winner because its code, data or packages changed while it ran, the first resume
only accepts the mixed results, and runs nothing.

If no coordinator is running, this process runs the sweep to its end, like swath run. The flags for slots, resources, disk
and the dashboard apply only in that case.`,
		Example: `  swath resume vit-heads
  swath resume 'vit-*'`,
	}
	runOnSelection(cmd, func(ctx context.Context, selected *selection) error {
		return a.forEachSweep(ctx, selected, func(sw *sweeps.Sweep) bool { return sw.State == sweeps.SweepPaused }, func(sweep string) error {
			if accepted, err := a.acceptMixedResults(ctx, sweep); accepted || err != nil {
				return err
			}
			return a.local.ApplyAndRun(ctx, sweep, a.JSON, func(ctx context.Context, cl *home.Client) (*sweeps.SweepStatus, error) {
				return a.resume(ctx, cl, sweep)
			})
		})
	})
	a.local.AddFlags(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print events as JSON lines")
	a.AddYesFlag(cmd.Flags())
	return cmd
}

// noteResumableByName names the skipped sweeps that resume continues only by name, and reports whether there are any.
func (a *commands) noteResumableByName(cl *home.Client, skipped []*sweeps.SweepStatus) bool {
	var names []string
	for _, st := range skipped {
		markIfInterrupted(cl, st)
		if st.State == sweeps.SweepCancelled || st.State == "interrupted" {
			names = append(names, st.Name)
		}
	}
	if a.Command != "resume" || names == nil {
		return false
	}
	a.Note("note: skipping these cancelled or interrupted sweeps: %s\nhint: to continue one, name it, as in `swath resume %s`", plural.List(names), names[0])
	return true
}

// acceptMixedResults accepts the mix that withholds the winner of a sweep that has ended, and reports whether there was one. It looks before
// a worker starts, because the results that one brings back may end an interrupted sweep, whose mix the user has never seen.
func (a *commands) acceptMixedResults(ctx context.Context, sweep string) (accepted bool, err error) {
	cl, err := a.Config.Connect(ctx, home.ToWork, sweep)
	if err != nil {
		return false, err
	}
	st, err := cl.Sweep(ctx, sweep)
	cl.Close()
	if err != nil || !st.State.Terminal() || !st.HasMixedResults() {
		return false, err
	}
	if cl, err = a.Config.Connect(ctx, home.ToEnd, sweep); err != nil {
		return false, err
	}
	defer cl.Close()
	if st, _, err = cl.Rerun(ctx, string(st.ID), sweeps.Rerun{AcceptsMix: true}); err != nil {
		return false, err
	}
	text := fmt.Sprintf("accepted the mixed results of %s, so `swath best %[1]s` names its winner; no trial runs", st.Name)
	if st.State == sweeps.SweepCancelled {
		text += fmt.Sprintf("\nhint: to continue the sweep, run `swath resume %s` again", st.Name)
	}
	return true, a.printResult(sweepEvent{Event: "resumed", Sweep: apijson.FromSweep(st)}, "%s", a.WithConnFlags(text))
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
