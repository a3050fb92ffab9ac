package sweepcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/sweeps"
)

// discardOptions are the flags of `swath discard`.
type discardOptions struct {
	undo bool
}

func (a *commands) discardCommand() *cobra.Command {
	var opt discardOptions
	cmd := &cobra.Command{
		Use:   "discard TRIAL...",
		Short: "Exclude the results of individual trials",
		Long: `Exclude the results of finished trials from their sweep, for example after a faulty evaluation. A discarded trial cannot
be the best trial, and is ignored by means and adaptive searches. It is listed as cancelled, without metrics. Its curves
and output are kept, so --undo can restore it; swath rerun runs it again.

TRIAL is SWEEP/INDEX, SWEEP/best or a trial ID. All trials must belong to the same sweep.`,
		Example: `  swath discard vit-heads/3
  swath discard vit-heads/3 --undo`,
		Args: app.AtLeastOneArg("at least one trial"),
		RunE: func(cmd *cobra.Command, args []string) error { return a.discard(cmd.Context(), args, opt) },
	}
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print a JSON object")
	cmd.Flags().BoolVar(&opt.undo, "undo", false, "restore the discarded results")
	return cmd
}

// discard discards the results of the trials in args, or restores them.
func (a *commands) discard(ctx context.Context, args []string, opt discardOptions) error {
	sweep, indices, err := a.parseTrialArgsWithIDs(ctx, "discard", args)
	if err != nil {
		return err
	}
	if len(indices) == 0 {
		return fmt.Errorf("%q is a sweep, not a trial\nhint: add the trial's index, as in %[1]s/0; to delete the whole sweep, run `swath rm %[1]s`", sweep)
	}
	cl, err := a.Config.Connect(ctx, home.ToMaintain)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, n, err := cl.Discard(ctx, sweep, indices, opt.undo)
	if err != nil {
		return err
	}
	done, before := "discarded", "already discarded"
	if opt.undo {
		done, before = "restored", "not discarded"
	}
	err = a.printResult(changedTrials{st.Name, indices, n}, "results of %s of %s are %s", console.TrialCount(n), st.Name, done)
	if unchanged := int64(len(indices)) - n; unchanged > 0 {
		a.Note("results of %s were %s", console.TrialCount(unchanged), before)
	}
	for _, w := range st.AllWarnings.Where(func(k sweeps.WarningKind) bool { return k == sweeps.WarnNoModel }) {
		a.PrintWarning("", w)
	}
	if !opt.undo && n > 0 {
		var names []string // by index, because SWEEP/best now means another trial
		for _, index := range indices {
			names = append(names, fmt.Sprintf("%s/%d", sweep, index))
		}
		a.Note("hint: to restore them, run `swath discard %s --undo`", strings.Join(names, " "))
	}
	return err
}
