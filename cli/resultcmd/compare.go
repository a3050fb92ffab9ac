package resultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

func (a *commands) compareCommand() *cobra.Command {
	var opt methodsOptions
	cmd := &cobra.Command{
		Use:   "compare TRIAL... | SWEEP...",
		Short: "Compare trials, sweeps, or the tuned methods of a sweep",
		Long: `Show how trials differ in their parameters, metrics, outcome and provenance (code, commit, command and host). TRIAL is
SWEEP/INDEX, SWEEP/best, a trial ID or a prefix of one.

For several sweeps, show their parameter values, versions of code and data, and objectives, over the trials that
satisfy their constraints. For two sweeps, also compare trials with the same parameters, which isolates the
effect of a code change, and show a diff of the code and the sweep file.

For one sweep, show the best configuration for each value of its parameters with role: compare or separate, and
the differences between the compared values. With both roles, methods are rows and datasets are columns.

With --metric, the objective still selects each winner and its step, and the table shows the named metric. Several sweeps
get a row each, and accept --format and --where.`,
		Example: `  swath compare quickstart/3 quickstart/7
  swath compare vit-before vit-after
  swath compare vit --by patch_size
  swath compare optimizers --metric test_acc --format latex`,
		Args: func(cmd *cobra.Command, args []string) error {
			isSingleTrial := len(args) == 1 && strings.Contains(args[0], "/")
			if len(args) == 0 || isSingleTrial {
				return fmt.Errorf("%s needs a sweep, or at least two trials or two sweeps\nhint: see `%s --help`", cmd.CommandPath(), cmd.CommandPath())
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(opt.by) > 0 && len(args) > 1 {
				return errors.New("--by applies only to the comparison within one sweep\nhint: remove it, or name one sweep")
			}
			if opt.metric != "" {
				if slices.ContainsFunc(args, func(name string) bool { return strings.Contains(name, "/") }) {
					return errors.New("--metric applies only to sweeps\nhint: remove it; a comparison of trials shows all listed metrics")
				}
				return a.compareByMetric(cmd.Context(), args, opt)
			}
			if len(args) == 1 {
				return a.compareMethods(cmd.Context(), args[0], opt)
			}
			if f := cmd.Flags(); f.Changed("format") || f.Changed("long") || f.Changed("where") {
				return errors.New("--format, --long and --where apply only to the comparison within one sweep\nhint: remove them, or name one sweep")
			}
			return a.compare(cmd.Context(), args)
		},
	}
	cmd.Flags().StringVar(&opt.format, "format", string(results.Table), "output `format` for one sweep: table, csv, json, jsonl, markdown or latex")
	cmd.Flags().StringSliceVar(&opt.by, "by", nil, "for one sweep, show the best configuration for each value of these comma-separated `parameters`")
	cmd.Flags().BoolVar(&opt.long, "long", false, "for one sweep, print a row for each method and dataset, with its difference and configuration")
	cmd.Flags().StringVar(&opt.where, "where", "", "for one sweep, use only the trials that match this `filter`")
	cmd.Flags().StringVar(&opt.metric, "metric", "", "show this `metric` of each winner at its selected step, such as a test score")
	a.AddJSONFlag(cmd.Flags(), "print a JSON object")
	return cmd
}

func (a *commands) compare(ctx context.Context, names []string) error {
	cl, err := a.Config.Connect(ctx, home.ToRead)
	if err != nil {
		return err
	}
	defer cl.Close()
	compare := a.compareTrials
	if !strings.Contains(names[0], "/") {
		if _, err := cl.Sweep(ctx, names[0]); err == nil {
			compare = a.compareSweeps
		}
	}
	c, err := compare(ctx, cl, names)
	if err != nil {
		return err
	}
	width, out := console.SanitizingWriter(a.Stdout)
	empty := fmt.Sprintf("no difference: %d properties are the same", c.Same)
	if len(c.Changes) > 0 {
		empty = "only these files differ"
	}
	if err := analysis.WriteComparison(out, c, a.JSON, results.Layout{MaxWidth: width, Empty: empty}); err != nil || a.JSON {
		return err
	}
	if c.Pairs != nil {
		a.Note("%s", c.Pairs.Sentence(c.Names))
	}
	switch {
	case len(c.Differences) == 0: // the text for an empty table has said it all
	case c.Same == 1:
		a.Note("one other property is the same")
	case c.Same > 1:
		a.Note("%d other properties are the same", c.Same)
	}
	return nil
}

func (a *commands) compareTrials(ctx context.Context, cl *home.Client, names []string) (c analysis.Comparison, err error) {
	trials, err := cl.FindTrials(ctx, names...)
	if err != nil {
		return c, err
	}
	if len(trials) < len(names) {
		return c, fmt.Errorf("%w: one of the trials has been removed", sweeps.ErrNotFound)
	}
	var files []*spec.Spec
	var labels []string // SWEEP/INDEX of each
	statuses := map[sweeps.SweepID]*sweeps.SweepStatus{}
	for _, t := range trials {
		if statuses[t.Sweep] == nil {
			st, err := cl.Sweep(ctx, string(t.Sweep))
			if err != nil {
				return c, err
			}
			file, err := spec.ParseSweep(st.Sweep)
			if err != nil {
				return c, err
			}
			statuses[t.Sweep] = st
			files = append(files, file)
		}
		labels = append(labels, fmt.Sprintf("%s/%d", statuses[t.Sweep].Name, t.Index))
	}
	goals := results.GoalsOf(files...)
	if !a.JSON { // a row of best values would repeat the last values or means under another name
		maps.DeleteFunc(goals, func(metric string, goal sweeps.Goal) bool {
			return !slices.ContainsFunc(trials, func(t *sweeps.Trial) bool {
				best, _ := t.Metrics[metric].Best(goal)
				return t.State.Terminal() && cmp.Compare(best, t.Metrics[metric].Last) != 0
			})
		})
	}
	return analysis.CompareTrials(labels, trials, goals), nil
}

func (a *commands) compareSweeps(ctx context.Context, cl *home.Client, names []string) (c analysis.Comparison, err error) {
	set, err := a.query.FindSweeps(ctx, cl, names)
	if err != nil {
		return c, err
	}
	if len(set.Sweeps) < 2 {
		return c, fmt.Errorf("cannot compare %s with itself\nhint: specify two different sweeps", set)
	}

	for _, st := range set.Sweeps {
		a.printResultWarnings(st, st.Name+": ")
		c.Names = append(c.Names, st.Name)
	}
	compared, pairs, err := pairTrials(ctx, cl, set)
	if err != nil {
		return c, err
	}
	c.Pairs = pairs

	addRow := func(kind, name string, value func(i int) any) {
		values := make([]any, len(set.Sweeps))
		for i := range values {
			values[i] = value(i)
		}
		c.Add(kind, name, values...)
	}
	for _, name := range analysis.ParamsOf(compared) {
		addRow("parameter", name, func(i int) any { return compared[i].Values[name].Summary() })
	}
	addRow("run", "method", func(i int) any { return string(set.Files[i].Method) })
	addRow("run", "code", func(i int) any {
		if codes := set.Sweeps[i].CodeVersions; len(codes) > 0 {
			return strings.Join(codes, ", ")
		}
		return nil
	})
	addDataVersions(set.Sweeps, &c)
	addRow("outcome", "finished", func(i int) any { return set.Sweeps[i].Counts.Finished })
	addRow("outcome", "failed", func(i int) any { return set.Sweeps[i].Counts.Failed })
	if c.Changes, err = a.changedFiles(ctx, cl, set); err != nil {
		return c, err
	}
	err = a.addMetricComparison(ctx, cl, set, &c)
	return c, err
}

// addDataVersions adds the version of each path that a sweep lists under data. Data that was never copied has no digest of its content, so
// the names, sizes and times of its files stand in for it.
func addDataVersions(list []*sweeps.SweepStatus, c *analysis.Comparison) {
	byPath := map[string][]sweeps.Data{}
	for i, st := range list {
		for _, d := range st.Data {
			if byPath[d.Path] == nil {
				byPath[d.Path] = make([]sweeps.Data, len(list))
			}
			byPath[d.Path][i] = d
		}
	}
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		byStamp := slices.ContainsFunc(byPath[path], func(d sweeps.Data) bool { return d.Path != "" && d.Digest == "" })
		name := "data " + path
		values := make([]any, len(list))
		if byStamp {
			name += " (sizes and times)"
		}
		for i, d := range byPath[path] {
			version := d.Digest
			if byStamp {
				version = d.Stamp
			}
			if version != "" {
				values[i] = fmt.Sprintf("%.8s", version)
			}
		}
		c.Add("run", name, values...)
	}
}

