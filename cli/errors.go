package cli

import (
	"errors"
	"strings"

	"swath/cli/console"
	"swath/results/tabular"
	"swath/sweeps/spec"
)

// formatError formats an error for the user. Each mistake in a sweep file has a line that begins with file:line:column,
// so that editors find the place. The line of the file follows. Any other error is one line, and a hint is another.
func (a *invocation) formatError(err error) string {
	var all spec.FileErrors
	var one *spec.FileError
	switch {
	case errors.As(err, &all):
	case errors.As(err, &one):
		all = spec.FileErrors{one}
	default:
		return a.WithConnFlags("swath: " + strings.ReplaceAll(tabular.Clean(console.OneLine(err)), "; hint: ", "\nhint: "))
	}
	var out []string
	for i, e := range all {
		out = append(out, a.WithConnFlags(tabular.Clean(a.ErrorPosition(e)+": "+e.Message)))
		if a.LastFile.Call == "" && (i+1 == len(all) || e.Line != all[i+1].Line || e.Column != all[i+1].Column) {
			out = append(out, a.QuoteLine(e.Line, e.Column)...)
		}
	}
	return strings.Join(out, "\n")
}
