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

// resultsFlags are the flags of results.
type resultsFlags struct {
	where, sort, columns, format string
	groupBy, agg, pivot          string
	sweeps, pareto               string
	limit                        int
}

func (a *commands) resultsCommand() *cobra.Command {
	var fl resultsFlags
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
			case fl.pareto == results.Goals && len(args) == 2:
				return fmt.Errorf("write names for --pareto after an equals sign, as in --pareto=%s", args[1])
			case fl.sweeps != "" && len(args) == 0:
				return nil
			}
			return app.ExactArgs(1, "one sweep, by name or id")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.results(cmd.Context(), append(args, app.SplitList(fl.sweeps)...), fl)
		},
	}
	f := cmd.Flags()
	f.StringVar(&fl.where, "where", "", "expression that a trial must satisfy")
	f.StringVar(&fl.sort, "sort", "", "columns to sort by, separated by commas, with - in front for the largest first (default by the objective, best first)")
	f.IntVar(&fl.limit, "limit", 0, "maximum number of rows (default all)")
	f.StringVar(&fl.columns, "columns", "", "columns to show, separated by commas")
	f.StringVar(&fl.groupBy, "group-by", "", "a row for each group of trials that share these values, separated by commas")
	f.StringVar(&fl.agg, "agg", "", "what to compute for each group, as in 'mean(loss), count()' (default the mean of the objective with its interval)")
	f.StringVar(&fl.pivot, "pivot", "", "with groups: a column for each value of this parameter (--agg is the mean of the objective by default)")
	f.StringVar(&fl.pareto, "pareto", "", "show only trials that no other trial dominates in these numbers, separated by commas")
	f.Lookup("pareto").NoOptDefVal = results.Goals
	f.StringVar(&fl.sweeps, "sweeps", "", "ask about several sweeps: names separated by commas, or patterns such as 'vit-*'")
	addFormat(f, &fl.format)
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
func (fl *resultsFlags) question() (q results.Question, err error) {
	if fl.limit < 0 {
		return q, fmt.Errorf("--limit %d: want 0 or more", fl.limit)
	}
	q = results.Question{Where: fl.where, Sort: fl.sort, Limit: fl.limit, GroupBy: fl.groupBy, Agg: fl.agg, Pareto: fl.pareto}
	if fl.pivot != "" {
		q.GroupBy, q.Limit = results.PivotBy(fl.groupBy, strings.TrimSpace(fl.pivot)), 0
		if q.Sort == "" {
			q.Sort = fl.groupBy
		}
	}
	switch {
	case q.Grouped() && fl.columns != "":
		return q, fmt.Errorf("--columns chooses the columns of trials: for groups, use --group-by and --agg")
	case q.Grouped() && fl.pareto != "":
		return q, fmt.Errorf("--pareto chooses trials, not groups of them: leave out --group-by, --agg and --pivot")
	}
	return q, nil
}

func (a *commands) results(ctx context.Context, names []string, fl resultsFlags) error {
	format, err := results.ParseFormat(fl.format)
	if err != nil {
		return err
	}
	q, err := fl.question()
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
	case fl.where != "":
		layout.Empty = fmt.Sprintf("no trial of %s matches --where '%s'", of, fl.where)
	case fl.pareto != "":
		layout.Empty = fmt.Sprintf("no trial of %s has all the numbers that --pareto compares", of)
	}
	if q.Grouped() {
		if q.Agg == "" && fl.pivot != "" {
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
		if fl.pivot != "" && len(groups.Aggregates) == 1 && len(groups.Groups) > 0 {
			cells = "the cells are " + groups.Aggregates[0]
		}
		chosen := fl.agg != ""
		complete := !format.Exact() && !(chosen && format == results.Table)
		if len(of.Sweeps) == 1 && (complete || strings.Contains(strings.Join(groups.Aggregates, " "), "ci(")) {
			if answer := a.query.Conclude(ctx, cl, of.Sweeps[0], fl.where); answer != nil {
				if groups = answer.Intervals(groups); complete {
					groups = answer.Complete(groups, chosen)
				}
			}
		}
		if fl.pivot != "" {
			if cells != "" && len(groups.Aggregates) > 1 {
				cells += " with its 95 % confidence interval"
			}
			if cells != "" {
				a.Note("%s", cells)
			}
			if groups, err = results.Pivot(groups, groups.By[len(groups.By)-1]); err != nil {
				return err
			}
			if fl.limit > 0 && fl.limit < len(groups.Groups) {
				groups.Groups = groups.Groups[:fl.limit]
			}
		}
		a.query.PrintHints(hints)
		return results.WriteGroups(out, format, groups, layout)
	}
	w := query.RowWriter{Runner: a.query, Out: out, Format: format, Columns: fl.columns, Of: of, Layout: layout}
	if width > 0 && format == results.Table && fl.columns == "" && of.HasAtMost(fl.limit, query.MaxSparks) {
		w.Curve = of.Objective()
	}
	if width > 0 && format == results.Table && len(of.Sweeps) == 1 && fl.columns == "" { // a person reads
		w.Answer = a.query.Conclude(ctx, cl, of.Sweeps[0], "")
	}
	if err := a.query.PrintRows(ctx, cl, q, &w); err != nil || w.Curve == "" || fl.where != "" || fl.pareto != "" {
		return err
	}
	if w.Answer != nil && w.Answer.Answer != "" {
		a.Note("%s", tabular.Clean(w.Answer.Answer))
	}
	return nil
}
