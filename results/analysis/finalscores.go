package analysis

import (
	"swath/internal/plural"
	"swath/results"
	"swath/sweeps"
)

const maxFinalScores = 6 // that a sentence lists

// FinalScoresSentence lists the last values of a final model's scores. It is empty for other sweeps, and unless there is exactly one trial,
// which has finished.
func (c *Conclusion) FinalScoresSentence() string {
	rows := c.ranking.rows
	if len(rows) != 1 || rows[0].State != sweeps.TrialFinished || !results.IsFinalModel(c.file) {
		return ""
	}
	values := rows[0].Metrics
	var scores []string
	for _, name := range results.FinalScores(c.file, c.Catalog, values) {
		label, factor := c.file.Labels.Of(name)
		scores = append(scores, label+" "+results.FormatNumber(factor*values[name]))
	}
	if scores == nil {
		return ""
	}
	return "The trial ended with " + plural.JoinAtMost(scores, maxFinalScores) + "."
}