// addMetricComparison adds the metrics with a goal.
func (a *commands) addMetricComparison(ctx context.Context, cl *home.Client, set *query.SweepSet, c *analysis.Comparison) error {
	a.query.PrintHints(analysis.WhyNotComparable(c.Names, set.Files))
	goals := results.GoalsOf(set.Files...)
	var agg []string
	for _, name := range slices.Sorted(maps.Keys(goals)) {
		best := "best[" + strconv.Quote(name) + "]"
		agg = append(agg, map[sweeps.Goal]string{sweeps.Maximize: "max", sweeps.Minimize: "min"}[goals[name]]+"("+best+")", "mean("+best+")", "ci("+best+")")
	}
	if len(agg) == 0 {
		return nil
	}
	var headings sweeps.TrialGroups
	aggregates := make([][]float64, len(c.Names))
	for i, name := range c.Names {
		groups, err := a.aggregateLatestTrials(ctx, cl, set, i, strings.Join(agg, ","))
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		if len(groups.Groups) > 0 {
			aggregates[i] = groups.Groups[0].Aggregates
		}
		headings.Aggregates, headings.PeakedMetrics = groups.Aggregates, append(headings.PeakedMetrics, groups.PeakedMetrics...)
	}
	if !a.JSON {
		headings.Aggregates = results.AggregateHeadings(headings.Aggregates, headings.PeakedMetrics, set.Files...)
	}
	for row, name := range headings.Aggregates {
		values := make([]any, len(c.Names))
		for i, own := range aggregates {
			if own != nil && !math.IsNaN(own[row]) {
				values[i] = own[row]
			}
		}
		c.Add("metric", name, values...)
	}
	return nil
}

