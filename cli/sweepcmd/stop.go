package sweepcmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
)

func (a *commands) stopCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "stop TRIAL...",
		Short: "Stop single trials of a sweep; the sweep goes on",
		Long: `Stop ends single trials, and the sweep goes on with the others. A trial that trains is finished, with
the metrics that it has reported: results show it with the class stopped, and a search learns from it.
A trial that waits for a slot, or for another attempt, is cancelled. Trials that have ended stay as they
are. TRIAL is SWEEP/INDEX; several trials must be of one sweep.`,
		Example: `  swath stop vit-heads/3
  swath stop vit-heads/3 vit-heads/7`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("stop: name a trial, as SWEEP/INDEX; `swath cancel SWEEP` stops a whole sweep")
			}
			sweep, indices, err := a.namedTrials(cmd.Context(), "stop", args)
			if err != nil {
				return err
			}
			if len(indices) == 0 {
				return fmt.Errorf("stop %s: name a trial, as in %s/0: `swath cancel %s` stops the whole sweep", sweep, sweep, sweep)
			}
			cl, err := a.Config.Connect(cmd.Context(), home.ToChange)
			if err != nil {
				return err
			}
			defer cl.Close()
			st, n, err := cl.Stop(cmd.Context(), sweep, indices)
			if err != nil {
				return err
			}
			fmt.Fprintf(a.Stdout, "%s of %s %s\n", console.TrialCount(n), st.Name, map[bool]string{true: "is being stopped", false: "are being stopped"}[n == 1])
			if had := int64(len(indices)) - n; had > 0 {
				a.Note("%s had ended before", console.TrialCount(had))
			}
			return nil
		},
	}
	a.AddYesFlag(cmd.Flags())
	return cmd
}
