package resultcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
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
		Short: "Show which hyperparameters matter most",
		Long: `Show how much each hyperparameter separates the best trials from the rest (PED-ANOVA), and describe its effect. The best
trials are the top tenth: at least 10, but at most a third. The shares add up to 1, and a parameter gets none if its
difference is not statistically significant.

With --pairs, show instead how much of the objective's variance each parameter explains, and how much more each pair of
parameters explains together (fANOVA).`,
		Example: `  swath importance vit-patch-size
  swath importance vit-patch-size --where 'learning_rate < 0.01'
  swath importance vit-patch-size --pairs`,
		Args: app.ExactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.printRows(opt.format, func() error { return a.importance(cmd.Context(), args[0], opt) })
		},
	}
	cmd.Flags().StringVar(&opt.where, "where", "", "compare only the trials that match this `filter`")
	cmd.Flags().BoolVar(&opt.pairs, "pairs", false, "show how much of the objective's variance parameters and pairs of parameters explain")
	a.addFormat(cmd.Flags(), &opt.format)
	return cmd
}

func (a *commands) importance(ctx context.Context, sweep string, opt importanceOptions) error {
	format, err := a.parseFormat(opt.format)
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
		return fmt.Errorf("sweep %s has no objective to rank its trials by\nhint: set `metric` in the sweep file", st.Name)
	}
	a.warnAboutResults(ctx, cl, &query.SweepSet{Sweeps: []*sweeps.SweepStatus{st}, Files: []*spec.Spec{file}})
	a.query.PrintHints(found.Hints)
	width, out := console.SanitizingWriter(a.Stdout)
	if opt.pairs {
		list := analysis.InteractionsOf(file, found.Rows)
		empty := fmt.Sprintf("the parameters have no measurable effect on %s in %d %ss", file.Objective.Name, list.Trials, analysis.Noun(list.Unit))
		if list.Trials < analysis.FewestInteractions {
			empty = tooFew(st.Name, file.Objective.Name, list.Trials, analysis.Noun(list.Unit))
		}
		layout := results.Layout{MaxWidth: width, Empty: empty}
		if err := analysis.WriteImportances(out, format, analysis.Importances{Parameters: list.Parts}, layout); err != nil || len(list.Parts) == 0 {
			return err
		}
		a.Note("share of the variance of %s over %d %[3]ss; an estimated %.0[4]f%% is not explained by the parameters",
			file.Objective.Name, list.Trials, analysis.Noun(list.Unit), 100*(1-list.Explained))
		return nil
	}
	list := analysis.ImportancesOf(file, found.Rows)
	empty := fmt.Sprintf("no parameter varies in the %d %ss of %s that have a value of %s", list.Trials, analysis.Noun(list.Unit), st.Name, file.Objective.Name)
	if list.Best == 0 {
		empty = tooFew(st.Name, file.Objective.Name, list.Trials, analysis.Noun(list.Unit))
	}
	if err := analysis.WriteImportances(out, format, list, results.Layout{MaxWidth: width, Empty: empty}); err != nil {
		return err
	}
	if len(list.Parameters) > 0 {
		a.Note("importance: how much a parameter separates the best %s from the rest; - means not statistically significant", list.Compared())
	}
	if answer := a.query.Conclude(ctx, cl, st, opt.where); answer != nil {
		if answer.Adaptive && len(list.Parameters) > 0 {
			a.Note("warning: an adaptive search chose these trials, so a parameter without effect can appear important")
		}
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
