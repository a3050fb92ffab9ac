package analysis

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

// ReportOptions says how much a report shows.
type ReportOptions struct {
	// Limit is the greatest number of trials in the table; 0 for all.
	Limit int
	// MaxWidth limits the width of the tables; 0 for no limit.
	MaxWidth int
	// MayBe are the numbers that may be the objective, if the best trial depends on that: see [sweeps.SweepStatus].
	MayBe []sweeps.Reading
	// Answer is what the trials say. If it is nil, Report computes it.
	Answer *Conclusion
	// Output are lines that say where the best trial's output is. They follow the best trial.
	Output []string
	// Took is the sweep's formatted duration; empty to omit it.
	Took string
}

// Report prints the final summary of a sweep: the leaderboard, the failures, the means over seeds if the sweep has repeats,
// and the parameters of the best trial. The best trial comes last, because users look there first.
//
// For a multi-objective sweep, the leaderboard has the Pareto front, and the report names no best trial.
// rows are the dataset's trials, as [results.Dataset.Rows] returns them.
func Report(w io.Writer, d *results.Dataset, rows []results.Row, opt ReportOptions) error {
	source := d.Source()
	name, goals := source.Name, source.File.Front()
	summary := results.Summarise(rows, d.Objective)
	found := opt.Answer
	if found == nil {
		var err error
		if found, err = ConcludeDataset(d, ""); err != nil {
			return err
		}
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s: %s", tabular.Clean(name), summary.Sentence())
	if opt.Took != "" {
		b.WriteString(" in " + opt.Took)
	}
	b.WriteString("\n\n")
	shown, err := d.WriteLeaderboard(&b, rows, opt.Limit, opt.MaxWidth)
	if err != nil {
		return err
	}
	results.WriteFailures(&b, rows)
	if err := found.reportRepeats(&b, opt.MaxWidth); err != nil {
		return err
	}
	if over := summary.Limited(); over != "" {
		fmt.Fprintf(&b, "\n%s\n", tabular.Clean(over))
	}
	if len(goals) > 0 {
		reportFront(&b, summary, goals, shown)
	} else {
		if len(opt.MayBe) == 0 || summary.Alike {
			reportBest(&b, d.VaryingParams(), d.Objective, summary, found)
		}
		b.WriteString(InDoubt(name, d.Objective.Name, opt.MayBe))
	}
	for _, line := range opt.Output {
		fmt.Fprintln(&b, tabular.Clean(line))
	}
	if len(opt.MayBe) == 0 {
		for _, effect := range found.Told() {
			fmt.Fprintln(&b, tabular.Clean(effect))
		}
	}
	if _, err := w.Write(b.Bytes()); err != nil {
		return fmt.Errorf("writing the report of sweep %s: %w", name, err)
	}
	return nil
}

// reportRepeats prints a table of the means over the seeds, if a setting has several trials.
func (c *Conclusion) reportRepeats(b *bytes.Buffer, maxWidth int) error {
	if c.Goal == "" || len(c.compared) == 0 || !slices.ContainsFunc(c.Settings, func(s *Setting) bool { return len(s.Trials) > 1 }) {
		return nil
	}
	fmt.Fprintf(b, "\nbest %s over seeds (mean ± 95 %% confidence interval):\n", tabular.Clean(c.Metric))
	var headings []results.Heading
	for _, name := range c.Names {
		headings = append(headings, results.Heading{Name: name, Rank: 1})
	}
	headings = append(headings, results.Heading{Name: "seeds", Rank: 2}, results.Heading{Name: "mean ± 95 %", Verbatim: true})
	if c.limits != "" {
		headings = append(headings, results.Heading{Name: "over a limit", Rank: 2})
	}
	list := c.Settings[:min(len(c.Settings), mostListed)]
	means, rows := Means(list), make([][]any, len(list))
	for i, s := range list {
		for _, name := range c.Names {
			v, _ := s.Params.Get(name)
			rows[i] = append(rows[i], v)
		}
		rows[i] = append(rows[i], s.Of(), means[i])
		if c.limits != "" {
			rows[i] = append(rows[i], s.Over)
		}
	}
	err := results.WriteTable(b, results.Table, headings, rows, results.Layout{MaxWidth: maxWidth})
	if c.noise.freedom > 0 && c.noise.deviation == 0 {
		fmt.Fprintf(b, "all seeds of a setting have the same %s to the last digit: the program seems not to use the seed\n", tabular.Clean(c.Metric))
	}
	return err
}

// reportFront explains the table of a sweep with several goals.
func reportFront(b *bytes.Buffer, summary results.Summary, goals []sweeps.Objective, trials int) {
	var names []string
	for _, goal := range goals {
		names = append(names, tabular.Clean(goal.Name))
	}
	all := strings.Join(names, ", ")
	if trials == 0 && summary.Over > 0 {
		fmt.Fprintf(b, "\nno trial reported all of %s and keeps the limits\n", all)
		return
	}
	if trials == 0 {
		fmt.Fprintf(b, "\nno trial reported all of %s\n", all)
		return
	}
	fmt.Fprintf(b, "\nthe Pareto front of %s, %d trials: no other trial is better in one of these metrics without being worse in another\n", all, trials)
}

// reportBest prints the best trial and its parameters. If points ran with several seeds, the best trial may have had the
// luckiest seed, so the setting with the best mean follows. If several metrics have a goal, the best trade-offs take the place of all this.
func reportBest(b *bytes.Buffer, names []string, objective sweeps.Objective, summary results.Summary, found *Conclusion) {
	switch {
	case summary.Total == 0 || objective.Name == "":
		return
	case summary.Best == nil && summary.Over > 0 && summary.Nearest == nil:
		fmt.Fprint(b, "\nno trial is the best: none keeps the limits\n")
		return
	case summary.Best == nil && summary.Nearest == nil && summary.Diverged > 0:
		fmt.Fprintf(b, "\nno trial is the best: all that reported %s have diverged\n", tabular.Clean(objective.Name))
		return
	case summary.Best == nil && summary.Nearest == nil:
		fmt.Fprintf(b, "\nno trial reported %s\n", tabular.Clean(objective.Name))
		return
	}
	r, called := summary.Best, "best trial"
	if r == nil {
		r, called = summary.Nearest, "no trial keeps the limits. The nearest"
	}
	if summary.Alike {
		fmt.Fprintf(b, "\nno trial is the best: all %d have the same %s to the last digit, %s at step %d.\nEither this is the limit of the metric, or the parameters had no effect. Check that the program reads them.\n",
			summary.Counts.Finished, tabular.Clean(objective.Name), results.FormatNumber(r.Best[objective.Name]), r.BestStep[objective.Name])
		return
	}
	if len(found.Tradeoffs) > 0 {
		fmt.Fprintf(b, "\n%s\n", tabular.Clean(strings.Join(append([]string{found.lead}, found.remarks...), " ")))
		return
	}
	if r.State == sweeps.TrialFailed {
		called = "no trial has finished. The best so far"
	}
	fmt.Fprintf(b, "\n%s: %s", called, r.Headline(objective.Name, names))
	switch {
	case r.State != sweeps.TrialFinished:
		fmt.Fprintf(b, ", %s", r.State)
	case r.Stopped():
		b.WriteString(", stopped early")
	}
	if len(r.Breaks) > 0 {
		fmt.Fprintf(b, ", %s", tabular.Clean(r.Broken()))
	}
	if lost := summary.Lost; lost != nil {
		fmt.Fprintf(b, ". Trial %d reached %s, but diverged later", lost.Index, results.FormatNumber(lost.Best[objective.Name]))
	}
	if tied := summary.Tied; tied != nil {
		fmt.Fprintf(b, ". Trial %d has the same best value, and a better last value: %s, not %s",
			tied.Index, results.FormatNumber(tied.Metrics[objective.Name]), results.FormatNumber(r.Metrics[objective.Name]))
	}
	if summary.Best != nil && len(found.compared) > 0 && found.compared[0].Count > 1 {
		best := found.compared[0]
		fmt.Fprintf(b, "\nbest over seeds: %s %s%s, %s", tabular.Clean(objective.Name), best.reached(), results.InlineParams(best.Params, names), best.counted())
	}
	b.WriteString("\n")
	if len(found.remarks) > 0 {
		fmt.Fprintln(b, tabular.Clean(strings.Join(found.remarks, " ")))
	}
	if next := summary.Ahead; next != nil && !summary.Worsened {
		by := tabular.Clean(objective.Name)
		if objective.Goal == sweeps.Maximize {
			by = "-" + by
		}
		fmt.Fprintf(b, "Trial %d ends better: %s, not %s. `--sort %s` orders the trials by their last values. If only these are results,\n"+
			"and the program prints them, add to the sweep file: metrics: [{name: %s, last: true}], and run `swath reread SWEEP --metrics FILE`\n",
			next.Index, results.FormatNumber(next.Metrics[objective.Name]), results.FormatNumber(r.Metrics[objective.Name]), by, sweeps.Quoted(objective.Name))
	}
	if summary.Worsened {
		fmt.Fprintf(b, "All trials had their best %s at step 0. If that was before they began, let only the last value count.\n"+
			"To do so, add to the sweep file: metrics: [{name: %s, last: true}], and run `swath reread SWEEP --metrics FILE`\n", tabular.Clean(objective.Name), sweeps.Quoted(objective.Name))
	}
}
