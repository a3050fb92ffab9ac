package resultcmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
)

// resultsOptions are the flags of results.
type resultsOptions struct {
	where, sort, columns, format string
	groupBy, agg, pivot          string
	sweeps, pareto               string
	limit                        int
}

func (a *commands) resultsCommand() *cobra.Command {
	var opt resultsOptions
	cmd := &cobra.Command{
		Use:   "results SWEEP",
		Short: "Show the trials of a sweep: filter, sort and group them",
		Long: `Results shows the started trials of a sweep: parameters, last and best values of the metrics, state.

--where takes an expression over parameters and metrics by name, and over state, index, attempts,
worker, trial, duration_s and error. If a name is ambiguous, write params.x, metrics.x or best.x. A
trial without a value does not match a comparison with it. A metric x also has x.min, x.max, x.mean,
and x.at(5), its value at step 5. --columns, --sort and --agg take these names, too.

--group-by prints a row for each group of trials that share the named values: the mean of the objective
with its 95 % confidence interval, and how many trials have one. --agg chooses other columns: count,
mean, sd, ci, min, max, median of a metric's last value, of best.x, or of any other number. Trials that
did not finish only count in count(). --pivot makes a column for each value of a parameter.

--pareto shows the trials that no other trial dominates, in the metrics with a goal or in the numbers
that you name. Less is better, unless the metric has another goal or a - stands before the name.`,
		Example: `  swath results vit-patch-size --where 'patch_size <= 8' --sort -test_accuracy
  swath results quickstart --format csv --columns index,heads,test_accuracy
  swath results quickstart --where 'state == "failed"' --columns trial,error
  swath results quickstart --group-by heads --agg 'mean(test_accuracy), sd(test_accuracy), count()'
  swath results quickstart --group-by patch_size --pivot heads
  swath results quickstart --pareto=test_accuracy,duration_s
  swath results --sweeps 'vit-*' --group-by sweep`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case opt.pareto == results.Goals && len(args) == 2:
				return fmt.Errorf("write names for --pareto after an equals sign, as in --pareto=%s", args[1])
			case opt.sweeps != "" && len(args) == 0:
				return nil
			}
			return app.ExactArgs(1, "one sweep, by name or id")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.results(cmd.Context(), append(args, app.SplitList(opt.sweeps)...), opt)
		},
	}
	f := cmd.Flags()
	f.StringVar(&opt.where, "where", "", "expression that a trial must satisfy")
	f.StringVar(&opt.sort, "sort", "", "columns to sort by, separated by commas, with - in front for the largest first (default by the objective, best first)")
	f.IntVar(&opt.limit, "limit", 0, "maximum number of rows (default all)")
	f.StringVar(&opt.columns, "columns", "", "columns to show, separated by commas")
	f.StringVar(&opt.groupBy, "group-by", "", "a row for each group of trials that share these values, separated by commas")
	f.StringVar(&opt.agg, "agg", "", "what to compute for each group, as in 'mean(loss), count()' (default the mean of the objective with its interval)")
	f.StringVar(&opt.pivot, "pivot", "", "with groups: a column for each value of this parameter (--agg is the mean of the objective by default)")
	f.StringVar(&opt.pareto, "pareto", "", "show only trials that no other trial dominates in these numbers, separated by commas")
	f.Lookup("pareto").NoOptDefVal = results.Goals
	f.StringVar(&opt.sweeps, "sweeps", "", "ask about several sweeps: names separated by commas, or patterns such as 'vit-*'")
	addFormat(f, &opt.format)
	return cmd
}

// addFormat adds the flag that chooses how rows are printed.
func addFormat(f *pflag.FlagSet, to *string) {
	var names []string
	for _, format := range results.Formats() {
		names = append(names, string(format))
	}
	last := len(names) - 1
	f.StringVar(to, "format", "table", strings.Join(names[:last], ", ")+" or "+names[last])
}

