package sweepcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/home"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

func (a *commands) explainCommand() *cobra.Command {
	var opt codeOptions
	cmd := &cobra.Command{
		Use:   "explain TRIAL",
		Short: "Explain why a trial is waiting, where it runs, or how it ended",
		Long: `Explain why a trial is waiting, where it runs, or how it ended, and show what each of its attempts ran.

TRIAL is SWEEP/INDEX, SWEEP/best, a trial ID or a prefix of one. SWEEP/next is the trial that starts next.

--code writes the scripts and configs that the trial ran, and prints the command that repeats it.`,
		Example: `  swath explain vit-heads/3
  swath explain vit-heads/next
  swath explain lr-search/best --code winner`,
		Args: app.ExactArgs(1, "one trial (SWEEP/INDEX, SWEEP/best or a trial ID)"),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case opt.dir != "":
				return a.restoreCode(cmd.Context(), args[0], opt)
			case cmd.Flags().Changed("attempt"), cmd.Flags().Changed("code"):
				return errors.New("no directory for the code is specified\nhint: add --code DIR")
			}
			return a.explain(cmd.Context(), args[0])
		},
	}
	cmd.Flags().StringVar(&opt.dir, "code", "", "write the trial's stored code into this new `directory`")
	cmd.Flags().IntVar(&opt.attempt, "attempt", 0, "with --code, choose attempt `N` instead of the latest, such as one that a rerun replaced")
	a.AddJSONFlag(cmd.Flags(), "print a JSON object with the trial and the explanation")
	return cmd
}

// commandLabel starts the line with a trial's command. Its values must not be edited like prose.
const commandLabel = "  command: "

// explanation is the output of `explain --json`.
type explanation struct {
	Trial *results.Row `json:"trial"` // as `results --json` prints it; null if the trial has not started
	Class sweeps.Class `json:"class,omitempty"`
	Lines []string     `json:"explanation"`
}

func (a *commands) explain(ctx context.Context, trial string) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	var e explanation
	if e.Lines, err = cl.Explain(ctx, trial); err != nil {
		return err
	}
	for i, line := range e.Lines {
		if !strings.HasPrefix(line, commandLabel) {
			e.Lines[i] = a.WithConnFlags(line)
		}
	}
	if found, err := cl.FindTrials(ctx, trial); err == nil && len(found) == 1 { // a trial that has not started has no record
		t := found[0]
		if !a.JSON && !strings.HasSuffix(trial, fmt.Sprintf("/%d", t.Index)) {
			a.PrintWrapped("%s is trial %d", tabular.Clean(trial), t.Index)
		}
		if standing := a.describeTrialRank(ctx, cl, t); standing != "" {
			e.Lines = append(e.Lines, standing)
		}
		if a.JSON {
			_, rows, err := a.query.Query(ctx, cl, string(t.Sweep), results.Question{Where: fmt.Sprintf("index == %d", t.Index)}, "", "")
			if err != nil {
				return err
			}
			e.Class = t.Outcome.Class
			if len(rows.Rows) == 1 {
				e.Trial = &rows.Rows[0]
			}
		}
	}
	if a.JSON {
		return a.PrintJSON(e)
	}
	for _, line := range e.Lines {
		if strings.HasPrefix(line, commandLabel) {
			a.PrintWrapped("%s", tabular.CleanCommand(line))
		} else {
			a.PrintWrapped("%s", sweeps.BreakMessageIntoLines(tabular.Clean(line)))
		}
	}
	return nil
}

// describeTrialRank compares the configuration of a finished trial with the others. It ignores errors, because the comparison is optional.
func (a *commands) describeTrialRank(ctx context.Context, cl *home.Client, t *sweeps.Trial) string {
	if t.State != sweeps.TrialFinished {
		return ""
	}
	st, err := cl.Sweep(ctx, string(t.Sweep))
	if err != nil {
		return ""
	}
	if summary := a.query.Summarize(ctx, cl, st, ""); summary != nil {
		return summary.DescribeStanding(t.Index)
	}
	return ""
}
