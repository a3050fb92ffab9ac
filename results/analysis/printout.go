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
	"swath/sweeps/spec"
)

// ReportOptions controls how much a report shows.
type ReportOptions struct {
	// MaxWidth limits the width of the tables; 0 for no limit.
	MaxWidth int
	// MayBe are the numbers that may be the objective, if the best trial depends on that: see [sweeps.SweepStatus].
	MayBe sweeps.Readings
	// Derived says that the objective is a derived metric, so that MayBe is about one of its inputs.
	Derived bool
	// Answer is the summary of the trials. If it is nil, Report computes it.
	Answer *Conclusion
	// Output are lines that say where the best trial's output is. They follow the best trial.
	Output []string
	// Took is the sweep's formatted duration; empty to omit it.
	Took string
	// Logs returns the command that prints a trial's output; it may be nil.
	Logs func(trial int64) string
	// Compare is the command that prints the whole table of parts; it may be empty.
	Compare string
}

// mostRows limits the rows of a report's table.
const mostRows = 5

// Report prints the final summary of a sweep: one table, the failures, and the best trial with its caveats. The best trial comes last,
// because users look there first. The effects of parameters and all other rows are left to status, results and report.
//
// For a multi-objective sweep, the table has the Pareto front, and the report names no best trial.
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
	summary := found.Ranking().Summary(rows)
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s: %s", tabular.Clean(name), summary.Sentence())
	if opt.Took != "" {
		b.WriteString(" in " + opt.Took)
	}
	b.WriteString("\n\n")
	if err := found.reportTable(&b, d, rows, opt); err != nil {
		return err
	}
	results.WriteFailures(&b, rows, opt.Logs)
	if over := summary.Limited(); over != "" {
		fmt.Fprintf(&b, "\n%s\n", tabular.Clean(over))
	}
	if len(goals) > 0 {
		found.reportFront(&b, summary, goals)
	} else {
		if !opt.MayBe.WithholdWinner() || summary.Alike {
			found.reportResult(&b, d, rows, summary)
		}
		b.WriteString(InDoubt(name, d.Objective.Name, opt.Derived, opt.MayBe))
	}
	for _, line := range opt.Output {
		fmt.Fprintln(&b, tabular.Clean(line))
	}
	if _, err := w.Write(b.Bytes()); err != nil {
		return fmt.Errorf("writing the report of sweep %s: %w", name, err)
	}
	return nil
}

// reportTable prints the table that decides the sweep: of its parts, of its configurations if they have several trials, or of its trials.
func (c *Conclusion) reportTable(b *bytes.Buffer, d *results.Dataset, rows []results.Row, opt ReportOptions) error {
	ranking := c.Ranking()
	switch {
	case opt.MayBe.WithholdWinner() || len(ranking.parts()) == 0:
	case c.Table != nil:
		fmt.Fprintln(b, strings.Join(c.Table.briefLines(opt.MaxWidth, opt.Compare), "\n"))
		return nil
	case len(c.Tradeoffs) > 0 && (c.repeated() || c.Parts != nil):
		var list []*Configuration
		for _, part := range c.Parts[:min(len(c.Parts), mostRows)] {
			list = append(list, results.EvenlySpaced(part.Tradeoffs, max(mostRows/len(c.Parts), 1))...)
		}
		if c.Parts == nil {
			list = results.EvenlySpaced(c.Tradeoffs, mostRows)
		}
		return c.reportConfigurations(b, list, len(c.Tradeoffs), opt.MaxWidth)
	case c.Goals == nil && c.repeated() && len(c.compared) > 0:
		err := c.reportConfigurations(b, c.Configurations[:min(len(c.Configurations), mostRows)], len(c.Configurations), opt.MaxWidth)
		if seeds := c.rankedSeeds(); seeds != "" {
			fmt.Fprintln(b, seeds)
		}
		return err
	}
	ranked := ranking.FrontTrials()
	if c.file.Front() == nil {
		ranked = ranking.Order()
	}
	return d.WriteLeaderboard(b, rows, ranked, mostRows, opt.MaxWidth, c.arrangeParts)
}

// repeated reports whether a configuration has several trials.
func (c *Conclusion) repeated() bool {
	return slices.ContainsFunc(c.Configurations, func(s *Configuration) bool { return s.runs() > 1 })
}

