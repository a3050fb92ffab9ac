package plot

import (
	"image"
	"strings"

	"gonum.org/v1/plot/vg"
)

// Images are pictures in rows and columns.
type Images struct {
	// Rows are the names beside the rows, Columns those above the columns. A name may have several lines. There may be
	// no names of rows.
	Rows, Columns []string
	// Cells are the pictures by row and column; nil where there is none.
	Cells [][]image.Image
}

const (
	gap      = 3   // between pictures, in points
	lineStep = 1.2 // line height of names, relative to the font size
)

// rowLabelWidth is the room that the names of the rows take.
func (f Images) rowLabelWidth(p *page, width vg.Length) vg.Length {
	left := vg.Length(0)
	for _, name := range f.Rows {
		for line := range strings.SplitSeq(name, "\n") {
			left = max(left, p.textWidth(line))
		}
	}
	return min(left, width/4)
}

// rowHeight returns the height of a row: the height of its tallest picture, or of its name. left is the width of the
// row names, and width is the width of a column.
func (f Images) rowHeight(p *page, row int, left, width vg.Length) vg.Length {
	height := vg.Length(0)
	if row < len(f.Rows) {
		height = p.fontSize * lineStep * vg.Length(len(p.wrap(f.Rows[row], left)))
	}
	for _, img := range f.Cells[row] {
		if img != nil && !img.Bounds().Empty() {
			height = max(height, width*vg.Length(img.Bounds().Dy())/vg.Length(img.Bounds().Dx()))
		}
	}
	return height
}

// headerHeight is the room that the names of the columns take.
func (f Images) headerHeight(p *page, column vg.Length) vg.Length {
	lines := 0
	for _, name := range f.Columns {
		lines = max(lines, len(p.wrap(name, column)))
	}
	return p.fontSize * (lineStep*vg.Length(lines) + 0.4)
}

// columnLayout returns the width of the row names, the start of the first column, and the width of a column.
func (f Images) columnLayout(p *page, width vg.Length) (left, from, column vg.Length) {
	left = f.rowLabelWidth(p, width)
	if left > 0 {
		from = left + p.fontSize*0.8
	}
	return left, from, (width-from+gap)/vg.Length(max(len(f.Columns), 1)) - gap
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
	return min(limit, column*float64(max(len(f.Columns), 1)))
}

func (f Images) height(size Page) float64 {
	p := &page{fontSize: vg.Length(size.Font)}
	left, _, column := f.columnLayout(p, vg.Length(size.Width)-2*pageMargin)
	total := f.headerHeight(p, column) + 2*pageMargin
	for i := range f.Cells {
		total += f.rowHeight(p, i, left, column) + gap
	}
	return float64(total)
}

func (f Images) paint(p *page) bool {
	width := p.Max.X - p.Min.X
	left, from, column := f.columnLayout(p, width)
	for i, name := range f.Columns {
		middle := p.Min.X + from + vg.Length(i)*(column+gap) + column/2
		p.drawWrappedText(name, column, vg.Point{X: middle, Y: p.Max.Y - p.fontSize}, -0.5)
	}
	drawn := false
	y := p.Max.Y - f.headerHeight(p, column)
	for i, row := range f.Cells {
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
	for _, line := range p.wrap(name, width) {
		p.drawText(p.shorten(line, width), at, black, align, 0)
		at.Y -= p.fontSize * lineStep
	}
}
