package analysis

import (
	"fmt"
	"strings"

	"swath/results"
	"swath/results/tabular"
	"swath/sweeps"
)

// AmbiguityText lists the printed numbers that could be the objective, and explains how to choose one. It is empty unless they withhold the winner.
func AmbiguityText(sweep, objective string, derived bool, candidates sweeps.ObjectiveCandidates) string {
	if !candidates.WithholdWinner() {
		return ""
	}
	if derived { // the candidates are those of an input, and its warning lists them
		return fmt.Sprintf("\nbest trial: in doubt, because an input of %s is ambiguous. Choose one as the warning says, and run the file again\n", tabular.Clean(objective))
	}
	if name := candidates.LikelyName(objective); name != "" {
		return fmt.Sprintf("\nbest trial: in doubt, because no trial printed %s\nhint: if you mean %s, correct the objective's name, and run the sweep again\n", tabular.Clean(objective), name)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "\nbest trial: in doubt, because %s is ambiguous. Candidates:\n", tabular.Clean(objective))
	var entries strings.Builder // the recorded candidate has one too, because choosing it resolves the ambiguity
	for i, candidate := range candidates {
		best := "no best trial"
		description := "the recorded values"
		if candidate.Trial >= 0 {
			best = fmt.Sprintf("best trial %d", candidate.Trial)
		}
		if candidate.Read != "" {
			description = fmt.Sprintf("%q", candidate.Read)
		}
		if candidate.Name != "" {
			description = sweeps.QuoteIfNeeded(candidate.Name)
		}
		if candidate.Last {
			description += ", the last value"
		}
		if candidate.Mean {
			description += ", the mean"
		}
		if candidate.Mean && candidate.Read == "" {
			description += " of each fold's last value"
		}
		if candidate.Recorded && candidate.Read+candidate.Name != "" {
			description += ", recorded"
		}
		if candidate.Name == "" {
			fmt.Fprintf(&entries, "To choose number %d, add to the sweep file: %s\n", i+1, tabular.Clean(candidate.SweepFileEntry(objective)))
		}
		fmt.Fprintf(&b, "  %d  %-13s  %-10s  %s\n", i+1, best, results.FormatNumber(candidate.Value), tabular.Clean(description))
	}
	if entries.Len() == 0 {
		b.WriteString("To choose one, set metric.name to it in the sweep file and run the file again, which only parses the recorded output\n")
		return b.String()
	}
	b.WriteString(entries.String())
	fmt.Fprintf(&b, "Then parse the recorded output again with `swath reread %s --metrics FILE`\nhint: %s\n", sweep, tabular.Clean(sweeps.ReportFileHint(objective)))
	return b.String()
}
