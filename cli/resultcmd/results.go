package resultcmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/app"
	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/proto/wire"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
)

// resultsOptions are the flags of results.
type resultsOptions struct {
	where, sort, columns, format string
	groupBy, agg, pivot          string
	sweeps, pareto               string
	limit                        int
	allMetrics                   bool
}

func (a *commands) resultsCommand() *cobra.Command {
	var opt resultsOptions
	cmd := &cobra.Command{
		Use:   "results SWEEP",
		Short: "List, filter and group trials",
		Long: `List the trials of a sweep that have started, with their parameters, state, and last and best metric values.

--where takes an expression over parameters, metrics and columns such as state, index, worker and duration_s.
config.KEY is a value of the script's config file. --columns, --sort and --agg accept the same names, which
swath help filters lists.

--group-by prints one row per group, with the mean of the objective, its 95% confidence interval and the number
of trials. --agg accepts count, sum, mean, sd, ci, min, max and median.

--pareto lists the Pareto front of the metrics that have a goal, or of the columns that you specify. These are
minimized, unless their goal or name, such as accuracy, says otherwise, or you write -NAME.`,
		Example: `  swath results vit-patch-size --where 'patch_size <= 8' --sort -val_accuracy
  swath results quickstart --format csv
  swath results quickstart --where 'state == "failed"' --columns index,error
  swath results quickstart --group-by embed_dim --agg 'mean(val_accuracy), sd(val_accuracy), count()'
  swath results quickstart --group-by learning_rate --pivot embed_dim
  swath results quickstart --pareto=val_accuracy,duration_s
  swath results --sweeps 'vit-*' --group-by sweep`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case opt.pareto == results.Goals && len(args) == 2:
				return fmt.Errorf("--pareto takes its columns after an equals sign\nhint: write --pareto=%s", args[1])
			case opt.sweeps != "" && len(args) == 0:
				return nil
			}
			return app.ExactSweepArgs(1, "one sweep, by name or id")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.attachMessagesToJSONRows(opt.format, func() error { return a.printResults(cmd.Context(), append(args, app.SplitList(opt.sweeps)...), opt) })
		},
	}
	f := cmd.Flags()
	f.StringVar(&opt.where, "where", "", "list only the trials that match this `filter`")
	f.StringVar(&opt.sort, "sort", "", "comma-separated `columns` to sort by; -NAME sorts in descending order (default the objective, best first)")
	f.IntVar(&opt.limit, "limit", 0, "maximum number of rows (default all)")
	f.StringVar(&opt.columns, "columns", "", "comma-separated `columns` to show")
	f.BoolVar(&opt.allMetrics, "all-metrics", false, allMetricsUsage)
	f.StringVar(&opt.groupBy, "group-by", "", "comma-separated `columns` to group the trials by")
	f.StringVar(&opt.agg, "agg", "", "`aggregates` to compute for each group, such as 'mean(loss), count()' (default the mean of the objective with its interval)")
	f.StringVar(&opt.pivot, "pivot", "", "make one column per value of this `parameter`")
	f.StringVar(&opt.pareto, "pareto", "", "list only the Pareto front of these comma-separated `columns`")
	f.Lookup("pareto").NoOptDefVal = results.Goals
	f.StringVar(&opt.sweeps, "sweeps", "", "query several `sweeps`: comma-separated names, or patterns such as 'vit-*'")
	a.addFormatFlags(f, &opt.format)
	return cmd
}

// question converts the flags into a question.
func (opt *resultsOptions) question() (q results.Question, err error) {
	if opt.limit < 0 {
		return q, fmt.Errorf("--limit must be 0 or more, not %d", opt.limit)
	}
	q = results.Question{Where: opt.where, Sort: opt.sort, Limit: opt.limit, GroupBy: opt.groupBy, Agg: opt.agg, Pareto: opt.pareto}
	if opt.pivot != "" {
		q.GroupBy = results.GroupByWithPivot(opt.groupBy, strings.TrimSpace(opt.pivot))
		q.Limit = 0
		if q.Sort == "" {
			q.Sort = opt.groupBy
		}
	}
	switch {
	case q.IsGrouped() && opt.columns != "":
		return q, fmt.Errorf("--columns does not apply to groups\nhint: select their columns with --group-by and --agg")
	case q.IsGrouped() && opt.allMetrics:
		return q, fmt.Errorf("--all-metrics does not apply to groups\nhint: name the metrics in --agg")
	case q.IsGrouped() && opt.pareto != "":
		return q, fmt.Errorf("--pareto selects trials, not groups\nhint: remove --group-by, --agg and --pivot")
	}
	return q, nil
}

