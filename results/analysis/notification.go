package analysis

import (
	"bytes"
	"slices"
	"strings"

	"swath/results"
)

// NotificationText returns the text of a notification about a sweep: the number of trials in each state, and the best trial with its
// parameters, as [Report] prints them. rows are the dataset's trials, as [results.Dataset.Rows] returns them.
func NotificationText(d *results.Dataset, rows []results.Row) string {
	file := d.Source().File
	conclusion := ConcludeSweep(d.Source().Name, file, rows)
	summary := conclusion.Ranking().Summary(rows)
	b := bytes.NewBufferString(summary.Sentence() + "\n")
	if len(file.ParetoObjectives()) == 0 {
		if conclusion.Table != nil {
			b.WriteString(strings.Join(conclusion.Table.Lines(0), "\n") + "\n")
		}
		lines, notes := conclusion.bestTrialLinesAndNotes(b, d, rows, summary, false)
		b.WriteString(FormatLines(slices.Concat(lines, notes)))
	} else if len(conclusion.ParetoFront) > 0 {
		b.WriteString(conclusion.Headline())
	}
	return strings.TrimSpace(strings.ReplaceAll(b.String(), "\n\n", "\n"))
}
