package results

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"swath/results/tabular"
)

// TextColumn is a column whose cells are already formatted. The cells of a right-aligned column are numbers, such as 0.941 ± 0.002.
type TextColumn struct {
	tabular.Column
	Bold  []bool   // by row; may be nil
	Marks []string // footnote marks, by row; may be nil
}

// ForTerminal returns the column for a terminal. The marks follow the numbers, which stay aligned.
func (c TextColumn) ForTerminal() tabular.Column {
	width := 0
	for _, marks := range c.Marks {
		width = max(width, tabular.Width(marks))
	}
	c.Cells = slices.Clone(c.Cells)
	if width > 0 {
		c.Head += strings.Repeat(" ", width)
		for i, marks := range c.Marks {
			c.Cells[i] += tabular.Pad(marks, width, false)
		}
	}
	return c.Column
}

var latexMarks = strings.NewReplacer("†", `\dag{}`, "‡", `\ddag{}`, "§", `\S{}`, "¶", `\P{}`)

// WriteTextTable prints columns as Markdown or LaTeX, followed by a note. In LaTeX, the note is a comment.
func WriteTextTable(w io.Writer, format Format, columns []TextColumn, note string) error {
	m := markdownMarkup
	if format == LaTeX {
		m = latexMarkup
	}
	marked := make([]tabular.Column, len(columns))
	for i, c := range columns {
		marked[i] = tabular.Column{Head: m.escape(c.Head), Right: c.Right}
		for row, cell := range c.Cells {
			if !c.Right || cell == "" || cell == missingCell {
				marked[i].Cells = append(marked[i].Cells, m.escape(strings.ReplaceAll(cell, " ± ", " +/- ")))
				continue
			}
			cell = strings.ReplaceAll(cell, " ± ", m.plusMinus)
			if c.Bold != nil && c.Bold[row] {
				cell = fmt.Sprintf(m.bold, cell)
			}
			cell = fmt.Sprintf(m.number, cell)
			switch {
			case c.Marks == nil || c.Marks[row] == "": // no footnote
			case format == LaTeX:
				cell += `\textsuperscript{` + latexMarks.Replace(c.Marks[row]) + "}"
			default:
				cell += c.Marks[row]
			}
			marked[i].Cells = append(marked[i].Cells, cell)
		}
	}
	b := bufio.NewWriter(w)
	if format == LaTeX {
		writeLatex(b, marked)
		fmt.Fprintf(b, "%% %s\n", latexMarks.Replace(escapeLatex(note)))
	} else {
		writeMarkdown(b, marked)
		fmt.Fprintf(b, "\n%s\n", EscapeMarkdown(note))
	}
	return b.Flush() // it returns the first error of the writer
}
