package plot

import (
	"image"
	"sort"
	"strings"

	"gonum.org/v1/plot/vg"

	"swath/results/tabular"
)

// Images are pictures in rows and columns.
type Images struct {
	// Rows are the names beside the rows, Columns those above the columns. A name may have several lines. There may be
	// no names of rows. If Columns has more names than a row has cells, they continue above the following rows.
	Rows, Columns []string
	// Cells are the pictures by row and column; nil where there is none.
	Cells [][]image.Image
}

const (
	gap       = 3   // between pictures, in points
	lineStep  = 1.2 // line height of names, relative to the font size
	headerGap = 0.4 // below the names of columns, relative to the font size
)

// columnCount returns the number of pictures side by side.
func (f Images) columnCount() int {
	if len(f.Cells) == 0 {
		return 1
	}
	return max(len(f.Cells[0]), 1)
}

// header returns the names above a row.
func (f Images) header(row int) []string {
	rest := f.Columns[min(row*f.columnCount(), len(f.Columns)):]
	return rest[:min(f.columnCount(), len(rest))]
}

// rowLabelWidth is the room that the names of the rows take.
func (f Images) rowLabelWidth(p *page, width vg.Length) vg.Length {
	const maxShare = 0.4 // of the width
	left := vg.Length(0)
	for _, name := range f.Rows {
		for _, line := range p.wrapLabel(name, width*maxShare) {
			left = max(left, p.textWidth(line))
		}
	}
	return left
}

// rowHeight returns the height of a row: the height of its tallest picture, or of its name. left is the width of the
// row names, and width is the width of a column.
func (f Images) rowHeight(p *page, row int, left, width vg.Length) vg.Length {
	height := vg.Length(0)
	if row < len(f.Rows) {
		height = p.fontSize * lineStep * vg.Length(len(p.wrapLabel(f.Rows[row], left)))
		height += p.fontSize / 2 // separates names that are taller than their pictures
	}
	for _, img := range f.Cells[row] {
		if img != nil && !img.Bounds().Empty() {
			height = max(height, width*vg.Length(img.Bounds().Dy())/vg.Length(img.Bounds().Dx()))
		}
	}
	return height
}

// headerHeight is the room that the names above a row take.
func (f Images) headerHeight(p *page, row int, column vg.Length) vg.Length {
	lines := 0
	for _, name := range f.header(row) {
		lines = max(lines, len(p.wrapLabel(name, column)))
	}
	if lines == 0 {
		return 0
	}
	if row > 0 { // an empty line shows that the names belong to the pictures below them
		lines++
	}
	return p.fontSize * (lineStep*vg.Length(lines) + headerGap)
}

// columnLayout returns the width of the row names, the start of the first column, and the width of a column.
func (f Images) columnLayout(p *page, width vg.Length) (left, from, column vg.Length) {
	left = f.rowLabelWidth(p, width)
	if left > 0 {
		from = left + p.fontSize*0.8
	}
	return left, from, (width-from+gap)/vg.Length(f.columnCount()) - gap
}

// Width returns the width of a page, in points, on which no picture is much larger than its pixels allow. It does not exceed limit.
func (f Images) Width(limit float64) float64 {
	column := 150.0 // so that tiny pictures can be recognised
	for _, row := range f.Cells {
		for _, img := range row {
			if img != nil {
				column = max(column, 0.75*float64(img.Bounds().Dx())) // a pixel of a web page
			}
		}
	}
	return min(limit, column*float64(f.columnCount()))
}

func (f Images) height(size Page) float64 {
	p := &page{fontSize: vg.Length(size.Font)}
	left, _, column := f.columnLayout(p, vg.Length(size.Width)-2*pageMargin)
	total := vg.Length(2 * pageMargin)
	for i := range f.Cells {
		total += f.headerHeight(p, i, column) + f.rowHeight(p, i, left, column) + gap
	}
	return float64(total)
}

func (f Images) paint(p *page) bool {
	width := p.Max.X - p.Min.X
	left, from, column := f.columnLayout(p, width)
	drawn := false
	y := p.Max.Y
	for i, row := range f.Cells {
		y -= f.headerHeight(p, i, column)
		for j, name := range f.header(i) {
			middle := p.Min.X + from + vg.Length(j)*(column+gap) + column/2
			top := y + p.fontSize*(lineStep*vg.Length(len(p.wrapLabel(name, column)))+headerGap)
			p.drawWrappedText(name, column, vg.Point{X: middle, Y: top - p.fontSize}, -0.5)
		}
		rowHeight := f.rowHeight(p, i, left, column)
		if i < len(f.Rows) {
			p.drawWrappedText(f.Rows[i], left, vg.Point{X: p.Min.X, Y: y - p.fontSize}, 0)
		}
		for j, img := range row {
			if img == nil || img.Bounds().Empty() {
				continue
			}
			drawn = true
			x := p.Min.X + from + vg.Length(j)*(column+gap)
			height := column * vg.Length(img.Bounds().Dy()) / vg.Length(img.Bounds().Dx())
			p.DrawImage(vg.Rectangle{Min: vg.Point{X: x, Y: y - height}, Max: vg.Point{X: x + column, Y: y}}, img)
		}
		y -= rowHeight + gap
	}
	return drawn
}

// drawWrappedText writes the lines of a name below each other, the first at the point.
func (p *page) drawWrappedText(name string, width vg.Length, at vg.Point, align float64) {
	for _, line := range p.wrapLabel(name, width) {
		p.drawText(line, at, black, align, 0)
		at.Y -= p.fontSize * lineStep
	}
}

// wrapLabel breaks a label into lines of a width. It does not shorten them, because labels often differ only at their ends.
func (p *page) wrapLabel(label string, width vg.Length) (lines []string) {
	for line := range strings.SplitSeq(label, "\n") {
		for rest := tabular.Clean(measuredPrefix(line)); rest != ""; {
			first := p.firstLine(rest, width)
			lines = append(lines, strings.TrimSpace(first))
			rest = rest[len(first):]
		}
	}
	return lines
}

// firstLine returns a prefix of s that fits a width, but at least one letter. It prefers to end before a value, and else between words.
func (p *page) firstLine(s string, width vg.Length) string {
	if p.textWidth(s) <= width {
		return s
	}
	letters := []rune(s)
	fitting := sort.Search(len(letters), func(n int) bool { return p.textWidth(strings.TrimSpace(string(letters[:n+1]))) > width })
	line := string(letters[:max(fitting, 1)])
	for _, separators := range []string{"=", " _/,", "-", "."} {
		if at := strings.LastIndexAny(line, separators); at > 0 {
			return line[:at+1]
		}
	}
	return line
}