// aggregateLatestTrials aggregates the trials of one of the sweeps that keep its constraints, and have the latest value of each edited constant.
func (a *commands) aggregateLatestTrials(ctx context.Context, cl *home.Client, set *query.SweepSet, i int, agg string) (sweeps.TrialGroups, error) {
	name, constants := set.Sweeps[i].Name, set.Files[i].ChangedConstants
	q := results.Question{GroupBy: "sweep", Agg: agg, Where: "sweep == " + strconv.Quote(name)}
	if len(set.Files[i].MetricConstraints) > 0 {
		q.Where += " && " + results.FeasibleFilter(set.Files...)
	}
	for _, constant := range constants.Names {
		q.GroupBy += ",params[" + strconv.Quote(constant) + "]"
	}
	groups, _, err := cl.QueryGroups(ctx, set.Question(q, ""))
	paramsOf := func(g sweeps.TrialGroup) sweeps.Params {
		params := sweeps.Params{}
		for k, constant := range constants.Names {
			params[constant] = g.By[groups.By[1+k]]
		}
		return params
	}
	var values string
	groups.Groups, values = spec.SelectLatest(constants, groups.Groups, paramsOf)
	if values != "" {
		a.Note("note: of %s, only the trials with %s count, because its sweep file was edited", name, values)
	}
	return groups, err
}

// pairTrials reads the parameters of several sweeps, and compares the trials that share them; see [analysis.PairTrials].
func pairTrials(ctx context.Context, cl *home.Client, set *query.SweepSet) ([]analysis.ComparedSweep, *analysis.Pairs, error) {
	compared := make([]analysis.ComparedSweep, len(set.Sweeps))
	for i, st := range set.Sweeps {
		compared[i] = analysis.ComparedSweep{Name: st.Name, File: set.Files[i]}
		one := &query.SweepSet{Sweeps: set.Sweeps[i : i+1], Files: set.Files[i : i+1]}
		addTrials := func(_ sweeps.TrialNames, b *columns.Batch) error { return compared[i].AddTrials(b) }
		if _, _, err := cl.QueryColumns(ctx, one.Question(results.Question{Sort: "index"}, "*"), addTrials); err != nil {
			return nil, nil, err
		}
	}
	pairs, err := analysis.PairTrials(compared, set.Objective(), func(q results.Question) (sweeps.TrialGroups, error) {
		groups, _, err := cl.QueryGroups(ctx, set.Question(q, ""))
		return groups, err
	})
	return compared, pairs, err
}
