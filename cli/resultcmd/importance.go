package resultcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps/spec"
)

// importanceOptions are the flags of `swath importance`.
type importanceOptions struct {
	where  string
	format string
	pairs  bool
}

func (a *commands) importanceCommand() *cobra.Command {
	var opt importanceOptions
	cmd := &cobra.Command{
		Use:   "importance SWEEP",
		Short: "Show which parameters separate the best trials from the rest",
		Long: `Importance compares the parameters of the best tenth of the trials (at least 10, but no more than a
third) with those of all trials (PED-ANOVA). The shares add up to 1. A parameter has none if its
difference could well be chance. Below, it says what each parameter does.

--pairs shows instead how much of the objective's variance over all trials each parameter explains,
and how much more each pair of parameters explains together (fANOVA).`,
		Example: `  swath importance vit-patch-size
  swath importance vit-patch-size --where 'learning_rate < 0.01'
  swath importance vit-patch-size --pairs`,
		Args: app.ExactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.importance(cmd.Context(), args[0], opt)
		},
	}
	cmd.Flags().StringVar(&opt.where, "where", "", "expression that a trial must satisfy to be compared")
	cmd.Flags().BoolVar(&opt.pairs, "pairs", false, "show how much of the objective's variance parameters and pairs of parameters explain")
	addFormat(cmd.Flags(), &opt.format)
	return cmd
}

func (a *commands) importance(ctx context.Context, sweep string, opt importanceOptions) error {
	format, err := results.ParseFormat(opt.format)
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, found, err := a.query.Ask(ctx, cl, sweep, results.Question{Where: opt.where, Sort: "index"}, "", "")
	if err != nil {
		return err
	}
	file, err := spec.Parse(st.Source, st.File)
	if err != nil {
		return err
	}
	if file.Objective.Name == "" {
		return fmt.Errorf("sweep %s has no objective to rank its trials by: name one as metric in the sweep file", st.Name)
	}
	a.query.PrintHints(found.Hints)
	width, out := console.SanitizingWriter(a.Stdout)
	if opt.pairs {
		list := analysis.InteractionsOf(file, found.Rows)
		empty := fmt.Sprintf("the parameters explain nothing of %s, as far as %d %ss can tell", file.Objective.Name, list.Trials, list.Unit)
		if list.Trials < analysis.FewestInteractions {
			empty = tooFew(st.Name, file.Objective.Name, list.Trials, list.Unit)
		}
		layout := results.Layout{MaxWidth: width, Empty: empty}
		if err := analysis.WriteImportances(out, format, analysis.Importances{Parameters: list.Parts}, layout); err != nil || len(list.Parts) == 0 {
			return err
		}
		a.Note("share of the variance of %s over %d %[3]ss; %.0[4]f %% is not explained by the parameters, as far as so many %[3]ss can tell",
			file.Objective.Name, list.Trials, list.Unit, 100*(1-list.Explained))
		return nil
	}
	list := analysis.ImportancesOf(file, found.Rows)
	empty := fmt.Sprintf("no parameter varies in the %d %ss of %s that have a value of %s", list.Trials, list.Unit, st.Name, file.Objective.Name)
	if list.Best == 0 {
		empty = tooFew(st.Name, file.Objective.Name, list.Trials, list.Unit)
	}
	if err := analysis.WriteImportances(out, format, list, results.Layout{MaxWidth: width, Empty: empty}); err != nil {
		return err
	}
	if len(list.Parameters) > 0 {
		a.Note("importance: how much a parameter separates the best %s from the rest; - if chance explains as much", list.Compared())
	}
	if answer := a.query.Conclude(ctx, cl, st, opt.where); answer != nil {
		for _, effect := range answer.Told() {
			a.Note("%s", tabular.Clean(effect))
		}
	}
	return nil
}

// tooFew is the message if too few trials have a value for importances.
func tooFew(sweep, metric string, n int, unit string) string {
	return fmt.Sprintf("too few %ss of %s have a value of %s yet to be compared: %d", unit, sweep, metric, n)
}