func (a *commands) printResults(ctx context.Context, names []string, opt resultsOptions) error {
	format, err := a.parseFormat(opt.format)
	if err != nil {
		return err
	}
	q, err := opt.question()
	if err != nil {
		return err
	}
	if isForSharing := format == results.CSV || format == results.Markdown || format == results.LaTeX; isForSharing {
		ctx = wire.WithoutSecrets(ctx)
	}
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	if opt.sweeps != "" {
		a.query.NoteOmittedLocalSweeps(ctx, cl, func(st *sweeps.SweepStatus) bool { return query.MatchesName(names, st) })
	}
	set, err := a.query.FindSweeps(ctx, cl, names)
	if err != nil {
		return err
	}

	width, out := console.SanitizingWriter(a.Stdout)
	a.printQueryWarnings(ctx, cl, set)
	layout := results.Layout{MaxWidth: width, Empty: fmt.Sprintf("no trial of %s has started yet", set)}
	if len(set.Files) == 1 {
		layout.Labels = set.Files[0].Labels
	}
	switch {
	case opt.where != "":
		layout.Empty = fmt.Sprintf("no trial of %s matches --where '%s'", set, opt.where)
	case opt.pareto != "":
		layout.Empty = fmt.Sprintf("no trial of %s has all the numbers that --pareto compares", set)
	}
	if q.IsGrouped() {
		groups, err := a.queryGroups(ctx, cl, set, q, format, opt)
		if err != nil {
			return err
		}
		return results.WriteGroups(out, format, groups, layout)
	}

	w := a.query.NewRowWriter(out, set, format, opt.columns, layout)
	w.AllMetrics = opt.allMetrics
	isDefaultTable := format == results.Table && opt.columns == ""
	onTerminal := width > 0
	if isDefaultTable && opt.sweeps != "" {
		w.RequiredColumns = results.ColumnsOfSortKeys(opt.sort)
		w.DifferentConfig = true
	}
	if onTerminal && isDefaultTable && set.ReturnsAtMost(opt.limit, query.MaxSparklines) {
		w.Curve = set.Objective()
	}
	if onTerminal && isDefaultTable && len(set.Sweeps) == 1 {
		w.Summary = a.query.Summarize(ctx, cl, set.Sweeps[0], "")
	}
	switch {
	case w.Summary != nil && w.Summary.Catalog != nil: // the summary has fetched it, so the coordinator supports --all-metrics
		if !opt.allMetrics {
			a.reportOmittedMetrics(w.Summary.Catalog)
		}
	case opt.columns == "" || opt.allMetrics:
		if err := a.checkAllMetricsFlag(ctx, cl, set.Sweeps, opt.allMetrics); err != nil {
			return err
		}
	}
	if err := a.query.PrintRows(ctx, cl, q, w); err != nil || w.Curve == "" || opt.where != "" || opt.pareto != "" {
		return err
	}
	if w.Summary != nil && w.Summary.Answer != "" {
		for _, note := range w.Summary.MainNotes() {
			a.Note("note: %s", tabular.Clean(note))
		}
	}
	return nil
}

// queryGroups returns the groups of --group-by, --agg and --pivot, and prints the notes about them.
func (a *commands) queryGroups(ctx context.Context, cl *home.Client, set *query.SweepSet, q results.Question, format results.Format, opt resultsOptions) (sweeps.TrialGroups, error) {
	if q.Agg == "" && opt.pivot != "" {
		q.Agg = "count()"
		if o := set.Objective(); o != "" {
			q.Agg = "mean(best[" + strconv.Quote(o) + "])"
		}
	}
	constants := q.ConstantsToGroupBy(set.Files...)
	if constants != nil {
		q.GroupBy += "," + strings.Join(constants, ",")
		q.GroupBy = results.GroupByWithPivot(q.GroupBy, strings.TrimSpace(opt.pivot))
		q.Limit = 0 // the first groups may not differ in them
	}
	if opt.agg == "" && len(set.Sweeps) == 1 {
		q.Limit = 0 // the summary may change the order
	}
	q.ErrorsByKind = !format.IsMachineReadable()
	groups, hints, err := cl.QueryGroups(ctx, set.Question(q, ""))
	if err != nil {
		return groups, err
	}
	if differing := results.DropUniformKeys(&groups, constants); differing != nil {
		hints = append(hints, "the groups are also split by "+strings.Join(differing, ", ")+", which an edit has changed")
	}

	hasUserAggregates := opt.agg != ""
	peaked := groups.PeakedMetrics
	headingsOf := func(aggregates []string) []string {
		if hasUserAggregates || format.IsMachineReadable() {
			return aggregates
		}
		return results.AggregateHeadings(aggregates, peaked, set.Files...)
	}
	cellsNote := ""
	if opt.pivot != "" && len(groups.Aggregates) == 1 && len(groups.Groups) > 0 {
		cellsNote = "the cells are " + headingsOf(groups.Aggregates)[0]
	}
	forDisplay := !format.IsMachineReadable() && !(hasUserAggregates && format == results.Table)
	hasIntervals := strings.Contains(strings.Join(groups.Aggregates, " "), "ci(")
	if len(set.Sweeps) == 1 && (forDisplay || hasIntervals) {
		if summary := a.query.Summarize(ctx, cl, set.Sweeps[0], opt.where); summary != nil {
			var note string
			groups, note = summary.ApplyMeansToGroups(groups, analysis.GroupOptions{HasUserAggregates: hasUserAggregates, HasUserOrder: q.Sort != "", Display: forDisplay})
			hints = append(hints, note)
		}
	}
	groups.Aggregates = headingsOf(groups.Aggregates)
	if opt.pivot != "" {
		if cellsNote != "" && len(groups.Aggregates) > 1 {
			cellsNote += " with its 95% confidence interval"
		}
		if cellsNote != "" {
			a.Note("%s", cellsNote)
		}
		if groups, err = results.Pivot(groups, groups.By[len(groups.By)-1], format); err != nil {
			return groups, err
		}
	}
	if opt.limit > 0 && opt.limit < len(groups.Groups) {
		groups.Groups = groups.Groups[:opt.limit]
	}
	a.query.PrintHints(hints)
	return groups, nil
}
