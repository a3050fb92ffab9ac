package app

import (
	"fmt"
	"os"
	"strings"

	"swath/cli/console"
	"swath/results/tabular"
	"swath/sweeps/spec"
)

// SweepSource is what messages need in order to point at an error in a sweep file.
type SweepSource struct {
	Lines []string
	Call  string // replaces the file's name and position if a program generated the file

	flagsByLine map[int]string // for the lines that flags have rewritten, whose columns mean nothing to the user
}

// MarkRewrittenLines makes messages name some flags, instead of a position in a line that they have changed.
func (s *SweepSource) MarkRewrittenLines(before, after []string, flags string) {
	s.flagsByLine = map[int]string{}
	for i, line := range after {
		if i >= len(before) || line != before[i] {
			s.flagsByLine[i+1] = flags
		}
	}
}

// ErrorPosition returns the location of an error: file:line:column, or the call that generated the file.
func (a *App) ErrorPosition(e *spec.FileError) string {
	if a.LastFile.Call != "" {
		return a.LastFile.Call
	}
	if flags := a.LastFile.flagsByLine[e.Line]; flags != "" {
		return e.File + " with " + flags
	}
	return fmt.Sprintf("%s:%d:%d", e.File, e.Line, e.Column)
}

// How many characters of a line are shown around a mistake.
const (
	excerptRunesBefore = 60
	excerptRunesAfter  = 40
)

// SourceExcerpt shows a line of the sweep file, and a caret under the column.
func (a *App) SourceExcerpt(line, column int) []string {
	if line > len(a.LastFile.Lines) || a.LastFile.flagsByLine[line] != "" {
		return nil
	}
	text := []rune(a.LastFile.Lines[line-1])
	at := min(column-1, len(text))
	from, to := 0, len(text)
	before, after := "", ""
	if at > excerptRunesBefore {
		from, before = at-excerptRunesBefore, "…"
	}
	if to > at+excerptRunesAfter {
		to, after = at+excerptRunesAfter, "…"
	}
	if strings.TrimSpace(string(text)) == "" {
		return nil
	}
	show := func(part []rune) string { return tabular.Clean(strings.ReplaceAll(string(part), "\t", "    ")) }
	before += show(text[from:at])
	caret := "^"
	if console.CanRedraw(a.Stderr) && os.Getenv("NO_COLOR") == "" {
		caret = "\x1b[1;31m^\x1b[0m"
	}
	return []string{
		fmt.Sprintf("%5d | %s%s%s", line, before, show(text[at:to]), after),
		strings.Repeat(" ", 5) + " | " + strings.Repeat(" ", tabular.Width(before)) + caret,
	}
}
