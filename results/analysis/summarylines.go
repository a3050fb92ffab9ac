package analysis

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/internal/plural"
	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// This file has the labeled lines below a summary's table. They are read at a glance, so explanations are left to status and the report.

// Line is a labeled line of a summary.
type Line struct {
	Label string `json:"label"`
	Text  string `json:"text"`
}

// FormatLines prints lines with their labels as a left margin. A repeated label is printed once.
func FormatLines(lines []Line) string {
	var b strings.Builder
	for i, l := range lines {
		if i > 0 && l.Label == lines[i-1].Label {
			l.Label = ""
		}
		b.WriteString(tabular.LabeledLine(tabular.Clean(l.Label), tabular.Clean(l.Text)) + "\n")
	}
	return b.String()
}

const (
	// maxBestTrials limits the best trials that are printed below a table of parts, which has them anyway.
	maxBestTrials = 4
	// maxScores limits the metrics in a line.
	maxScores = 3
)

// bestTrialLinesAndNotes returns the lines of the best trial, for each value of the separate parameters, and the notes that qualify it. If there is
// no best trial, it prints why. hasParameters says that the table above shows all parameters.
func (c *Conclusion) bestTrialLinesAndNotes(b *bytes.Buffer, d *results.Dataset, rows []results.Row, summary results.Summary, hasParameters bool) (lines, notes []Line) {
	if summary.Total == 0 || d.Objective.Name == "" {
		return nil, nil
	}
	b.WriteString("\n")
	separate := c.roles.namesWithRole(spec.Separate)
	names := slices.DeleteFunc(slices.Clone(d.VaryingParams()), func(name string) bool { return slices.Contains(separate, name) })
	var shownScores []string
	addWinner := func(part *Conclusion, summary results.Summary, problem string) bool {
		if why := part.whyNoWinner(d.Objective.Name, summary); why != "" {
			if problem != "" {
				why = "for " + tabular.Clean(problem) + ", " + why
			}
			b.WriteString(why + "\n")
			return false
		}
		partLines, scores := part.bestTrialLines(d.Objective.Name, summary, names, problem)
		lines = append(lines, partLines...)
		shownScores = append(shownScores, scores...)
		notes = append(notes, bestTrialNotes(d.Objective.Name, summary)...)
		return true
	}
	if c.Table == nil {
		if hasParameters {
			names = nil
		}
		if !addWinner(c, summary, "") {
			return nil, nil
		}
	} else if problems := c.partsByProblem(); len(problems) <= maxBestTrials {
		for _, parts := range problems {
			// The part's own rows may come from a query that omits the steps of the best values.
			part := parts[0]
			key := paramValuesKey(part.rows[0].Params, c.roles.separate...)
			own := slices.DeleteFunc(slices.Clone(rows), func(r results.Row) bool { return paramValuesKey(r.Params, c.roles.separate...) != key })
			addWinner(part, part.ranking.winner().summary(own, c.file), c.namer.formatParams(part.rows[0].Params, separate, c.Configurations))
		}
	}
	return slices.Concat(lines, c.ScoreLines(shownScores)), append(notes, c.noteLines(c.remarks)...)
}

// whyNoWinner returns the text that replaces the best trial; empty if there is one, or one that comes closest.
func (c *Conclusion) whyNoWinner(objective string, summary results.Summary) string {
	switch r, name := cmp.Or(summary.Best, summary.Nearest), tabular.Clean(objective); {
	case r == nil && summary.InfeasibleCount+summary.Unchecked > 0:
		return "no trial is the best: none meets the metric constraints"
	case r == nil && summary.Diverged > 0:
		return fmt.Sprintf("no trial is the best: all that reported %s have diverged", name)
	case r == nil:
		return "no trial reported " + name
	case summary.HasIdenticalResults:
		return fmt.Sprintf("no trial is the best: all %d have the same %s to the last digit, %s at step %d.\n"+
			"Either the metric is saturated, or the parameters had no effect. Check that the script reads them.",
			summary.Counts.Finished, name, results.FormatNumber(r.Best[objective]), r.BestStep[objective])
	case len(c.ParetoFront) > 0:
		return tabular.Clean(c.Answer)
	}
	return ""
}

