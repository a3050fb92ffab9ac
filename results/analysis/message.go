package analysis

import (
	"bytes"
	"strings"

	"swath/results"
)

// Brief returns the text of a notification about a sweep: the number of trials in each state, and the best trial with its
// parameters, as [Report] prints them. rows are the dataset's trials, as [results.Dataset.Rows] returns them.
func Brief(d *results.Dataset, rows []results.Row) string {
	summary := results.Summarise(rows, d.Objective)
	b := bytes.NewBufferString(summary.Sentence() + "\n")
	if file := d.Source().File; len(file.Front()) == 0 {
		Conclude(file, rows).reportResult(b, d, rows, summary, false)
	}
	return strings.TrimSpace(strings.ReplaceAll(b.String(), "\n\n", "\n"))
}