// question converts the flags into a question.
func (opt *resultsOptions) question() (q results.Question, err error) {
	if opt.limit < 0 {
		return q, fmt.Errorf("--limit %d: want 0 or more", opt.limit)
	}
	q = results.Question{Where: opt.where, Sort: opt.sort, Limit: opt.limit, GroupBy: opt.groupBy, Agg: opt.agg, Pareto: opt.pareto}
	if opt.pivot != "" {
		q.GroupBy, q.Limit = results.PivotBy(opt.groupBy, strings.TrimSpace(opt.pivot)), 0
		if q.Sort == "" {
			q.Sort = opt.groupBy
		}
	}
	switch {
	case q.Grouped() && opt.columns != "":
		return q, fmt.Errorf("--columns chooses the columns of trials: for groups, use --group-by and --agg")
	case q.Grouped() && opt.pareto != "":
		return q, fmt.Errorf("--pareto chooses trials, not groups of them: leave out --group-by, --agg and --pivot")
	}
	return q, nil
}

func (a *commands) results(ctx context.Context, names []string, opt resultsOptions) error {
	format, err := results.ParseFormat(opt.format)
	if err != nil {
		return err
	}
	q, err := opt.question()
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	of, err := a.query.FindSweeps(ctx, cl, names)
	if err != nil {
		return err
	}
	if len(of.Sweeps) == 1 {
		a.query.NoteOtherDirectory(ctx, cl, of.Sweeps[0])
	}
	width, out := console.SanitizingWriter(a.Stdout)
	if st := of.Sweeps[0]; len(of.Sweeps) == 1 && len(st.MayBe) > 0 {
		a.Note("%s", analysis.InDoubt(st.Name, of.Objective(), st.MayBe))
	}
	layout := results.Layout{MaxWidth: width, Empty: fmt.Sprintf("no trial of %s was started yet", of)}
	if len(of.Files) == 1 {
		layout.Labels = of.Files[0].Labels
	}
	switch {
	case opt.where != "":
		layout.Empty = fmt.Sprintf("no trial of %s matches --where '%s'", of, opt.where)
	case opt.pareto != "":
		layout.Empty = fmt.Sprintf("no trial of %s has all the numbers that --pareto compares", of)
	}
	if q.Grouped() {
		if q.Agg == "" && opt.pivot != "" {
			q.Agg = "count()"
			if o := of.Objective(); o != "" {
				q.Agg = "mean(best[" + strconv.Quote(o) + "])"
			}
		}
		groups, hints, err := cl.QueryGroups(ctx, of.Question(q, ""))
		if err != nil {
			return err
		}
		cells := ""
		if opt.pivot != "" && len(groups.Aggregates) == 1 && len(groups.Groups) > 0 {
			cells = "the cells are " + groups.Aggregates[0]
		}
		chosen := opt.agg != ""
		complete := !format.Exact() && !(chosen && format == results.Table)
		if len(of.Sweeps) == 1 && (complete || strings.Contains(strings.Join(groups.Aggregates, " "), "ci(")) {
			if answer := a.query.Conclude(ctx, cl, of.Sweeps[0], opt.where); answer != nil {
				if groups = answer.Intervals(groups); complete {
					groups = answer.Complete(groups, chosen)
				}
			}
		}
		if opt.pivot != "" {
			if cells != "" && len(groups.Aggregates) > 1 {
				cells += " with its 95 % confidence interval"
			}
			if cells != "" {
				a.Note("%s", cells)
			}
			if groups, err = results.Pivot(groups, groups.By[len(groups.By)-1]); err != nil {
				return err
			}
			if opt.limit > 0 && opt.limit < len(groups.Groups) {
				groups.Groups = groups.Groups[:opt.limit]
			}
		}
		a.query.PrintHints(hints)
		return results.WriteGroups(out, format, groups, layout)
	}
	w := a.query.NewRowWriter(out, of, format, opt.columns, layout)
	if width > 0 && format == results.Table && opt.columns == "" && of.HasAtMost(opt.limit, query.MaxSparklines) {
		w.Curve = of.Objective()
	}
	if width > 0 && format == results.Table && len(of.Sweeps) == 1 && opt.columns == "" { // a person reads
		w.Answer = a.query.Conclude(ctx, cl, of.Sweeps[0], "")
	}
	if err := a.query.PrintRows(ctx, cl, q, w); err != nil || w.Curve == "" || opt.where != "" || opt.pareto != "" {
		return err
	}
	if w.Answer != nil && w.Answer.Answer != "" {
		a.Note("%s", tabular.Clean(w.Answer.Answer))
	}
	return nil
}
