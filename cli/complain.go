package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"swath/results/tabular"
	"swath/sweeps/spec"
)

// formatError formats an error for the user. Each mistake in a sweep file has a line that begins with file:line:column,
// so that editors find the place. The line of the file follows. Any other error is one line.
func (a *app) formatError(err error) string {
	var all spec.FileErrors
	var one *spec.FileError
	switch {
	case errors.As(err, &all):
	case errors.As(err, &one):
		all = spec.FileErrors{one}
	default:
		return a.withConnFlags("swath: " + tabular.Clean(oneLine(err)))
	}
	var out []string
	for i, e := range all {
		out = append(out, a.withConnFlags(tabular.Clean(a.errorPosition(e)+": "+e.Message)))
		if a.lastFile.call == "" && (i+1 == len(all) || e.Line != all[i+1].Line || e.Column != all[i+1].Column) {
			out = append(out, a.quoteLine(e.Line, e.Column)...)
		}
	}
	return strings.Join(out, "\n")
}

// errorPosition returns where a mistake is: file:line:column, or the call that wrote the file.
func (a *app) errorPosition(e *spec.FileError) string {
	if a.lastFile.call != "" {
		return a.lastFile.call
	}
	return fmt.Sprintf("%s:%d:%d", e.File, e.Line, e.Column)
}

// How many characters of a line are shown around a mistake.
const (
	shownBefore = 60
	shownAfter  = 40
)

// quoteLine shows a line of the sweep file, and a caret under the column.
func (a *app) quoteLine(line, column int) []string {
	if line > len(a.lastFile.lines) {
		return nil
	}
	text := []rune(a.lastFile.lines[line-1])
	at := min(column-1, len(text))
	from, to := 0, len(text)
	before, after := "", ""
	if at > shownBefore {
		from, before = at-shownBefore, "…"
	}
	if to > at+shownAfter {
		to, after = at+shownAfter, "…"
	}
	if strings.TrimSpace(string(text)) == "" {
		return nil
	}
	show := func(part []rune) string { return tabular.Clean(strings.ReplaceAll(string(part), "\t", "    ")) }
	before += show(text[from:at])
	caret := "^"
	if canRedraw(a.stderr) && os.Getenv("NO_COLOR") == "" {
		caret = "\x1b[1;31m^\x1b[0m"
	}
	return []string{
		fmt.Sprintf("%5d | %s%s%s", line, before, show(text[at:to]), after),
		strings.Repeat(" ", 5) + " | " + strings.Repeat(" ", tabular.Width(before)) + caret,
	}
}
