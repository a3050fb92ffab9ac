package plot

import (
	"math"
	"strings"

	"gonum.org/v1/plot/vg"

	"swath/results/tabular"
)

// HeatMap shows a number for each combination of two values.
type HeatMap struct {
	X, Y  Axis   // with Names
	Label string // what the numbers are
	// Values are the numbers by row and column, the first row at the bottom. NaN stands for none.
	Values [][]float64
	// Diverged marks the pairs of values of which all trials diverged; nil if there are none.
	Diverged [][]bool
	// Less says that smaller numbers are better. The best numbers are drawn dark.
	Less bool
}

// limits are the least and the largest number; some is false if there is none.
func (h HeatMap) limits() (low, high float64, some bool) {
	low, high = math.Inf(1), math.Inf(-1)
	for _, row := range h.Values {
		for _, v := range row {
			if isFinite(v) {
				low = min(low, v)
				high = max(high, v)
				some = true
			}
		}
	}
	return low, high, some
}

// good rates a number from 0, the worst, to 1, the best.
func (h HeatMap) good(v, low, high float64) float64 {
	if low == high {
		return 0.5
	}
	if at := (v - low) / (high - low); !h.Less {
		return at
	}
	return 1 - (v-low)/(high-low)
}

// text is what a cell says: its number, "div." if all of its trials diverged, or nothing if there was none.
func (h HeatMap) text(row, column int, low, high float64) string {
	if v := h.Values[row][column]; isFinite(v) {
		return h.digits(v, low, high)
	}
	if h.Diverged != nil && h.Diverged[row][column] {
		return "div."
	}
	return ""
}

// digits prints the numbers of the map, all with the same decimals.
func (h HeatMap) digits(v, low, high float64) string {
	decimals := 0
	if spread := high - low; spread > 0 {
		decimals = max(0, 2-int(math.Floor(math.Log10(spread))))
	} else if v != 0 {
		decimals = max(0, 3-int(math.Floor(math.Log10(math.Abs(v)))))
	}
	return number(v, min(decimals, 6), false)
}

// shades show how good a number is without colours. The best is the darkest.
var shades = []string{"  ", "░░", "▒▒", "▓▓", "██"}

// Draw returns the map as lines of text. Columns that do not fit continue below.
func (h HeatMap) Draw(size Size) []string {
	low, high, some := h.limits()
	if !some {
		return nil
	}
	left, cell := 0, 0
	for _, name := range h.Y.Names {
		left = max(left, min(tabular.Width(tabular.Clean(name)), mostLabel))
	}
	for i, row := range h.Values {
		for j := range row {
			cell = max(cell, tabular.Width(h.text(i, j, low, high))+3)
		}
	}
	for _, name := range h.X.Names {
		cell = max(cell, min(tabular.Width(tabular.Clean(name)), mostLabel))
	}
	columns := max(1, (size.Width-left-1)/(cell+2))
	lines := []string{tabular.Cut(tabular.Clean(h.Y.Label+" ↑   "+h.Label), size.Width)}
	for from := 0; from < len(h.X.Names); from += columns {
		to := min(from+columns, len(h.X.Names))
		for i := len(h.Values) - 1; i >= 0; i-- {
			line := tabular.Pad(tabular.Shorten(tabular.Clean(h.Y.Names[i]), mostLabel), left, true) + "│"
			for j := from; j < to; j++ {
				shade := "  "
				if v := h.Values[i][j]; isFinite(v) {
					shade = shades[int(h.good(v, low, high)*float64(len(shades)-1)+0.5)]
				}
				line += "  " + tabular.Pad(h.text(i, j, low, high)+" "+shade, cell, true)
			}
			lines = append(lines, strings.TrimRight(line, " "))
		}
		names := strings.Repeat(" ", left) + " "
		for _, name := range h.X.Names[from:to] {
			names += "  " + tabular.Pad(tabular.Shorten(tabular.Clean(name), mostLabel), cell, true)
		}
		label := tabular.Cut(tabular.Clean(h.X.Label)+" →", size.Width)
		width := (to - from) * (cell + 2)
		lines = append(lines, strings.Repeat(" ", left)+"└"+strings.Repeat("─", width), names,
			strings.Repeat(" ", left+1)+strings.Repeat(" ", max(0, width-tabular.Width(label)))+label)
	}
	return lines
}

func (h HeatMap) height(size Page) float64 { return size.Width * 0.68 }

func (h HeatMap) paint(p *page) bool {
	low, high, some := h.limits()
	if !some {
		return false
	}
	p.write(p.shorten(h.Label, p.Max.X-p.Min.X), vg.Point{X: p.Max.X, Y: p.Max.Y - p.font}, ink, -1, 0)
	x, y := newScale(h.X), newScale(h.Y)
	a := p.axes(x, y, p.Max.Y-p.font, 0)
	wide, tall := (a.right-a.left)/vg.Length(len(h.X.Names)), (a.top-a.bottom)/vg.Length(len(h.Y.Names))
	write := tall > p.font*1.2
	for i, row := range h.Values {
		for j := range row {
			write = write && p.room(h.text(i, j, low, high)) < wide-2
		}
	}
	for i, row := range h.Values {
		for j, v := range row {
			x0, y0 := a.left+vg.Length(j)*wide, a.bottom+vg.Length(i)*tall
			text := ink
			if isFinite(v) {
				good := h.good(v, low, high)
				if good >= 0.5 {
					text = white
				}
				p.box(shade(1-0.9*good), x0+0.3, y0+0.3, x0+wide-0.3, y0+tall-0.3)
			} else if h.Diverged != nil && h.Diverged[i][j] {
				p.hatch(x0+0.3, y0+0.3, wide-0.6, tall-0.6)
			}
			if write {
				p.write(h.text(i, j, low, high), vg.Point{X: x0 + wide/2, Y: y0 + tall/2}, text, -0.5, -0.37)
			}
		}
	}
	if !write { // without numbers in the cells, the colours need a scale
		p.scale(h, low, high)
	}
	return true
}

// hatch fills a cell with slanted lines.
func (p *page) hatch(x, y, wide, tall vg.Length) {
	for at := -tall; at < wide; at += 3 {
		from, to := max(at, 0), min(at+tall, wide)
		p.line(faint(diverged, 0.5), 0.5, nil, vg.Point{X: x + from, Y: y + from - at}, vg.Point{X: x + to, Y: y + to - at})
	}
}

// scale draws the colours with their numbers, at the top of the page.
func (p *page) scale(h HeatMap, low, high float64) {
	const parts = 40
	y := p.Max.Y - p.font
	x := p.Min.X + p.room(h.digits(low, low, high)) + p.font*0.4
	p.write(h.digits(low, low, high), vg.Point{X: p.Min.X, Y: y}, ink, 0, 0)
	for i := range parts {
		at := (float64(i) + 0.5) / parts
		p.box(shade(1-0.9*h.good(low+at*(high-low), low, high)), x+vg.Length(i)*1.5, y, x+vg.Length(i+1)*1.5+0.1, y+p.font*0.7)
	}
	p.write(h.digits(high, low, high), vg.Point{X: x + parts*1.5 + p.font*0.4, Y: y}, ink, 0, 0)
}
