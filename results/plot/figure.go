package plot

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/results/tabular"
)

// This file defines a figure, and draws it in a terminal with braille characters, each of which has 2 × 4 dots. chart.go draws it in files.

// Figure is what to draw.
type Figure struct {
	X, Y   Axis
	Series []Series
	// Legend says what the labels of the series are, such as the name of a parameter. Ordered says that the
	// labels ascend from the first series to the last.
	Legend  string
	Ordered bool
	// HueCount is set if the hues stand for that many values. A hue then has the same color whichever others the figure lacks.
	HueCount int
}

// Axis describes one of the axes.
type Axis struct {
	Label        string
	Log          bool // a logarithmic scale; by default, numbers that are not positive are left out
	IntegerTicks bool // only integers get ticks
	// KeepsNonPositive gives the numbers that are not positive a tick of their own, before a logarithmic scale begins.
	KeepsNonPositive bool
	// Names are the labels at 0, 1, 2 and so on, if the values are not numbers.
	Names []string
	// Marks are the values that get ticks if there is room for all of them. Otherwise round numbers get ticks.
	Marks []float64
}

// Series are points that belong together.
type Series struct {
	Label  string // stands beside the last point; empty for none
	Line   bool   // the points are joined, in their order
	Points []Point

	// The rest is for figures in files.

	Dots       bool   // the points of a line are marked
	Spread     []Span // the uncertainty of the points: a band around a line, a bar at a dot
	Background bool   // the series is there for comparison, behind the others and without a label
	// Reference marks a level to compare with, such as a baseline. It is dark gray, and takes no color from the others.
	Reference bool
	Style     int  // selects the dashes and the shape of the dots; 0 is solid and round
	Hue       int  // series of the same hue share a color; 0 for a color of its own
	Mark      Mark // how dots are drawn
}

// Mark says how the trials ended that the dots of a series stand for.
type Mark int

// The marks. The dashboard has the same ones.
const (
	Full  Mark = iota // finished
	Ring              // stopped early
	Cross             // diverged
)

// Span is an interval of values at X.
type Span struct{ X, Low, High float64 }

// Point is a point of a figure. A point with an infinity or NaN interrupts the line.
type Point struct{ X, Y float64 }

// Size is the room that a figure has, in cells of the terminal.
type Size struct {
	Width, Height int
	Color         bool // series have colors, by escape sequences
}

// terminalColors are colors that color-blind readers can distinguish too, on dark and on light backgrounds.
var terminalColors = []int{33, 208, 36, 175, 166, 244}

const (
	minWidth, minHeight = 10, 4 // of the canvas: a smaller one shows nothing
	maxLabelWidth       = 16
)

// HasCurve reports whether any series has a line to draw, and not only a point.
func (f Figure) HasCurve() bool {
	return slices.ContainsFunc(f.Series, func(s Series) bool { return s.Line && len(s.Points) > 1 })
}

// scalesOfPoints returns scales that cover the points which can be plotted.
func (f Figure) scalesOfPoints() (x, y *scale, hasPoints bool) {
	x, y = newScale(f.X), newScale(f.Y)
	for _, s := range f.Series {
		for _, p := range s.Points {
			if x.canPlot(p.X) && y.canPlot(p.Y) {
				x.extendTo(p.X)
				y.extendTo(p.Y)
				hasPoints = true
			}
		}
	}
	return x, y, hasPoints
}

// Draw returns the lines of the figure, or none if it has no point.
func (f Figure) Draw(size Size) []string {
	x, y, hasPoints := f.scalesOfPoints()
	if !hasPoints {
		return nil
	}
	height := max(size.Height-3, minHeight) // without the line of the label, the axis and its numbers
	y.chooseTicks(height, func(string) int { return 2 })
	left, right := 0, 0
	var rows []string
	for _, t := range y.ticks {
		rows = append(rows, t.label)
	}
	for i, row := range shortenRowLabels(rows, size.Width/2, tabular.Cut) {
		y.ticks[i].label = row
		left = max(left, tabular.Width(row))
	}
	for _, s := range f.Series {
		if s.Label != "" {
			right = max(right, 1+min(tabular.Width(tabular.Clean(s.Label)), maxLabelWidth))
		}
	}
	width := max(size.Width-left-right-2, minWidth)
	x.chooseTicks(width, func(label string) int { return tabular.Width(label) + 2 })

	c := newCanvas(width, height)
	labels := make([]label, 0, len(f.Series))
	for i, s := range f.Series {
		last := f.drawSeries(c, i, s, x, y)
		if s.Label != "" && last >= 0 {
			labels = append(labels, label{text: tabular.Shorten(tabular.Clean(s.Label), maxLabelWidth), row: last, series: i})
		}
	}
	beside := placeLabels(labels, height)

	lines := []string{strings.Repeat(" ", left+1) + tabular.Cut(tabular.Clean(f.Y.Label), width)}
	for row := range height {
		number, edge := "", "│"
		for _, t := range y.ticks {
			if dotIndexAt(1-t.at, 4*height)/4 == row {
				number = t.label
				edge = "┤"
			}
		}
		line := tabular.Pad(number, left, true) + edge + c.renderRow(row, size.Color)
		if l, ok := beside[row]; ok {
			line += " " + colorize(l.text, l.series, size.Color)
		}
		lines = append(lines, strings.TrimRight(line, " "))
	}
	return append(lines, f.xAxisLines(x, left, width)...)
}

