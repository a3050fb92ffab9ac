package resultcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/query"
	"swath/internal/shell"
	"swath/results"
	"swath/results/analysis"
	"swath/sweeps"
)

// addFormatFlags adds the flags that choose how rows are printed.
func (a *commands) addFormatFlags(f *pflag.FlagSet, to *string) {
	var names []string
	for _, format := range results.Formats() {
		names = append(names, string(format))
	}
	last := len(names) - 1
	f.StringVar(to, "format", string(results.Table), "output `format`: "+strings.Join(names[:last], ", ")+" or "+names[last])
	a.AddJSONFlag(f, "print each row as a line of JSON, like --format jsonl, with warnings and notes in the last row")
}

// parseFormat returns the format that --format and --json choose.
func (a *commands) parseFormat(name string) (results.Format, error) {
	format, err := results.ParseFormat(name)
	switch {
	case err != nil || !a.JSON || format == results.JSON:
		return format, err
	case format == results.Table || format == results.JSONL:
		return results.JSONL, nil
	}
	return "", fmt.Errorf("--json cannot be combined with --format %s\nhint: remove one of them", format)
}

// attachMessagesToJSONRows calls write, and adds its messages to the rows if --json was given. Without --json, and for the single array of
// --format json, the output has only the rows.
func (a *commands) attachMessagesToJSONRows(formatName string, write func() error) error {
	if format, err := a.parseFormat(formatName); err != nil || !a.JSON || format != results.JSONL {
		return write()
	}
	return a.PrintRows(write)
}

// printResultWarnings prints the warnings that affect the results of a sweep. Every command that ranks or compares trials calls it, or
// printQueryWarnings.
func (a *commands) printResultWarnings(st *sweeps.SweepStatus, prefix string) {
	for _, w := range st.AllWarnings.ShownWithResults() {
		a.PrintWarning(prefix, w)
	}
}

// printBriefWarnings prints some of the warnings that affect the results, without the hints that the run has already given. With --json,
// programs get all warnings and hints.
func (a *commands) printBriefWarnings(st *sweeps.SweepStatus, prefix string, isShown func(sweeps.Warning) bool) {
	if a.JSON {
		a.printResultWarnings(st, prefix)
		return
	}
	hasMore := false
	for _, w := range st.AllWarnings.ShownWithResults() {
		hasMore = hasMore || !isShown(w) || w.Fix != ""
		if isShown(w) {
			w.Fix = ""
			a.PrintWarning(prefix, w)
		}
	}
	if hasMore {
		a.Note("hint: `swath status %s` shows all warnings and their fixes", shell.Quote(st.Name))
	}
}

// printQueryWarnings is printBriefWarnings for a query, which also says if the objective has no value, and lists the candidates if it is ambiguous.
func (a *commands) printQueryWarnings(ctx context.Context, cl *home.Client, set *query.SweepSet) {
	for i, st := range set.Sweeps {
		file := set.Files[i]
		prefix := ""
		shown := *st
		switch {
		case len(set.Sweeps) > 1:
			prefix = st.Name + ": "
		case st.MayBe.WithholdWinner() && !a.JSON:
			shown.AllWarnings = st.AllWarnings.WithoutKind(sweeps.WarnAmbiguous)
			a.Note("%s", analysis.AmbiguityText(st.Name, file.Objective.Name, file.IsDerived(file.Objective.Name), st.MayBe))
		}
		a.printBriefWarnings(&shown, prefix, func(sweeps.Warning) bool { return true })
		for _, w := range progress.MissingMetricWarnings(ctx, cl, st, file) {
			a.PrintWarning(prefix, w)
		}
	}
}

// writtenFileJSON is the JSON output of a command that writes a file or a directory.
type writtenFileJSON struct {
	Path    string `json:"path"`
	Caption string `json:"caption,omitempty"`
	Figures string `json:"figures,omitempty"` // the directory with the figures of a Markdown report
}

// printIfJSON prints an object if --json was given.
func (a *commands) printIfJSON(object any) error {
	if !a.JSON {
		return nil
	}
	return a.PrintJSON(object)
}