// over names what the means are over: "seeds", or other averaged parameters such as "fold".
func (c *Conclusion) over() string {
	if c.unseeded && c.Averaged == nil {
		return "repeated trials"
	}
	return cmp.Or(tabular.Clean(strings.Join(c.Averaged, ", ")), "seeds")
}

// mostBestTrials limits the best trials that are printed below a table of parts, which has them anyway.
const mostBestTrials = 4

// reportConfigurations prints a table of some configurations, of so many, each with its best trial and its means.
func (c *Conclusion) reportConfigurations(b *bytes.Buffer, list []*Configuration, total, maxWidth int) error {
	headings, rows := []results.Heading{}, make([][]any, len(list))
	add := func(h results.Heading, cell func(i int, s *Configuration) any) {
		headings = append(headings, h)
		for i, s := range list {
			rows[i] = append(rows[i], cell(i, s))
		}
	}
	add(results.Heading{Name: "trial"}, func(_ int, s *Configuration) any {
		if s.BestTrial == nil {
			return s.Trials[0]
		}
		return *s.BestTrial
	})
	for _, name := range c.Names {
		h := results.Heading{Name: name, Rank: 1}
		if slices.Contains(c.Separate(), name) {
			h.Rank = 0
		}
		add(h, func(_ int, s *Configuration) any { v, _ := s.Params.Get(name); return v })
	}
	mean := ""
	if c.repeated() {
		count := "seeds"
		if mean = "mean "; c.Averaged != nil || c.unseeded {
			count = "trials"
		}
		add(results.Heading{Name: count}, func(_ int, s *Configuration) any {
			if s.Unchecked {
				return s.Of() + ", unchecked"
			}
			return s.Of()
		})
	}
	for _, goal := range c.Goals {
		add(results.Heading{Name: mean + goal.Name, Metric: true}, func(_ int, s *Configuration) any { return float64(s.Goals[goal.Name]) })
	}
	if c.Goals == nil {
		if c.peaks {
			mean += "best "
		}
		means := Means(list)
		add(results.Heading{Name: mean + c.Metric + " ± 95%", Verbatim: true}, func(i int, s *Configuration) any {
			if s.Count == 0 {
				return nil
			}
			return means[i]
		})
	}
	if slices.ContainsFunc(list, func(s *Configuration) bool { return s.Over > 0 }) {
		add(results.Heading{Name: "infeasible"}, func(_ int, s *Configuration) any { return s.Over })
	}
	err := results.WriteTable(b, results.Table, headings, rows, results.Layout{MaxWidth: maxWidth})
	if more := total - len(list); more > 0 {
		fmt.Fprintf(b, "... and %s\n", plural.Count(more, "more configuration"))
	}
	return err
}

// reportFront explains the table of a multi-objective sweep, and prints its caveats.
func (c *Conclusion) reportFront(b *bytes.Buffer, summary results.Summary, goals []sweeps.Objective) {
	var names []string
	for _, goal := range goals {
		names = append(names, tabular.Clean(goal.Name))
	}
	all, size := strings.Join(names, ", "), len(c.Ranking().Front())
	switch {
	case size == 0 && summary.Over > 0:
		fmt.Fprintf(b, "\nno trial reported all of %s and meets the metric constraints\n", all)
		return
	case size == 0:
		fmt.Fprintf(b, "\nno trial reported all of %s\n", all)
		return
	case c.repeated():
		fmt.Fprintf(b, "\nthe Pareto front of %s, %s: no other configuration has a better mean in one of these metrics without being worse in another\n",
			all, plural.Count(size, "configuration"))
	default:
		fmt.Fprintf(b, "\nthe Pareto front of %s, %s: no other trial is better in one of these metrics without being worse in another\n", all, plural.Count(size, "trial"))
	}
	if c.Parts != nil {
		fmt.Fprintf(b, "Each value of %s has its own front.\n", tabular.Clean(strings.Join(c.Separate(), ", ")))
	}
	c.reportCaveats(b, c.general())
}

