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
	// LowerIsBetter says that smaller numbers are better. The best numbers are drawn dark.
	LowerIsBetter bool
}

// valueRange returns the smallest and the largest number; ok is false if there is none.
func (h HeatMap) valueRange() (low, high float64, ok bool) {
	low, high = math.Inf(1), math.Inf(-1)
	for _, row := range h.Values {
		for _, v := range row {
			if isFinite(v) {
				low = min(low, v)
				high = max(high, v)
				ok = true
			}
		}
	}
	return low, high, ok
}

// normalizedScore rates a number from 0, the worst, to 1, the best.
func (h HeatMap) normalizedScore(v, low, high float64) float64 {
	at := Fraction(v, low, high)
	if h.LowerIsBetter {
		return 1 - at
	}
	return at
}

// cellText is what a cell says: its number, "div." if all of its trials diverged, or nothing if there was none.
func (h HeatMap) cellText(row, column int, low, high float64) string {
	if v := h.Values[row][column]; isFinite(v) {
		return h.formatValue(v, low, high)
	}
	if h.Diverged != nil && h.Diverged[row][column] {
		return "div."
	}
	return ""
}

// formatValue prints the numbers of the map, all with the same decimals.
func (h HeatMap) formatValue(v, low, high float64) string {
	decimals := 0
	if spread := min(high-low, math.MaxFloat64); spread > 0 {
		decimals = max(0, 2-int(math.Floor(math.Log10(spread))))
	} else if v != 0 {
		decimals = max(0, 3-int(math.Floor(math.Log10(math.Abs(v)))))
	}
	return formatTick(v, min(decimals, 6), false)
}

// shades show how good a number is without colors. The best is the darkest.
var shades = []string{"  ", "░░", "▒▒", "▓▓", "██"}

// Draw returns the map as lines of text. Columns that do not fit continue below.
func (h HeatMap) Draw(size Size) []string {
	low, high, ok := h.valueRange()
	if !ok {
		return nil
	}
	nameWidth, cellWidth := 0, 0
	for _, name := range h.Y.Names {
		nameWidth = max(nameWidth, min(tabular.Width(tabular.Clean(name)), maxLabelWidth))
	}
	for i, row := range h.Values {
		for j := range row {
			cellWidth = max(cellWidth, tabular.Width(h.cellText(i, j, low, high))+3)
		}
	}
	for _, name := range h.X.Names {
		cellWidth = max(cellWidth, min(tabular.Width(tabular.Clean(name)), maxLabelWidth))
	}
	columns := max(1, (size.Width-nameWidth-1)/(cellWidth+2))
	lines := []string{tabular.Cut(tabular.Clean(h.Y.Label+" ↑   "+h.Label), size.Width)}
	for from := 0; from < len(h.X.Names); from += columns {
		to := min(from+columns, len(h.X.Names))
		for i := len(h.Values) - 1; i >= 0; i-- {
			line := tabular.Pad(tabular.Shorten(tabular.Clean(h.Y.Names[i]), maxLabelWidth), nameWidth, true) + "│"
			for j := from; j < to; j++ {
				shade := "  "
				if v := h.Values[i][j]; isFinite(v) {
					shade = shades[int(h.normalizedScore(v, low, high)*float64(len(shades)-1)+0.5)]
				}
				line += "  " + tabular.Pad(h.cellText(i, j, low, high)+" "+shade, cellWidth, true)
			}
			lines = append(lines, strings.TrimRight(line, " "))
		}
		names := strings.Repeat(" ", nameWidth) + " "
		for _, name := range h.X.Names[from:to] {
			names += "  " + tabular.Pad(tabular.Shorten(tabular.Clean(name), maxLabelWidth), cellWidth, true)
		}
		label := tabular.Cut(tabular.Clean(h.X.Label)+" →", size.Width)
		width := (to - from) * (cellWidth + 2)
		lines = append(lines, strings.Repeat(" ", nameWidth)+"└"+strings.Repeat("─", width), names,
			strings.Repeat(" ", nameWidth+1)+strings.Repeat(" ", max(0, width-tabular.Width(label)))+label)
	}
	return lines
}

func (h HeatMap) height(size Page) float64 { return size.Width * 0.68 }

func (h HeatMap) paint(p *page) (drawn bool) {
	low, high, ok := h.valueRange()
	if !ok {
		return false
	}
	p.drawText(p.shorten(h.Label, p.Max.X-p.Min.X), vg.Point{X: p.Max.X, Y: p.Max.Y - p.fontSize}, black, -1, 0)
	x, y := newScale(h.X), newScale(h.Y)
	a := p.drawAxes(x, y, p.Max.Y-p.fontSize, 0)
	cellWidth, cellHeight := (a.right-a.left)/vg.Length(len(h.X.Names)), (a.top-a.bottom)/vg.Length(len(h.Y.Names))
	numbersFit := cellHeight > p.fontSize*1.2
	for i, row := range h.Values {
		for j := range row {
			numbersFit = numbersFit && p.textWidth(h.cellText(i, j, low, high)) < cellWidth-2
		}
	}
	for i, row := range h.Values {
		for j, v := range row {
			x0, y0 := a.left+vg.Length(j)*cellWidth, a.bottom+vg.Length(i)*cellHeight
			text := black
			if isFinite(v) {
				good := h.normalizedScore(v, low, high)
				if good >= 0.5 {
					text = white
				}
				p.fillRect(viridisAt(1-0.9*good), x0+0.3, y0+0.3, x0+cellWidth-0.3, y0+cellHeight-0.3)
			} else if h.Diverged != nil && h.Diverged[i][j] {
				p.drawHatching(x0+0.3, y0+0.3, cellWidth-0.6, cellHeight-0.6)
			}
			if numbersFit {
				p.drawText(h.cellText(i, j, low, high), vg.Point{X: x0 + cellWidth/2, Y: y0 + cellHeight/2}, text, -0.5, -0.37)
			}
		}
	}
	if !numbersFit { // without numbers in the cells, the colors need a scale
		p.drawColorScale(h, low, high)
	}
	return true
}

// drawHatching fills a cell with slanted lines.
func (p *page) drawHatching(x, y, wide, tall vg.Length) {
	for at := -tall; at < wide; at += 3 {
		from, to := max(at, 0), min(at+tall, wide)
		p.drawLine(withOpacity(divergedColor, 0.5), 0.5, nil, vg.Point{X: x + from, Y: y + from - at}, vg.Point{X: x + to, Y: y + to - at})
	}
}

// drawColorScale draws the colors with their numbers, at the top of the page.
func (p *page) drawColorScale(h HeatMap, low, high float64) {
	const parts = 40
	y := p.Max.Y - p.fontSize
	x := p.Min.X + p.textWidth(h.formatValue(low, low, high)) + p.fontSize*0.4
	p.drawText(h.formatValue(low, low, high), vg.Point{X: p.Min.X, Y: y}, black, 0, 0)
	for i := range parts {
		at := (float64(i) + 0.5) / parts
		p.fillRect(viridisAt(1-0.9*h.normalizedScore(Interpolate(low, high, at), low, high)), x+vg.Length(i)*1.5, y, x+vg.Length(i+1)*1.5+0.1, y+p.fontSize*0.7)
	}
	p.drawText(h.formatValue(high, low, high), vg.Point{X: x + parts*1.5 + p.fontSize*0.4, Y: y}, black, 0, 0)
}
