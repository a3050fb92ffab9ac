package command

import (
	"strings"

	"swath/internal/lazyregexp"
)

// This file changes the source of a program so that a sweep can set its constants.

// sourceChange lets a program read a constant from outside: in words, and as an edit of the file that is started.
type sourceChange struct {
	advice string
	edit   lineEdit
}

// lineEdit replaces text in a line. The line is 0 if the change must be made manually.
type lineEdit struct {
	line       int
	old, new   string
	option     string // a statement that declares an option, to put before another line; empty if the program reads its environment
	optionLine int
}

// constantEdit returns the edit that puts an expression in place of a constant's value; none if it is not sure.
func (s *source) constantEdit(c constant, expression string, sure bool) lineEdit {
	e := lineEdit{old: c.key + c.value, new: c.key + expression}
	if sure {
		e.line = s.lineAt(c.offset)
	}
	return e
}

// topLevelStatement matches the beginnings of statements that are in no other.
var topLevelStatement = lazyregexp.New(`(?m)^[A-Za-z_]`)

// enclosingDefinition returns where the function or the class begins that a place is in; -1 if it is in none.
func (s *source) enclosingDefinition(at int) int {
	begin := -1
	for _, m := range topLevelStatement().FindAllStringIndex(s.code()[:at], -1) {
		begin = m[0]
	}
	if begin >= 0 && (strings.HasPrefix(s.code()[begin:], "def ") || strings.HasPrefix(s.code()[begin:], "async def ") || strings.HasPrefix(s.code()[begin:], "class ")) {
		return begin
	}
	return -1
}

var (
	importsOS   = lazyregexp.New(`(?m)^import os[ \t]*(?:[,;#\r]|$)`)
	firstImport = lazyregexp.New(`(?m)^(?:import|from[ \t]+(?:[^_]|_[^_])\S*[ \t]+import)[ \t]`)
)

// ParameterizeSource returns the source of the file that is started, changed so that the program reads these parameters, and the lines that change, as
// diff shows them. Without the parameters, the program runs as before. There are no lines if the change must be made manually.
func (p *Program) ParameterizeSource(text string, names []string) (changed string, diff []string) {
	lines := strings.SplitAfter(text, "\n")
	newline := "\n"
	if strings.Contains(text, "\r\n") {
		newline = "\r\n"
	}
	firstEditedLine := len(lines)
	needsOS := false
	insertions := map[int]string{} // what to put before a line
	for _, name := range names {
		edit := p.constantChanges[strings.ToLower(name)].edit
		if edit.line == 0 || edit.line > len(lines) || strings.Count(lines[edit.line-1], edit.old) != 1 {
			return "", nil
		}
		lines[edit.line-1] = strings.Replace(lines[edit.line-1], edit.old, edit.new, 1)
		firstEditedLine = min(firstEditedLine, edit.line)
		if edit.option == "" {
			needsOS = true
			continue
		}
		at := lines[edit.optionLine-1]
		insertions[edit.optionLine] += at[:len(at)-len(strings.TrimLeft(at, " \t"))] + edit.option + newline
	}

	// os must be imported before the first edited line.
	s := &source{text: text}
	if at := importsOS().FindStringIndex(s.code()); needsOS && (at == nil || s.lineAt(at[0]) >= firstEditedLine) {
		at = firstImport().FindStringIndex(s.code())
		if at == nil || s.lineAt(at[0]) >= firstEditedLine {
			return "", nil
		}
		insertions[s.lineAt(at[0])] = "import os" + newline
	}

	for i, original := range strings.SplitAfter(text, "\n") {
		for line := range strings.Lines(insertions[i+1]) {
			diff = append(diff, "+"+strings.TrimRight(line, "\r\n"))
		}
		if lines[i] != original {
			diff = append(diff, "-"+strings.TrimRight(original, "\r\n"), "+"+strings.TrimRight(lines[i], "\r\n"))
		}
		lines[i] = insertions[i+1] + lines[i]
	}
	return strings.Join(lines, ""), diff
}
