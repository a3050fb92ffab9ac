package analysis

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"swath/internal/plural"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

// ReportOptions controls how much a report shows.
type ReportOptions struct {
	// MaxWidth limits the width of the tables; 0 for no limit.
	MaxWidth int
	// ObjectiveCandidates are the numbers that may be the objective, if the best trial depends on that: see [sweeps.SweepStatus].
	ObjectiveCandidates sweeps.ObjectiveCandidates
	// Derived says that the objective is a derived metric, so that ObjectiveCandidates is about one of its inputs.
	Derived bool
	// HasMixedResults is as in [sweeps.SweepStatus].
	HasMixedResults bool
	// Conclusion is the summary of the trials. If it is nil, Report computes it.
	Conclusion *Conclusion
	// Output says where the best trial's result and output are.
	Output []Line
	// EarlierModel names the step of the winner's model, such as "epoch 3", if the training continued after it.
	EarlierModel string
	// Duration is the sweep's formatted duration; empty to omit it.
	Duration string
	// ErrorsSince omits the errors of trials that failed earlier. They are still counted.
	ErrorsSince time.Time
	// WorkerFaults has the errors for which a worker is named.
	WorkerFaults results.WorkerFaults
	// LogsCommand returns the command that prints a trial's output; it may be nil.
	LogsCommand func(trial int64) string
	// CompareCommand is the command that prints the whole table of parts; it may be empty.
	CompareCommand string
}

// maxRows limits the rows of a report's table.
const maxRows = 5

// Report prints the final summary of a sweep: one table, the failures, and the best trial with its caveats. The best trial comes last,
// because users look there first. The effects of parameters and all other rows are left to status, results and report.
//
// For a multi-objective sweep, the table has the Pareto front, and the report names no best trial.
// rows are the dataset's trials, as [results.Dataset.Rows] returns them.
func Report(w io.Writer, d *results.Dataset, rows []results.Row, opt ReportOptions) error {
	source := d.Source()
	name := source.Name
	goals := source.File.ParetoObjectives()
	conclusion := opt.Conclusion
	if conclusion == nil {
		var err error
		if conclusion, err = ConcludeDataset(d, ""); err != nil {
			return err
		}
	}
	summary := conclusion.Ranking().Summary(rows)
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s: %s", tabular.Clean(name), summary.Sentence())
	if opt.Duration != "" {
		b.WriteString(" in " + opt.Duration)
	}
	b.WriteString("\n\n")
	if err := conclusion.writeSummaryTable(&b, d, opt); err != nil {
		return err
	}
	hasParameters := !tabular.IsAbridged(b.String())
	results.WriteFailures(&b, rows, opt.ErrorsSince, opt.WorkerFaults, opt.LogsCommand)
	if over := summary.ViolationsSentence(); over != "" {
		fmt.Fprintf(&b, "\n%s\n", tabular.Clean(over))
	}
	var lines, notes []Line
	switch {
	case opt.HasMixedResults:
		b.WriteString("\nbest trial: in doubt, because the results are not comparable\n")
	case len(goals) > 0:
		notes = conclusion.writeParetoFrontCaption(&b, summary, goals)
	case !opt.ObjectiveCandidates.WithholdWinner() || summary.HasIdenticalResults:
		lines, notes = conclusion.bestTrialLinesAndNotes(&b, d, rows, summary, hasParameters)
		lines = conclusion.withTestedModel(lines, opt.EarlierModel)
	case conclusion.UnscoredTrialsNote() != "": // the winner is ambiguous, so the notes about the ranking are omitted
		notes = []Line{{"note", conclusion.UnscoredTrialsNote()}}
	}
	if len(goals) == 0 {
		b.WriteString(AmbiguityText(name, d.Objective.Name, opt.Derived, opt.ObjectiveCandidates))
	}
	b.WriteString(FormatLines(slices.Concat(lines, opt.Output, notes)))
	if _, err := w.Write(b.Bytes()); err != nil {
		return fmt.Errorf("writing the report of sweep %s: %w", name, err)
	}
	return nil
}

// writeSummaryTable prints the table that decides the sweep: of its parts, of its configurations if they have several trials, or of its trials.
func (c *Conclusion) writeSummaryTable(b *bytes.Buffer, d *results.Dataset, opt ReportOptions) error {
	ranking := c.Ranking()
	switch {
	case opt.HasMixedResults || opt.ObjectiveCandidates.WithholdWinner() || len(ranking.parts()) == 0: // no winner, so the trials are listed below
	case c.Table != nil:
		fmt.Fprintln(b, strings.Join(c.Table.briefLines(opt.MaxWidth, opt.CompareCommand), "\n"))
		return nil
	case len(c.ParetoFront) > 0 && (c.hasRepeatedTrials() || c.Parts != nil):
		return c.WriteConfigurations(b, d, opt.MaxWidth)
	case c.Goals == nil && c.hasRepeatedTrials() && len(c.feasible) > 0:
		err := c.WriteConfigurations(b, d, opt.MaxWidth)
		if seeds := c.rankedSeedsSentence(); seeds != "" {
			fmt.Fprintln(b, seeds)
		}
		return err
	}
	ranked := ranking.FrontTrials()
	if c.file.ParetoObjectives() == nil {
		ranked = ranking.TrialOrder()
	}
	return d.WriteLeaderboard(b, ranked, maxRows, opt.MaxWidth, c.Catalog, c.SortParamColumns)
}

