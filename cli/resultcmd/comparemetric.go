package resultcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"swath/cli/console"
	"swath/cli/home"
	"swath/cli/query"
	"swath/internal/plural"
	"swath/results"
	"swath/results/analysis"
	"swath/results/tabular"
	"swath/sweeps"
)

// compareByMetric prints a metric of the winners: those of one sweep's parts, or that of each of several sweeps.
func (a *commands) compareByMetric(ctx context.Context, names []string, opt methodsOptions) error {
	format, err := a.tableFormat(opt.format)
	if err != nil {
		return err
	}
	cl, err := a.Config.Connect(ctx, home.ToRead, names[0])
	if err != nil {
		return err
	}
	defer cl.Close()

	var summaries []*analysis.Conclusion
	var sweepNames, notes []string
	goal := sweeps.InferGoal(opt.metric)
	for _, name := range names {
		st, file, summary, err := a.summarize(ctx, cl, name, opt)
		if err != nil {
			return err
		}
		prefix := ""
		if len(names) > 1 {
			prefix = st.Name + ": "
		}
		a.printResultWarnings(st, prefix)
		lacksTable := summary.Parts != nil && summary.Table == nil
		switch {
		case st.WithholdsWinner() || len(file.Objectives()) != 1 || lacksTable:
			return checkComparable(st, file, summary)
		case summary.Parts != nil && len(names) > 1:
			return fmt.Errorf("%w: sweep %q has several winners\nhint: name only this sweep, or select one winner with --where", sweeps.ErrInvalid, st.Name)
		case !st.State.Terminal():
			a.Warn("sweep %s has not ended, so the comparison may change", st.Name)
		}
		if summary.Catalog, err = cl.Catalog(ctx, st.ID); err != nil {
			return err
		}
		if err := summary.AddOtherMetrics(query.SelectedStepReader(ctx, cl, st.ID)); err != nil {
			return err
		}
		if !a.JSON && (format == results.Markdown || format == results.LaTeX) {
			summary = summary.WithLabels(file.Labels)
		}
		for _, note := range summary.Notes {
			notes = append(notes, prefix+note)
		}
		summaries = append(summaries, summary)
		sweepNames = append(sweepNames, st.Name)
		goal = cmp.Or(results.GoalsOf(file)[opt.metric], goal)
	}

	table := analysis.WinnersTable(opt.metric, goal, sweepNames, summaries)
	if first := summaries[0]; first.Table != nil && first.Metric == opt.metric { // its intervals allow for the selection
		table = first.Table
	}
	if table == nil {
		return noValueError(opt.metric, summaries[0])
	}
	opt.removeInvalidSelectors(table)
	if a.JSON {
		return a.PrintJSON(methodsJSON{sweepNames[0], opt.metric, table.Caption, append([]string{}, notes...), table})
	}
	width, out := console.SanitizingWriter(a.Stdout)
	if err := table.Write(out, format, opt.long, width); err != nil {
		return err
	}
	for _, text := range notes {
		a.Note("%s", tabular.Clean(text))
	}
	return nil
}

func noValueError(metric string, summary *analysis.Conclusion) error {
	hint := "the script must report it once, or at the same steps as the objective"
	if known := summary.OtherMetricNames(); len(known) > 0 {
		hint = "use one of " + tabular.Clean(plural.List(known)) + "; a curve must have the same steps as the objective"
	}
	return fmt.Errorf("%w: no winner has a value of %q at the selected step\nhint: %s", sweeps.ErrNotFound, metric, hint)
}

const allMetricsUsage = "add the metrics that the script prints and the sweep file does not name, such as test scores"

// checkAllMetricsFlag names the metrics that --all-metrics would add. If the flag is set, it checks that the coordinator supports it.
func (a *commands) checkAllMetricsFlag(ctx context.Context, cl *home.Client, list []*sweeps.SweepStatus, allMetrics bool) error {
	if allMetrics {
		_, err := cl.Catalog(ctx, list[0].ID)
		return err
	}
	if a.JSON { // a program reads the output
		return nil
	}
	for _, st := range slices.Backward(list) {
		catalog, _ := cl.Catalog(ctx, st.ID) // it is only a hint
		if a.reportOmittedMetrics(catalog) {
			break
		}
	}
	return nil
}

// reportOmittedMetrics names the metrics that --all-metrics would add, and reports whether there are any.
func (a *commands) reportOmittedMetrics(catalog sweeps.MetricCatalog) bool {
	names := catalog.UnlistedMetrics()
	a.query.PrintHints([]string{query.OmittedMetricsNote(names)})
	return len(names) > 0
}
