package results

import (
	"bufio"
	"fmt"
	"strings"
	"unicode"

	"swath/results/tabular"
)

var markdownMarkup = markup{escape: EscapeMarkdown, number: "%s", plusMinus: " ± ", bold: "**%s**", headingSuffixes: uncertaintySuffixes}

// writeMarkdown prints the grid as a table of GitHub's Markdown.
func (g *tableBuffer) writeMarkdown(w *bufio.Writer) error {
	g.applyLabels()
	writeMarkdown(w, g.columnsWithUncertainties(markdownMarkup))
	return w.Flush() // it returns the first error of the writer
}

// writeMarkdown prints columns whose cells are Markdown.
func writeMarkdown(w *bufio.Writer, columns []tabular.Column) {
	widths := make([]int, len(columns))
	for i, c := range columns {
		widths[i] = max(3, tabular.Width(c.Head))
		for _, cell := range c.Cells {
			widths[i] = max(widths[i], tabular.Width(cell))
		}
	}
	for row := -2; row < rowCount(columns); row++ { // -2 is the header, -1 the rule below it
		for i, c := range columns {
			cell := c.Head
			switch {
			case row == -1 && c.Right:
				cell = strings.Repeat("-", widths[i]-1) + ":"
			case row == -1:
				cell = strings.Repeat("-", widths[i])
			case row >= 0:
				cell = c.Cells[row]
			}
			edge := "| "
			if i > 0 {
				edge = " | "
			}
			fmt.Fprint(w, edge, tabular.Pad(cell, widths[i], c.Right))
		}
		fmt.Fprint(w, " |\n")
	}
}

// EscapeMarkdown escapes s so that Markdown shows it literally. Characters that are common in names and values, as in
// learning_rate and [64,32], are escaped only where they would have a meaning, because users read the source, too.
func EscapeMarkdown(s string) string {
	if !strings.ContainsAny(s, "\\`*_]<|~$&") {
		return s
	}
	var b strings.Builder
	runes := []rune(s)
	word := func(i int) bool {
		return i >= 0 && i < len(runes) && (unicode.IsLetter(runes[i]) || unicode.IsDigit(runes[i]))
	}
	for i, r := range runes {
		switch r {
		case '\\', '`', '*', '<', '|', '~', '$':
			b.WriteByte('\\')
		case '_':
			if !word(i-1) || !word(i+1) {
				b.WriteByte('\\')
			}
		case ']': // it ends the text of a link; a list is harmless
			if i+1 < len(runes) && runes[i+1] == '(' {
				b.WriteByte('\\')
			}
		case '&':
			if word(i+1) || (i+1 < len(runes) && runes[i+1] == '#') {
				b.WriteByte('\\')
			}
		}
		b.WriteRune(r)
	}
	return b.String()
}
