package resultcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/internal/suggest"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// importanceOptions are the flags of `swath importance`.
type importanceOptions struct {
	metric string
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

An interaction counts half for each of its two hyperparameters.

--metric selects an objective other than the first, or the last value of any other metric.`,
		Example: `  swath importance vit-patch-size
  swath importance vit-patch-size --where 'learning_rate < 0.01'`,
		Args: app.ExactSweepArgs(1, "one sweep, by name or id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.attachMessagesToJSONRows(opt.format, func() error { return a.printImportance(cmd.Context(), args[0], opt) })
		},
	}
	cmd.Flags().StringVar(&opt.metric, "metric", "", "`metric` whose variance is divided (default the objective)")
	cmd.Flags().StringVar(&opt.where, "where", "", "compare only the trials that match this `filter`")
	cmd.Flags().BoolVar(&opt.pairs, "pairs", false, "list the interactions of pairs of parameters separately")
	a.addFormatFlags(cmd.Flags(), &opt.format)
	return cmd
}

func (a *commands) printImportance(ctx context.Context, sweep string, opt importanceOptions) error {
	format, err := a.parseFormat(opt.format)
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	st, found, err := a.query.QueryMetric(ctx, cl, sweep, results.Question{Where: opt.where, Sort: "index"}, "", opt.metric)
	if err != nil {
		return err
	}
	file, err := spec.ParseSweep(st.Sweep)
	if err != nil {
		return err
	}

	var objectives []string
	for _, o := range file.Objectives() {
		objectives = append(objectives, o.Name)
	}
	metric := opt.metric
	switch known := slices.Concat(objectives, found.Fields.Metrics()); {
	case metric == "" && objectives == nil:
		return fmt.Errorf("sweep %s has no objective to rank its trials by\nhint: pass --metric, or set `metric` in the sweep file", st.Name)
	case metric == "":
		metric = objectives[0]
	case !slices.Contains(known, metric):
		return fmt.Errorf("%w: sweep %s has no metric %q%s", sweeps.ErrInvalid, st.Name, metric, suggest.DidYouMean(metric, known))
	}
	a.printQueryWarnings(ctx, cl, &query.SweepSet{Sweeps: []*sweeps.SweepStatus{st}, Files: []*spec.Spec{file}})
	a.query.PrintHints(found.Hints)

	var summary *analysis.Conclusion
	if slices.Index(objectives, metric) == 0 {
		summary = a.query.Summarize(ctx, cl, st, opt.where)
	} else {
		summary = analysis.ConcludeFor(metric, file, found.Rows)
	}
	var list analysis.Importances
	if summary != nil && summary.Metric == metric && summary.Trials > 0 {
		list = summary.Importances()
	} else {
		list = analysis.ImportancesFor(metric, file, found.Rows)
	}

	width, out := console.SanitizingWriter(a.Stdout)
	unit := analysis.UnitNoun(list.Unit)
	shares := list.Parameters
	empty := fmt.Sprintf("no parameter varies in the %d %ss of %s that have a value of %s", list.Trials, unit, st.Name, metric)
	switch {
	case list.Trials < analysis.MinImportanceTrials:
		empty = fmt.Sprintf("too few %ss of %s have a value of %s yet to be compared: %d", unit, st.Name, metric, list.Trials)
	case opt.pairs && len(shares) > 0:
		shares = list.Parts
		empty = fmt.Sprintf("the parameters have no measurable effect on %s in %d %ss", metric, list.Trials, unit)
	}
	if err := analysis.WriteImportances(out, format, shares, results.Layout{MaxWidth: width, Empty: empty}); err != nil {
		return err
	}
	if len(shares) > 0 {
		a.Note("importance: %s", list.Describe(metric))
	}
	if opt.metric == "" && len(objectives) > 1 {
		a.Note("note: this is for %s, the first of %d objectives; for another, pass --metric %s", metric, len(objectives), strings.Join(objectives[1:], " or --metric "))
	}
	if summary != nil && !opt.pairs {
		for _, effect := range summary.EffectSentences() {
			a.Note("%s", tabular.Clean(effect))
		}
	}
	return nil
}
