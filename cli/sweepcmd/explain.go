package sweepcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/results/tabular"
	"swath/sweeps"
)

func (a *commands) explainCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "explain TRIAL",
		Short: "Say why a trial waits, where it runs, or how it ended",
		Long: `Explain says why a trial waits, where it runs, or how it ended, and what its attempts ran. TRIAL is a
trial's id, the beginning of the id, SWEEP/INDEX or SWEEP/best. SWEEP/next is the trial that starts next.`,
		Example: `  swath explain vit-heads/3
  swath explain vit-heads/next
  swath explain 4f1c9b`,
		Args: app.ExactArgs(1, "one trial: its id, the beginning of its id, SWEEP/INDEX or SWEEP/best"),
		RunE: func(cmd *cobra.Command, args []string) error {
			cl, err := a.Config.Connect(cmd.Context(), home.ToRead)
			if err != nil {
				return err
			}
			defer cl.Close()
			sentences, err := cl.Explain(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			for _, s := range sentences {
				fmt.Fprintln(a.Stdout, tabular.Clean(a.WithConnFlags(s)))
			}
			a.standing(cmd.Context(), cl, args[0])
			return nil
		},
	}
}

// standing prints how the setting of a trial that finished compares with the others. Errors are ignored: the trial is explained.
func (a *commands) standing(ctx context.Context, cl *home.Client, trial string) {
	found, err := cl.FindTrials(ctx, trial)
	if err != nil || len(found) != 1 || found[0].State != sweeps.TrialFinished {
		return
	}
	st, err := cl.Sweep(ctx, string(found[0].Sweep))
	if err != nil {
		return
	}
	if answer := a.query.Conclude(ctx, cl, st, ""); answer != nil {
		if said := answer.Standing(found[0].Index); said != "" {
			fmt.Fprintln(a.Stdout, tabular.Clean(said))
		}
	}
}
