package tabular

import (
	"io"
	"slices"
	"strings"
)

// Column is a column of a table. Its cells are lines that Clean returned.
type Column struct {
	Head         string
	Cells        []string
	Right        bool // aligned right, as numbers are
	NeverShorten bool // never shortened, because a part of it is useless: a number, an id
	// Rank says which columns to leave out of a table that is too wide: the highest rank first, and the last
	// column among equal ranks. Columns of rank 0 always stay.
	Rank int

	width   int
	dropped bool // left out
}

// identifierHeads are the heads of the columns whose cells users pass to other commands.
var identifierHeads = []string{"NAME", "ID", "TRIAL", "WORKER", "HOST", "TARGET"}

// Columns makes columns from rows of any text. The first column and the names always stay. Identifiers and short texts, such as
// times, are never shortened.
func Columns(heads []string, rows [][]string) []Column {
	const short = 20
	columns := make([]Column, len(heads))
	for i, h := range heads {
		c := Column{Head: Clean(h), Rank: min(i, 1)}
		for _, row := range rows {
			c.Cells = append(c.Cells, Clean(row[i]))
		}
		c.measure()
		c.NeverShorten = c.width <= short || slices.Contains(identifierHeads, h)
		if h == "NAME" {
			c.Rank = 0
		}
		columns[i] = c
	}
	return columns
}

// gap is between the columns of a table.
const gap = "  "

// Write prints a table, at most limit cells wide unless limit is 0. It shortens texts to make the table fit. If
// that is not enough, it leaves out columns, and names them below the table. Only columns of rank 0 can exceed the limit.
func Write(w io.Writer, columns []Column, limit int) error {
	lines, dropped := Lines(columns, limit)
	if len(dropped) > 0 {
		lines = append(lines, Wrap(droppedLabel+" "+strings.Join(dropped, ", "), max(limit, len(droppedLabel)))...)
	}
	return writeLines(w, lines)
}

// WriteFitting is like [Write], but does not name the columns that it leaves out.
func WriteFitting(w io.Writer, columns []Column, limit int) error {
	lines, _ := Lines(columns, limit)
	return writeLines(w, lines)
}

func writeLines(w io.Writer, lines []string) error {
	for _, l := range lines {
		if _, err := io.WriteString(w, l+"\n"); err != nil {
			return err
		}
	}
	return nil
}

// Lines returns the lines of a table as Write prints it, and the heads of the columns that are left out. There
// is no line of heads if no column has one.
func Lines(columns []Column, limit int) (lines, dropped []string) {
	first := 0
	for i := range columns {
		columns[i].measure()
		if columns[i].Head != "" {
			first = -1 // row -1 is the line of heads
		}
	}
	columns, dropped = fitColumns(columns, limit)
	for i, c := range columns {
		columns[i].Cells = ShortenAll(c.Cells, c.width)
	}
	var line strings.Builder
	for row := first; len(columns) > 0 && row < len(columns[0].Cells); row++ {
		line.Reset()
		for i, c := range columns {
			if i > 0 {
				line.WriteString(gap)
			}
			if row < 0 {
				line.WriteString(c.pad(c.Head))
			} else {
				line.WriteString(c.pad(c.Cells[row]))
			}
		}
		lines = append(lines, strings.TrimRight(line.String(), " "))
	}
	return lines, dropped
}

func (c *Column) measure() {
	c.width = Width(c.Head)
	for _, s := range c.Cells {
		c.width = max(c.width, Width(s))
	}
}

func (c *Column) pad(cell string) string { return Pad(Shorten(cell, c.width), c.width, c.Right) }

// Pad fills s with spaces up to a width. The spaces are in front of s if it is aligned right.
func Pad(s string, width int, right bool) string {
	space := strings.Repeat(" ", max(0, width-Width(s)))
	if right {
		return space + s
	}
	return s + space
}

// Texts may be shortened to make a table fit. Columns of rank 2 and above are left out before texts become
// narrower than comfortableTextWidth. Columns of rank 1 are left out before texts become narrower than minTextWidth.
const (
	comfortableTextWidth = 16
	minTextWidth         = 8
)

// minWidth returns the least width of the column, if texts may be shortened to the given width.
func (c *Column) minWidth(textWidth int) int {
	if c.NeverShorten {
		return c.width
	}
	return min(c.width, textWidth)
}

// fitColumns chooses the columns that fit into the limit, and returns the heads of the others.
func fitColumns(columns []Column, limit int) (kept []Column, dropped []string) {
	if limit <= 0 {
		return columns, nil
	}
	dropColumns(columns, limit, comfortableTextWidth, 2)
	dropColumns(columns, limit, minTextWidth, 1)
	for _, c := range columns {
		if c.dropped && c.Head != "" {
			dropped = append(dropped, c.Head)
		}
		if !c.dropped {
			kept = append(kept, c)
		}
	}
	shrinkTextColumns(kept, limit)
	return kept, dropped
}

// dropColumns leaves out columns of the given rank and above, until the others fit into the limit with texts
// shortened to the given width.
func dropColumns(columns []Column, limit, textWidth, rank int) {
	need := -len(gap)
	for _, c := range columns {
		if !c.dropped {
			need += len(gap) + c.minWidth(textWidth)
		}
	}
	for need > limit {
		next := -1
		for i, c := range columns {
			if !c.dropped && c.Rank >= rank && (next < 0 || c.Rank >= columns[next].Rank) {
				next = i
			}
		}
		if next < 0 {
			return
		}
		columns[next].dropped = true
		need -= len(gap) + columns[next].minWidth(textWidth)
	}
}

// shrinkTextColumns narrows the widest columns of text until the table fits.
func shrinkTextColumns(columns []Column, limit int) {
	total := -len(gap)
	for _, c := range columns {
		total += len(gap) + c.width
	}
	for ; total > limit; total-- {
		widest := -1
		for i, c := range columns {
			if c.width > c.minWidth(minTextWidth) && (widest < 0 || c.width > columns[widest].width) {
				widest = i
			}
		}
		if widest < 0 {
			return
		}
		columns[widest].width--
	}
}

// droppedLabel is never wrapped, so that IsAbridged finds it.
const droppedLabel = "columns that do not fit:"

// IsAbridged reports whether a printed table has dropped a column or shortened a cell.
func IsAbridged(table string) bool {
	return strings.Contains(table, "\n"+droppedLabel) || strings.Contains(table, "…")
}