// hasRepeatedTrials reports whether a configuration has several trials.
func (c *Conclusion) hasRepeatedTrials() bool {
	return slices.ContainsFunc(c.Configurations, func(s *Configuration) bool { return s.distinctTrialCount() > 1 })
}

// averagedOverLabel names what the means are over: "seeds", or other averaged parameters such as "fold".
func (c *Conclusion) averagedOverLabel() string {
	if c.unseeded && c.AveragedParams == nil {
		return "repeated trials"
	}
	return cmp.Or(tabular.Clean(strings.Join(c.AveragedParams, ", ")), "seeds")
}

// configurationsForSummary returns the few configurations that a summary lists, and the number of all: those of the Pareto front, or else the best ones.
func (c *Conclusion) configurationsForSummary() (list []*Configuration, total int) {
	if len(c.ParetoFront) == 0 {
		return c.Configurations[:min(len(c.Configurations), maxRows)], len(c.Configurations)
	}
	parts := c.PartsOrSelf()
	for _, part := range parts[:min(len(parts), maxRows)] {
		list = append(list, results.EvenlySpaced(part.ParetoFront, max(maxRows/len(parts), 1))...)
	}
	return list, len(c.ParetoFront)
}

// WriteConfigurations prints a table of the leading configurations, each with its best trial and its means. d has the names that a
// shortened heading must avoid. If it is nil, parameters keep their full names.
func (c *Conclusion) WriteConfigurations(w io.Writer, d *results.Dataset, maxWidth int) error {
	list, total := c.configurationsForSummary()
	headings := []results.Heading{}
	rows := make([][]any, len(list))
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
	var mean, interval string
	if c.hasRepeatedTrials() {
		mean = "mean "
		interval = " ± 95%"
	}
	for _, goal := range c.Goals {
		add(results.Heading{Name: mean + goal.Name, Metric: true}, func(_ int, s *Configuration) any {
			if v, has := s.Goals[goal.Name]; has {
				return float64(v)
			}
			return nil
		})
	}
	if c.Goals == nil {
		if c.bestDiffersFromLast {
			mean = "best " // the interval shows that it is a mean
		}
		means := FormatMeans(list)
		add(results.Heading{Name: mean + c.Metric + interval, Verbatim: true}, func(i int, s *Configuration) any {
			if s.Count == 0 {
				return nil
			}
			return means[i]
		})
	}
	for _, name := range c.ConstrainedMetrics() {
		add(results.Heading{Name: name, Metric: true}, func(_ int, s *Configuration) any { return c.MeanOfLastValues(s, name, 1) })
	}
	if c.hasRepeatedTrials() {
		count := "seeds"
		if c.AveragedParams != nil || c.unseeded {
			count = "trials"
		}
		add(results.Heading{Name: count, Verbatim: true}, func(_ int, s *Configuration) any { return s.TrialCountText() })
	}
	for _, name := range c.ParameterOrder() {
		h := results.Heading{Name: name, Rank: 1}
		if d != nil {
			h.Name = d.ShortName(name, c.Catalog)
		}
		if slices.Contains(c.PartParams(), name) {
			h.Rank = 0
		}
		add(h, func(_ int, s *Configuration) any { v, _ := s.Params.Get(name); return v })
	}
	if slices.ContainsFunc(list, func(s *Configuration) bool { return s.InfeasibleTrials > 0 }) {
		add(results.Heading{Name: "infeasible"}, func(_ int, s *Configuration) any { return s.InfeasibleTrials })
	}
	if slices.ContainsFunc(list, func(s *Configuration) bool { return s.Count == 0 && s.MissingTrialsText() != "" }) {
		add(results.Heading{Name: "no result", Rank: 1}, func(_ int, s *Configuration) any { return s.MissingTrialsText() })
	}
	err := results.WriteTable(w, results.Table, headings, rows, results.Layout{MaxWidth: maxWidth, Brief: true})
	if more := total - len(list); more > 0 {
		fmt.Fprintf(w, "... and %s\n", plural.Count(more, "more configuration"))
	}
	return err
}

// writeParetoFrontCaption explains the table of a multi-objective sweep, and returns its notes.
func (c *Conclusion) writeParetoFrontCaption(b *bytes.Buffer, summary results.Summary, goals []sweeps.Objective) []Line {
	var names []string
	for _, goal := range goals {
		names = append(names, tabular.Clean(goal.Name))
	}
	all := strings.Join(names, ", ")
	size := len(c.Ranking().Front())
	switch {
	case size == 0 && summary.InfeasibleCount > 0:
		fmt.Fprintf(b, "\nno trial reported all of %s and meets the metric constraints\n", all)
		return nil
	case size == 0:
		fmt.Fprintf(b, "\nno trial reported all of %s\n", all)
		return nil
	case c.hasRepeatedTrials():
		fmt.Fprintf(b, "\nthe Pareto front of %s, %s: no other configuration has a better mean in one of these metrics without being worse in another\n",
			all, plural.Count(size, "configuration"))
	default:
		fmt.Fprintf(b, "\nthe Pareto front of %s, %s: no other trial is better in one of these metrics without being worse in another\n", all, plural.Count(size, "trial"))
	}
	if c.Parts != nil {
		fmt.Fprintf(b, "Each value of %s has its own front.\n", tabular.Clean(strings.Join(c.PartParams(), ", ")))
	}
	return c.noteLines(c.rankingRuleSentences())
}
