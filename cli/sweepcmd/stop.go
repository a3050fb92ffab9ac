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
		Short: "Stop individual trials, and keep the sweep running",
		Long: `Stop individual trials, and keep the rest of the sweep running. A running trial finishes with the metrics that
it has reported: its class is "stopped", and adaptive searches learn from it. A trial that is waiting for a slot
or a retry is cancelled. Resuming the sweep restarts neither, but swath rerun TRIAL does.

TRIAL is SWEEP/INDEX or a trial ID. All trials must belong to the same sweep.`,
		Example: `  swath stop vit-heads/3
  swath stop vit-heads/3 vit-heads/7`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return errors.New("stop needs a trial\nhint: specify it as SWEEP/INDEX; to stop a whole sweep, use `swath cancel SWEEP`")
			}
			sweep, indices, err := a.parseTrialArgsWithIDs(cmd.Context(), "stop", args)
			if err != nil {
				return err
			}
			if len(indices) == 0 {
				return fmt.Errorf("%q is a sweep, not a trial\nhint: add the trial's index, as in %[1]s/0; to stop the whole sweep, run `swath cancel %[1]s`", sweep)
			}
			cl, err := a.Config.Connect(cmd.Context(), home.ToChange)
			if err != nil {
				return err
			}
			defer cl.Close()
			st, n, err := cl.StopTrials(cmd.Context(), sweep, indices)
			if err != nil {
				return err
			}
			err = a.printResult(changedTrials{st.Name, indices, n}, "%s of %s %s", console.TrialCount(n), st.Name, map[bool]string{true: "is being stopped", false: "are being stopped"}[n == 1])
			if had := int64(len(indices)) - n; had > 0 {
				a.Note("%s had already ended", console.TrialCount(had))
			}
			return err
		},
	}
	a.AddYesFlag(cmd.Flags())
	a.AddJSONFlag(cmd.Flags(), "print a JSON object")
	return cmd
}