// dotIndexAt returns the index of the dot at a place from 0 to 1, in a row of so many dots.
func dotIndexAt(place float64, dots int) int {
	return min(max(int(place*float64(dots-1)+0.5), 0), dots-1)
}

// drawSeries draws the series and returns the row of its last point, -1 if it has none.
func (f Figure) drawSeries(c *canvas, i int, s Series, x, y *scale) (lastRow int) {
	last := -1
	joined := false
	var fromX, fromY int
	for _, p := range s.Points {
		if !x.canPlot(p.X) || !y.canPlot(p.Y) {
			joined = false
			continue
		}
		px := dotIndexAt(x.position(p.X), 2*c.width)
		py := dotIndexAt(1-y.position(p.Y), 4*c.height)
		switch {
		case !s.Line, len(s.Points) == 1: // one dot is hard to see
			px, py = min(px, 2*c.width-2), min(py, 4*c.height-2)
			for _, d := range [][2]int{{0, 0}, {1, 0}, {0, 1}, {1, 1}} {
				c.setDot(px+d[0], py+d[1], i)
			}
		case joined:
			c.drawLine(fromX, fromY, px, py, i)
		default:
			c.setDot(px, py, i)
		}
		fromX = px
		fromY = py
		joined = true
		last = py / 4
	}
	return last
}

// xAxisLines returns the lines below the canvas: the axis, its numbers and its label.
func (f Figure) xAxisLines(x *scale, left, width int) []string {
	axis := []rune(strings.Repeat("─", width))
	numbers := strings.Builder{}
	end := 0
	for _, t := range x.ticks {
		at := dotIndexAt(t.at, 2*width) / 2
		w := tabular.Width(t.label)
		from := min(max(at-w/2, 0), max(width-w, 0))
		if from < end || w > width {
			continue
		}
		axis[at] = '┬'
		numbers.WriteString(strings.Repeat(" ", from-numbersWidth(&numbers)) + t.label)
		end = from + w + 1
	}
	name := tabular.Cut(tabular.Clean(f.X.Label), width)
	indent := strings.Repeat(" ", left+1)
	if room := width - numbersWidth(&numbers) - tabular.Width(name); room > 1 {
		return []string{strings.Repeat(" ", left) + "└" + string(axis), indent + numbers.String() + strings.Repeat(" ", room) + name}
	}
	return []string{strings.Repeat(" ", left) + "└" + string(axis), indent + numbers.String(), indent + strings.Repeat(" ", width-tabular.Width(name)) + name}
}

func numbersWidth(b *strings.Builder) int { return tabular.Width(b.String()) }

// label is a series' name at the right edge.
type label struct {
	text        string
	row, series int
}

// placeLabels gives each label a row of its own, as near as possible to the end of its series.
func placeLabels(labels []label, height int) map[int]label {
	slices.SortStableFunc(labels, func(a, b label) int { return cmp.Compare(a.row, b.row) })
	labels = labels[:min(len(labels), height)]
	for i := range labels {
		if i > 0 {
			labels[i].row = max(labels[i].row, labels[i-1].row+1)
		}
	}
	rows := map[int]label{}
	below := height
	for _, l := range slices.Backward(labels) {
		l.row = min(l.row, below-1)
		below = l.row
		rows[l.row] = l
	}
	return rows
}

func colorize(s string, series int, useColor bool) string {
	if !useColor {
		return s
	}
	return fmt.Sprintf("\x1b[38;5;%dm%s\x1b[0m", terminalColors[series%len(terminalColors)], s)
}

// canvas is a grid of braille characters.
type canvas struct {
	width, height int
	dots          []uint8
	series        []int // the first series that drew in a character; it sets the color
}

func newCanvas(width, height int) *canvas {
	c := &canvas{width: width, height: height, dots: make([]uint8, width*height), series: make([]int, width*height)}
	for i := range c.series {
		c.series[i] = -1
	}
	return c
}

// brailleBits are the bits of a braille character's dots, by row and column.
var brailleBits = [4][2]uint8{{0x01, 0x08}, {0x02, 0x10}, {0x04, 0x20}, {0x40, 0x80}}

func (c *canvas) setDot(x, y, series int) {
	if x < 0 || y < 0 || x >= 2*c.width || y >= 4*c.height {
		return
	}
	at := y/4*c.width + x/2
	c.dots[at] |= brailleBits[y%4][x%2]
	if c.series[at] < 0 {
		c.series[at] = series
	}
}

// drawLine draws a line between two dots.
func (c *canvas) drawLine(x0, y0, x1, y1, series int) {
	steps := max(abs(x1-x0), abs(y1-y0), 1)
	for i := range steps + 1 {
		part := float64(i) / float64(steps)
		c.setDot(x0+int(math.Round(part*float64(x1-x0))), y0+int(math.Round(part*float64(y1-y0))), series)
	}
}

func abs(i int) int { return max(i, -i) }

// renderRow returns a row of the canvas.
func (c *canvas) renderRow(row int, useColor bool) string {
	var b strings.Builder
	for i := row * c.width; i < (row+1)*c.width; i++ {
		switch {
		case c.dots[i] == 0:
			b.WriteByte(' ')
		default:
			b.WriteString(colorize(string(rune(0x2800+int(c.dots[i]))), c.series[i], useColor))
		}
	}
	return b.String()
}
