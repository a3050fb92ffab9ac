package analysis

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

// ReportOptions controls how much a report shows.
type ReportOptions struct {
	// Limit is the maximum number of trials in the table; 0 for all.
	Limit int
	// MaxWidth limits the width of the tables; 0 for no limit.
	MaxWidth int
	// MayBe are the numbers that may be the objective, if the best trial depends on that: see [sweeps.SweepStatus].
	MayBe []sweeps.Reading
	// Derived says that the objective is a derived metric, so that MayBe is about one of its inputs.
	Derived bool
	// Answer is the summary of the trials. If it is nil, Report computes it.
	Answer *Conclusion
	// Output are lines that say where the best trial's output is. They follow the best trial.
	Output []string
	// Took is the sweep's formatted duration; empty to omit it.
	Took string
	// SeedHint is true if the caller follows the report with a hint to run more seeds, which replaces the sentence about a single seed.
	SeedHint bool
}

// Report prints the final summary of a sweep: the leaderboard, the failures, the means over seeds if the sweep has repeats,
// and the parameters of the best trial. The best trial comes last, because users look there first.
//
// For a multi-objective sweep, the leaderboard has the Pareto front, and the report names no best trial.
// rows are the dataset's trials, as [results.Dataset.Rows] returns them.
func Report(w io.Writer, d *results.Dataset, rows []results.Row, opt ReportOptions) error {
	source := d.Source()
	name, goals := source.Name, source.File.Front()
	found := opt.Answer
	if found == nil {
		var err error
		if found, err = ConcludeDataset(d, ""); err != nil {
			return err
		}
	}
	ranking := found.Ranking()
	summary, ranked := ranking.Summary(rows), ranking.FrontTrials()
	if len(goals) == 0 {
		ranked = ranking.Order()
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s: %s", tabular.Clean(name), summary.Sentence())
	if opt.Took != "" {
		b.WriteString(" in " + opt.Took)
	}
	b.WriteString("\n\n")
	shown, err := d.WriteLeaderboard(&b, rows, ranked, opt.Limit, opt.MaxWidth, found.arrangeParts)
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
		if reportFront(&b, summary, goals, len(ranking.Front()), shown); found.Parts != nil {
			fmt.Fprintln(&b, tabular.Clean(found.Answer))
		}
	} else {
		if len(opt.MayBe) == 0 || summary.Alike {
			found.reportResult(&b, d, rows, summary, opt)
		}
		b.WriteString(InDoubt(name, d.Objective.Name, opt.Derived, opt.MayBe))
	}
	for _, line := range opt.Output {
		fmt.Fprintln(&b, tabular.Clean(line))
	}
	if len(opt.MayBe) == 0 && found.repeated() {
		for _, effect := range found.MainEffects() {
			fmt.Fprintln(&b, tabular.Clean(effect))
		}
	}
	if _, err := w.Write(b.Bytes()); err != nil {
		return fmt.Errorf("writing the report of sweep %s: %w", name, err)
	}
	return nil
}

// repeated reports whether a configuration has several trials.
func (c *Conclusion) repeated() bool {
	return slices.ContainsFunc(c.Settings, func(s *Setting) bool { return s.runs() > 1 })
}

// over names what the means are over: "seeds", or other averaged parameters such as "fold".
func (c *Conclusion) over() string {
	if c.unseeded && c.Averaged == nil {
		return "repeated trials"
	}
	return cmp.Or(tabular.Clean(strings.Join(c.Averaged, ", ")), "seeds")
}

// With a table of parts, these limit the configurations and the best trials that are printed beside it.
const (
	mostRepeatsOfParts = 20
	mostBestTrials     = 4
)