// reportResult prints the best trial, for each value of the separate parameters, with the sentences that qualify it.
func (c *Conclusion) reportResult(b *bytes.Buffer, d *results.Dataset, rows []results.Row, summary results.Summary) {
	if summary.Total == 0 || d.Objective.Name == "" {
		return
	}
	b.WriteString("\n")
	separate := c.roles.ofRole(spec.Separate)
	names := slices.DeleteFunc(slices.Clone(d.VaryingParams()), func(name string) bool { return slices.Contains(separate, name) })
	if c.Table == nil {
		if reportBest(b, names, d.Objective, summary, c, "") {
			c.reportOthers(b)
			c.reportCaveats(b, c.remarks)
		}
		return
	}
	if problems := c.problems(); len(problems) <= mostBestTrials {
		for _, parts := range problems {
			// The part's own rows may come from a query that omits the steps of the best values.
			part := parts[0]
			key := pointKey(part.rows[0].Params, c.roles.separate...)
			own := slices.DeleteFunc(slices.Clone(rows), func(r results.Row) bool { return pointKey(r.Params, c.roles.separate...) != key })
			reportBest(b, names, d.Objective, part.ranking.winner().summary(own, c.file), part, c.namer.describe(part.rows[0].Params, separate, c.Configurations))
		}
	}
	c.reportOthers(b)
	c.reportCaveats(b, c.remarks)
}

func (c *Conclusion) reportOthers(b *bytes.Buffer) {
	for _, line := range c.OtherLines() {
		fmt.Fprintln(b, line)
	}
}

// reportCaveats prints some remarks in one paragraph, and then each note.
func (c *Conclusion) reportCaveats(b *bytes.Buffer, remarks []string) {
	if c.Rule == bestValue { // the table and the best trial's line label the best values
		remarks = slices.DeleteFunc(slices.Clone(remarks), func(s string) bool { return s == c.ruleSentence() })
	}
	remarks = slices.DeleteFunc(slices.Clone(remarks), func(s string) bool { return s == c.rankedSeeds() }) // it follows the table
	for _, text := range append([]string{strings.Join(remarks, " ")}, c.Notes...) {
		if text != "" {
			fmt.Fprintln(b, tabular.Clean(text))
		}
	}
}

// reportBest prints the best trial and its parameters, and returns false if there is none. With several seeds, it had the luckiest seed of
// the winning configuration, so the mean follows. For several objectives, it prints the Pareto front instead.
// problem names the values of the separate parameters, if there are any.
func reportBest(b *bytes.Buffer, names []string, objective sweeps.Objective, summary results.Summary, found *Conclusion, problem string) bool {
	switch {
	case summary.Best == nil && summary.Over+summary.Unchecked > 0 && summary.Nearest == nil:
		fmt.Fprint(b, "no trial is the best: none meets the metric constraints\n")
		return false
	case summary.Best == nil && summary.Nearest == nil && summary.Diverged > 0:
		fmt.Fprintf(b, "no trial is the best: all that reported %s have diverged\n", tabular.Clean(objective.Name))
		return false
	case summary.Best == nil && summary.Nearest == nil:
		fmt.Fprintf(b, "no trial reported %s\n", tabular.Clean(objective.Name))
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
		fmt.Fprintf(b, "no trial is the best: all %d have the same %s to the last digit, %s at step %d.\nEither the metric is saturated, or the parameters had no effect. Check that the script reads them.\n",
			summary.Counts.Finished, tabular.Clean(objective.Name), results.FormatNumber(r.Best[objective.Name]), r.BestStep[objective.Name])
		return false
	}
	if len(found.Tradeoffs) > 0 {
		fmt.Fprintf(b, "%s\n", tabular.Clean(found.Answer))
		return false
	}
	if r.State == sweeps.TrialFailed {
		called = "no trial has finished. The best so far"
	}
	if problem != "" {
		called += " for " + tabular.Clean(problem)
	}
	fmt.Fprintf(b, "%s: %s", called, r.Headline(objective.Name, names))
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
		result, basis := found.stated(found.compared[0])
		fmt.Fprintf(b, "\nbest over %s: %s %s, %s", found.over(), tabular.Clean(objective.Name), result, basis)
	}
	b.WriteString("\n")
	if summary.Worsened {
		fmt.Fprintf(b, "All trials had their best %s at step 0. If that was before training, set `metrics: [{name: %s, last: true}]`.\n",
			tabular.Clean(objective.Name), sweeps.Quoted(objective.Name))
	}
	return true
}
