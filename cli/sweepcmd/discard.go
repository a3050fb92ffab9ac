package sweepcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
)

// discardOptions are the flags of `swath discard`.
type discardOptions struct {
	undo bool
}

func (a *commands) discardCommand() *cobra.Command {
	var opt discardOptions
	cmd := &cobra.Command{
		Use:   "discard TRIAL...",
		Short: "Discard wrong results of single trials",
		Long: `Discard takes the results of finished trials out of their sweep, for example after an evaluation that went
wrong. Such a trial is not the best one, counts in no mean, and a search does not learn from it. results shows it
as cancelled and without metrics; its curves and output are kept, and --undo brings its result back.
rerun runs it again. TRIAL is SWEEP/INDEX; several trials must be of one sweep.`,
		Example: `  swath discard vit-heads/3
  swath discard vit-heads/3 --undo`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return a.discard(cmd.Context(), args, opt) },
	}
	a.AddYesFlag(cmd.Flags())
	cmd.Flags().BoolVar(&opt.undo, "undo", false, "bring the results back")
	return cmd
}

// discard discards the results of the trials in args, or restores them.
func (a *commands) discard(ctx context.Context, args []string, opt discardOptions) error {
	sweep, indices, err := a.namedTrials(ctx, "discard", args)
	if err != nil {
		return err
	}
	if len(indices) == 0 {
		return fmt.Errorf("discard %s: name a trial, as in %s/0: `swath rm %s` removes the whole sweep", sweep, sweep, sweep)
	}
	cl, err := a.Config.Connect(ctx, home.ToTidy)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, n, err := cl.Discard(ctx, sweep, indices, opt.undo)
	if err != nil {
		return err
	}
	done, before := "discarded", "discarded"
	if opt.undo {
		done, before = "back", "there"
	}
	fmt.Fprintf(a.Stdout, "results of %s of %s are %s\n", console.TrialCount(n), st.Name, done)
	if had := int64(len(indices)) - n; had > 0 {
		a.Note("results of %s were %s before", console.TrialCount(had), before)
	}
	if !opt.undo && n > 0 {
		var names []string // by index, because SWEEP/best now means another trial
		for _, index := range indices {
			names = append(names, fmt.Sprintf("%s/%d", sweep, index))
		}
		a.Note("`swath discard %s --undo` brings them back", strings.Join(names, " "))
	}
	return nil
}