// bestTrialLabel is "best trial", which scripts read, unless the leading trial is no valid winner.
func (c *Conclusion) bestTrialLabel(summary results.Summary) string {
	switch {
	case summary.Counts.Finished == 0:
		return "no trial has finished. The best so far"
	case cmp.Or(summary.Best, summary.Nearest).State != sweeps.TrialFinished:
		return "no finished trial has a result. The best so far"
	case summary.Best != nil:
		return "best trial"
	case summary.InfeasibleCount+summary.Unchecked < summary.Counts.Finished && c.hasRepeatedTrials():
		return "no configuration meets the metric constraints in all of its trials. The closest"
	}
	return "no trial meets the metric constraints. The closest"
}

// bestTrialLines describes the best trial, with the named parameters. With several seeds, it had the luckiest seed of the winning
// configuration, so the mean follows. problem names the values of the separate parameters, if there are any.
func (c *Conclusion) bestTrialLines(objective string, summary results.Summary, names []string, problem string) (lines []Line, shownScores []string) {
	r := cmp.Or(summary.Best, summary.Nearest)
	label := c.bestTrialLabel(summary)
	if problem != "" {
		label += " for " + problem
	}
	facts := []string{fmt.Sprintf("%s %s at step %d", objective, results.FormatNumber(r.Best[objective]), r.BestStep[objective])}
	parameters := r.Params.Text(names)
	isPart := c.PartName != ""
	if isPart && parameters != "" { // each part gets one line
		facts = append(facts, parameters)
	} else if trials, _ := c.winnerTrials(); slices.Equal(trials, []int64{r.Index}) {
		scores := c.formatOtherMetrics(OtherMetric.isOtherScore)
		shownScores = scores[:min(len(scores), 1)]
		facts = append(facts, shownScores...)
	}
	switch {
	case r.State != sweeps.TrialFinished:
		facts = append(facts, string(r.State))
	case r.IsStoppedEarly():
		facts = append(facts, "stopped early")
	}
	if len(r.ViolatedConstraints) > 0 {
		facts = append(facts, r.ViolationsText())
	}
	if slices.Contains(c.remarks, oneSeedSentence) && !isPart {
		facts = append(facts, "one seed")
	}
	lines = []Line{{label, fmt.Sprintf("%d (%s)", r.Index, strings.Join(facts, ", "))}}
	if parameters != "" && !isPart {
		lines = append(lines, Line{"parameters", parameters})
	}
	if summary.Best != nil && len(c.feasible) > 0 && c.feasible[0].Count > 1 && !isPart { // the table has the mean of a part
		text := fmt.Sprintf("%s %s, %s", objective, c.feasible[0].Score(), c.feasible[0].describeSample())
		lines = append(lines, Line{"over " + c.averagedOverLabel(), text})
	}
	return lines, shownScores
}

// ScoreLines returns the test scores of the winners, their other single scores unless they are already shown, and the constants.
func (c *Conclusion) ScoreLines(shown []string) []Line {
	isNewScore := func(o OtherMetric) bool {
		return o.role == sweeps.DisplayFinalScore && !slices.Contains(shown, o.Label+" "+o.Text)
	}
	return slices.Concat(c.metricLines("test", maxScores, OtherMetric.isTestScore), c.metricLines("final", maxScores, isNewScore), c.ConstantsLine())
}

// withTestedModel says that a test score was printed once, at the end, if the winner's model is of an earlier step. Only the script knows which
// weights it has tested.
func (c *Conclusion) withTestedModel(lines []Line, earlierModel string) []Line {
	isFinalTest := func(o OtherMetric) bool { return o.isTestScore() && o.Kind == sweeps.MetricScore }
	at := slices.IndexFunc(lines, func(l Line) bool { return l.Label == "test" })
	if earlierModel == "" || at < 0 || !slices.ContainsFunc(c.OtherMetrics, isFinalTest) {
		return lines
	}
	return slices.Insert(lines, at+1, Line{"test", "of the last model, unless the script reloads that of " + earlierModel + ", which is fetched"})
}