// reportRepeats prints a table of the means over seeds, if a configuration has several trials.
func (c *Conclusion) reportRepeats(b *bytes.Buffer, maxWidth int) error {
	if c.Goal == "" || !c.repeated() || !slices.ContainsFunc(c.Settings, func(s *Setting) bool { return s.Count > 0 && s.Over == 0 }) {
		return nil
	}
	if c.Table != nil && (c.Compared() != nil || len(c.Settings) > mostRepeatsOfParts) {
		return nil
	}
	metric, count := tabular.Clean(c.Metric), "seeds"
	if c.peaks {
		metric = "best " + metric
	}
	if c.Averaged != nil || c.unseeded {
		count = "trials"
	}
	fmt.Fprintf(b, "\n%s over %s (mean ± 95%% confidence interval):\n", metric, c.over())
	var headings []results.Heading
	for _, name := range c.Names {
		headings = append(headings, results.Heading{Name: name, Rank: 1})
	}
	headings = append(headings, results.Heading{Name: count, Rank: 2}, results.Heading{Name: "mean ± 95%", Verbatim: true})
	if c.limits != "" {
		headings = append(headings, results.Heading{Name: "infeasible", Rank: 2})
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
	return results.WriteTable(b, results.Table, headings, rows, results.Layout{MaxWidth: maxWidth})
}

// reportFront explains the table of a multi-objective sweep.
func reportFront(b *bytes.Buffer, summary results.Summary, goals []sweeps.Objective, configurations, trials int) {
	var names []string
	for _, goal := range goals {
		names = append(names, tabular.Clean(goal.Name))
	}
	all := strings.Join(names, ", ")
	if trials == 0 && summary.Over > 0 {
		fmt.Fprintf(b, "\nno trial reported all of %s and meets the metric constraints\n", all)
		return
	}
	if trials == 0 {
		fmt.Fprintf(b, "\nno trial reported all of %s\n", all)
		return
	}
	if configurations < trials {
		fmt.Fprintf(b, "\nthe Pareto front of %s, %s: no other configuration has a better mean in one of these metrics without being worse in another\n",
			all, plural.Count(configurations, "configuration"))
		return
	}
	fmt.Fprintf(b, "\nthe Pareto front of %s, %d trials: no other trial is better in one of these metrics without being worse in another\n", all, trials)
}

// reportResult prints the best trial, for each value of the separate parameters, with the sentences that qualify it.
func (c *Conclusion) reportResult(b *bytes.Buffer, d *results.Dataset, rows []results.Row, summary results.Summary, opt ReportOptions) {
	names := slices.DeleteFunc(slices.Clone(d.VaryingParams()), func(name string) bool { return slices.Contains(c.roles.separate, name) })
	printed := 0
	say := func(sentences []string) {
		sentences = slices.DeleteFunc(slices.Clone(sentences), func(s string) bool {
			return s == oneSeed && opt.SeedHint || s == c.ruleSentence() && c.Rule == bestValue // the best trial's line labels its best value
		})
		if len(sentences) > 0 && printed > 0 {
			fmt.Fprintln(b, tabular.Clean(strings.Join(sentences, " ")))
		}
	}
	shown := c.Each()[:min(len(c.Each()), mostParts)]
	if c.Table != nil {
		fmt.Fprintf(b, "\n%s\n", strings.Join(c.Table.Lines(opt.MaxWidth), "\n"))
		printed, shown = 1, nil
		if problems := c.problems(); len(problems) <= mostBestTrials {
			for _, parts := range problems {
				shown = append(shown, parts[0])
			}
		}
	}
	for _, part := range shown {
		if c.Parts != nil {
			// The part's own rows may come from a query that omits the steps of the best values.
			key := pointKey(part.rows[0].Params, c.roles.separate...)
			own := slices.DeleteFunc(slices.Clone(rows), func(r results.Row) bool { return pointKey(r.Params, c.roles.separate...) != key })
			summary = part.winner().summary(own, d.Objective)
		}
		if reportBest(b, names, d.Objective, summary, part) {
			if printed++; c.Table == nil {
				say(part.remarks)
			}
		}
	}
	if c.Table != nil {
		say(c.remarks)
	} else if c.Parts != nil {
		say(c.general())
	}
	for _, note := range c.Notes {
		say([]string{note})
	}
}

// reportBest prints the best trial and its parameters, and returns false if there is none. With several seeds, it had the luckiest seed of
// the winning configuration, so the mean follows. For several objectives, it prints the Pareto front instead.
func reportBest(b *bytes.Buffer, names []string, objective sweeps.Objective, summary results.Summary, found *Conclusion) bool {
	switch {
	case summary.Total == 0 || objective.Name == "":
		return false
	case summary.Best == nil && summary.Over+summary.Unchecked > 0 && summary.Nearest == nil:
		fmt.Fprint(b, "\nno trial is the best: none meets the metric constraints\n")
		return false
	case summary.Best == nil && summary.Nearest == nil && summary.Diverged > 0:
		fmt.Fprintf(b, "\nno trial is the best: all that reported %s have diverged\n", tabular.Clean(objective.Name))
		return false
	case summary.Best == nil && summary.Nearest == nil:
		fmt.Fprintf(b, "\nno trial reported %s\n", tabular.Clean(objective.Name))
		return false
	}
	r, called := summary.Best, "best trial"
	if r == nil {
		r, called = summary.Nearest, "no trial meets the metric constraints. The closest"
		if summary.Over+summary.Unchecked < summary.Counts.Finished && found.repeated() {
			called = "no configuration meets the metric constraints in all of its trials. The closest"
		}
	}
	if summary.Alike {
		fmt.Fprintf(b, "\nno trial is the best: all %d have the same %s to the last digit, %s at step %d.\nEither the metric is saturated, or the parameters had no effect. Check that the script reads them.\n",
			summary.Counts.Finished, tabular.Clean(objective.Name), results.FormatNumber(r.Best[objective.Name]), r.BestStep[objective.Name])
		return false
	}
	if len(found.Tradeoffs) > 0 {
		fmt.Fprintf(b, "\n%s\n", tabular.Clean(found.Answer))
		return false
	}
	if r.State == sweeps.TrialFailed {
		called = "no trial has finished. The best so far"
	}
	if found.For != "" {
		called += " for " + tabular.Clean(found.For)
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
	if summary.Best != nil && len(found.compared) > 0 && found.compared[0].Count > 1 && found.For == "" { // the table has the mean of a part
		best := found.compared[0]
		fmt.Fprintf(b, "\nbest over %s: %s %s%s, %s", found.over(), tabular.Clean(objective.Name), best.reached(), results.InlineParams(best.Params, names), best.counted())
	}
	b.WriteString("\n")
	if summary.Worsened {
		fmt.Fprintf(b, "All trials had their best %s at step 0. If that was before training, set `metrics: [{name: %s, last: true}]`.\n",
			tabular.Clean(objective.Name), sweeps.Quoted(objective.Name))
	}
	return true
}
