package sweepcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
)

func (a *commands) discardCommand() *cobra.Command {
	var undo bool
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
		RunE: func(cmd *cobra.Command, args []string) error {
			sweep, indices, err := namedTrials("discard", args)
			if err != nil {
				return err
			}
			if len(indices) == 0 {
				return fmt.Errorf("discard %s: name a trial, as in %s/0: `swath rm %s` removes the whole sweep", sweep, sweep, sweep)
			}
			cl, err := a.Config.Connect(cmd.Context(), home.ToTidy)
			if err != nil {
				return err
			}
			defer cl.Close()
			st, n, err := cl.Discard(cmd.Context(), sweep, indices, undo)
			if err != nil {
				return err
			}
			done, before := "discarded", "discarded"
			if undo {
				done, before = "back", "there"
			}
			fmt.Fprintf(a.Stdout, "results of %s of %s are %s\n", console.TrialCount(n), st.Name, done)
			if had := int64(len(indices)) - n; had > 0 {
				a.Note("results of %s were %s before", console.TrialCount(had), before)
			}
			if !undo && n > 0 {
				a.Note("`swath discard %s --undo` brings them back", strings.Join(args, " "))
			}
			return nil
		},
	}
	a.AddYesFlag(cmd.Flags())
	cmd.Flags().BoolVar(&undo, "undo", false, "bring the results back")
	return cmd
}
