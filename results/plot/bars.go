package plot

import (
	"strconv"
	"strings"

	"gonum.org/v1/plot/vg"

	"swath/results/tabular"
)

// Bars are shares of a whole, each with a name.
type Bars struct {
	Label  string
	Names  []string
	Shares []float64 // from 0 to 1
	// Intervals has the lower and upper bound of each share; nil if they are unknown.
	Intervals [][2]float64
}

func formatShare(s float64) string { return strconv.FormatFloat(s, 'f', 2, 64) }

// Draw returns a line for each bar.
func (b Bars) Draw(size Size) []string {
	left := 0
	for _, name := range b.Names {
		left = max(left, min(tabular.Width(tabular.Clean(name)), 2*maxLabelWidth))
	}
	var lines []string
	for i, name := range b.Names {
		text := formatShare(b.Shares[i])
		if b.Intervals != nil {
			text += " (" + formatShare(b.Intervals[i][0]) + " to " + formatShare(b.Intervals[i][1]) + ")"
		}
		room := max(size.Width-left-len(text)-3, minWidth)
		lines = append(lines, tabular.Pad(tabular.Shorten(tabular.Clean(name), 2*maxLabelWidth), left, false)+" "+
			text+" "+strings.Repeat("█", int(b.Shares[i]*float64(room)+0.5)))
	}
	return lines
}

func (b Bars) height(size Page) float64 { return size.Font * (1.6*float64(len(b.Names)) + 2.2) }

func (b Bars) paint(p *page) (drawn bool) {
	if len(b.Names) == 0 {
		return false
	}
	nameWidth := vg.Length(0)
	for _, name := range b.Names {
		nameWidth = max(nameWidth, p.textWidth(name))
	}
	nameWidth = min(nameWidth, (p.Max.X-p.Min.X)/2)
	from := p.Min.X + nameWidth + p.fontSize*0.6
	to := p.Max.X - p.textWidth("0.00") - p.fontSize*0.6
	rowHeight := (p.Max.Y - p.Min.Y - p.fontSize*1.8) / vg.Length(len(b.Names))
	largest := 0.01
	for _, s := range b.Shares {
		largest = max(largest, s)
	}
	for _, interval := range b.Intervals {
		largest = max(largest, interval[1])
	}
	xAt := func(s float64) vg.Length { return from + (to-from)*vg.Length(s/largest) }
	for i, name := range b.Names {
		middle := p.Max.Y - (vg.Length(i)+0.5)*rowHeight
		end := xAt(b.Shares[i])
		p.drawText(p.shorten(name, nameWidth), vg.Point{X: from - p.fontSize*0.5, Y: middle}, black, -1, -0.37)
		p.fillRect(palette[0], from, middle-rowHeight*0.33, max(end, from+0.4), middle+rowHeight*0.33)
		if b.Intervals != nil {
			low, high := xAt(b.Intervals[i][0]), xAt(b.Intervals[i][1])
			p.drawLine(black, 0.7, nil, vg.Point{X: low, Y: middle}, vg.Point{X: high, Y: middle})
			for _, x := range []vg.Length{low, high} {
				p.drawLine(black, 0.7, nil, vg.Point{X: x, Y: middle - rowHeight*0.15}, vg.Point{X: x, Y: middle + rowHeight*0.15})
			}
			end = high
		}
		p.drawText(formatShare(b.Shares[i]), vg.Point{X: end + p.fontSize*0.4, Y: middle}, black, 0, -0.37)
	}
	p.drawText(p.shorten(b.Label, p.Max.X-p.Min.X), vg.Point{X: p.Max.X, Y: p.Min.Y + p.fontSize*0.3}, black, -1, 0)
	return true
}
