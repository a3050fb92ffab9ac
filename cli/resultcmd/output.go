package resultcmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"swath/cli/home"
	"swath/cli/progress"
	"swath/cli/query"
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

// printQueryWarnings is printResultWarnings for a query, which also says if the objective has no value, and lists the candidates if it is ambiguous.
func (a *commands) printQueryWarnings(ctx context.Context, cl *home.Client, set *query.SweepSet) {
	for i, st := range set.Sweeps {
		file := set.Files[i]
		prefix := ""
		list := st.AllWarnings.ShownWithResults()
		switch {
		case len(set.Sweeps) > 1:
			prefix = st.Name + ": "
		case st.MayBe.WithholdWinner() && !a.JSON:
			list = list.WithoutKind(sweeps.WarnAmbiguous)
			a.Note("%s", analysis.AmbiguityText(st.Name, file.Objective.Name, file.IsDerived(file.Objective.Name), st.MayBe))
		}
		list = append(list, progress.MissingMetricWarnings(ctx, cl, st, file)...)
		for _, w := range list {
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
