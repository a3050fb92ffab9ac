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
		Long: `Estimate each hyperparameter's share of the objective's variance, and describe its effect. The columns low and high are
a 95% interval. If low is 0, the trials do not prove that the hyperparameter matters. What the shares leave of 1 is
unexplained, and mostly noise.

An interaction counts half for each of its two hyperparameters. With --pairs, it has a row of its own.`,
		Example: `  swath importance vit-patch-size
  swath importance vit-patch-size --where 'learning_rate < 0.01'
  swath importance vit-patch-size --pairs`,
		Args: app.ExactArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.printRows(opt.format, func() error { return a.importance(cmd.Context(), args[0], opt) })
		},
	}
	cmd.Flags().StringVar(&opt.where, "where", "", "compare only the trials that match this `filter`")
	cmd.Flags().BoolVar(&opt.pairs, "pairs", false, "list the interactions of pairs of parameters separately")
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
	list := analysis.ImportancesOf(file, found.Rows)
	metric, unit, shares := file.Objective.Name, analysis.Noun(list.Unit), list.Parameters
	empty := fmt.Sprintf("no parameter varies in the %d %ss of %s that have a value of %s", list.Trials, unit, st.Name, metric)
	switch {
	case list.Trials < analysis.FewestCompared:
		empty = fmt.Sprintf("too few %ss of %s have a value of %s yet to be compared: %d", unit, st.Name, metric, list.Trials)
	case opt.pairs && len(shares) > 0:
		shares, empty = list.Parts, fmt.Sprintf("the parameters have no measurable effect on %s in %d %ss", metric, list.Trials, unit)
	}
	if err := analysis.WriteImportances(out, format, shares, results.Layout{MaxWidth: width, Empty: empty}); err != nil {
		return err
	}
	if len(shares) > 0 {
		a.Note("importance: %s", list.Describe(metric))
	}
	if opt.pairs {
		return nil
	}
	if answer := a.query.Conclude(ctx, cl, st, opt.where); answer != nil {
		for _, effect := range answer.Told() {
			a.Note("%s", tabular.Clean(effect))
		}
	}
	return nil
}