// metricLines returns a line with some metrics for each winner. Of many winners, only the first gets one.
func (c *Conclusion) metricLines(label string, limit int, wanted func(OtherMetric) bool) (lines []Line) {
	winners := c.PartsOrSelf()
	if len(winners) > maxBestTrials {
		winners = winners[:1]
	}
	for _, part := range winners {
		text := plural.JoinAtMost(part.formatOtherMetrics(wanted), limit+1)
		if text == "" {
			continue
		}
		if part.Label != "" {
			text = part.Label + ": " + text
		}
		if len(part.winnerMetrics.trials) > 1 {
			text += " (mean over " + part.averagedOverLabel() + ")"
		}
		lines = append(lines, Line{label, text})
	}
	return lines
}

// bestTrialNotes returns the caveats about a best trial.
func bestTrialNotes(objective string, summary results.Summary) (notes []Line) {
	note := func(format string, args ...any) { notes = append(notes, Line{"note", fmt.Sprintf(format, args...)}) }
	r := cmp.Or(summary.Best, summary.Nearest)
	if lost := summary.BestDiverged; lost != nil {
		note("Trial %d reached %s, but diverged later.", lost.Index, results.FormatNumber(lost.Best[objective]))
	}
	if tied := summary.TiedTrial; tied != nil {
		note("Trial %d has the same best value, and a better last value: %s, not %s.",
			tied.Index, results.FormatNumber(tied.Metrics[objective]), results.FormatNumber(r.Metrics[objective]))
	}
	if summary.AllBestAtStepZero {
		note("All trials had their best %s at step 0. If that was before training, set `metrics: [{name: %s, last: true}]`.", objective, sweeps.QuoteIfNeeded(objective))
	}
	return notes
}

// noteLines returns the main notes, after those of some remarks that the rest of the summary does not already show.
func (c *Conclusion) noteLines(remarks []string) (lines []Line) {
	omitted := append(c.savingSentences(), c.rankedSeedsSentence(), c.excludedStoppedTrialsSentence())
	if c.Table == nil {
		omitted = append(omitted, oneSeedSentence)
	}
	for _, text := range slices.Concat(remarks, c.MainNotes()) {
		if !slices.Contains(omitted, text) {
			lines = append(lines, Line{"note", text})
		}
	}
	return lines
}

// Lines returns the labeled lines that follow the [Conclusion.LeadSentence] in status, the report and the dashboard.
func (c *Conclusion) Lines() (lines []Line) {
	general := c.rankingRuleSentences()
	for _, text := range c.remarks {
		if slices.Contains(c.baselineSentences(), text) {
			lines = append(lines, Line{"baseline", text})
		} else if !slices.Contains(general, text) {
			lines = append(lines, Line{"ranking", text})
		}
	}
	for _, text := range append(general, c.MainNotes()...) {
		lines = append(lines, Line{"note", text})
	}
	return lines
}

// MainNotes returns the notes that belong beside the winner.
func (c *Conclusion) MainNotes() []string {
	omitted := append(c.LastValueWinnerNotes(), c.rangeEdgesNote())
	notes := slices.DeleteFunc(slices.Clone(c.Notes), func(note string) bool { return slices.Contains(omitted, note) })
	if edges := c.formatRangeEdges(); edges != "" {
		notes = append(notes, "Consider a wider range: "+edges+".")
	}
	return notes
}

// LastValueWinnerNotes returns the ranking by last values, which is the wrong advice for a script that restores its best model.
func (c *Conclusion) LastValueWinnerNotes() []string {
	return slices.Clone(c.lastValueNotes)
}
