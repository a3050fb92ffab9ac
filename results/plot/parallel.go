package plot

import (
	"cmp"
	"slices"

	"gonum.org/v1/plot/vg"
)

// Parallel is a parallel coordinates plot: an axis for each number, and a line for each item. The last axis
// shows how good an item is, and sets the color of its line.
type Parallel struct {
	Axes          []Axis
	Lines         [][]float64 // a number for each axis; NaN where there is none
	LowerIsBetter bool        // smaller numbers on the last axis are better
}

// maxLines limits the lines of a parallel plot, because more lines cannot be distinguished.
const maxLines = 2000

// MaxParallelAxes returns how many axes of a parallel plot have room for their numbers.
func (p Page) MaxParallelAxes() int { return int(p.Width / (4.5 * p.Font)) }

func (f Parallel) height(size Page) float64 { return size.Width * 0.68 }

func (f Parallel) paint(p *page) (drawn bool) {
	last := len(f.Axes) - 1
	scales := make([]*scale, len(f.Axes))
	for i, axis := range f.Axes {
		scales[i] = newScale(axis)
		for _, line := range f.Lines {
			if scales[i].canPlot(line[i]) {
				scales[i].extendTo(line[i])
			}
		}
	}
	lines := slices.DeleteFunc(slices.Clone(f.Lines), func(l []float64) bool { return !scales[last].canPlot(l[last]) })
	if len(lines) == 0 || last < 1 {
		return false
	}
	left := p.Min.X + p.fontSize*0.3
	right := p.Max.X - p.fontSize*0.3
	top, bottom := p.Max.Y-p.fontSize*2.9, p.Min.Y+p.fontSize*1.2
	for _, s := range scales {
		s.chooseTicks(int(top-bottom), func(string) int { return int(p.fontSize * 2) })
	}
	room := vg.Length(0) // of the numbers beside the last axis
	for _, t := range scales[last].ticks {
		room = max(room, p.textWidth(t.label))
	}
	right -= min(room+p.fontSize*0.4, (right-left)/4)
	axisX := func(i int) vg.Length { return left + (right-left)*vg.Length(i)/vg.Length(last) }
	inset := p.fontSize * 0.5 // from the ends of an axis to its least and its largest value
	yAt := func(place float64) vg.Length { return bottom + inset + (top-bottom-2*inset)*vg.Length(place) }

	// The best lines are drawn last, above the others. If there are too many lines, the best are drawn, and
	// every nth of the others.
	slices.SortStableFunc(lines, func(a, b []float64) int {
		if f.LowerIsBetter {
			return cmp.Compare(b[last], a[last])
		}
		return cmp.Compare(a[last], b[last])
	})
	stride := (len(lines) + maxLines - 1) / maxLines
	lineWidth := vg.Length(0.9)
	if len(lines) > 100 {
		lineWidth = 0.5
	}
	for n, line := range lines {
		if n%stride != 0 && n < len(lines)-maxLines/10 {
			continue
		}
		score := scales[last].position(line[last])
		if f.LowerIsBetter {
			score = 1 - score
		}
		var points []vg.Point
		for i, v := range line {
			s := scales[i]
			if !s.canPlot(v) { // the line passes below the axis, because a crossing would suggest a value
				points = append(points, vg.Point{X: axisX(i), Y: bottom - p.fontSize})
				continue
			}
			// Lines through names or few numbers would lie on top of each other, so each line is shifted a little.
			offset := vg.Length(0)
			if i < last && (len(f.Axes[i].Names) > 0 || len(f.Axes[i].Marks) > 0) {
				offset = p.fontSize * vg.Length(score-0.5) * 0.8
			}
			points = append(points, vg.Point{X: axisX(i), Y: yAt(s.position(v)) + offset})
		}
		p.drawLine(viridisAt(0.95*(1-score)), lineWidth, nil, points...)
	}
	for i, s := range scales {
		p.drawLine(black, 0.6, nil, vg.Point{X: axisX(i), Y: bottom}, vg.Point{X: axisX(i), Y: top})
		for _, t := range s.ticks {
			at := vg.Point{X: axisX(i), Y: yAt(t.at)}
			p.drawLine(black, 0.6, nil, at, vg.Point{X: at.X + 2, Y: at.Y})
			label := t.label
			if len(s.Names) > 0 {
				label = s.Names[s.nameIndex(t)]
			}
			widest := (right-left)/vg.Length(last) - p.fontSize
			if i == last {
				widest = p.Max.X - at.X - 3
			}
			label = p.shorten(label, widest)
			p.fillRect(withOpacity(white, 0.75), at.X+2.5, at.Y-p.fontSize*0.45, at.X+3.5+p.textWidth(label), at.Y+p.fontSize*0.45)
			p.drawText(label, vg.Point{X: at.X + 3, Y: at.Y}, black, 0, -0.37)
		}
	}
	f.drawAxisNames(p, axisX)
	return true
}

// drawAxisNames writes the names above the axes, in two rows, so that neighbors do not touch. A name ends before the next one in its row.
func (f Parallel) drawAxisNames(p *page, across func(i int) vg.Length) {
	type span struct{ from, to vg.Length }
	last := len(f.Axes) - 1
	spans := make([]span, len(f.Axes))
	for i := range f.Axes {
		room := min(p.textWidth(f.Axes[i].Label), 2*(across(1)-across(0))-p.fontSize)
		from := min(max(across(i)-room/2, p.Min.X), p.Max.X-room)
		spans[i] = span{from, from + room}
	}
	for i := range f.Axes {
		s := &spans[i]
		x := (s.from + s.to) / 2
		align := -0.5
		if i == 0 && last >= 2 {
			s.to = min(s.to, spans[2].from-p.fontSize/2)
		}
		if i == last && last >= 2 {
			s.from = max(s.from, spans[i-2].to+p.fontSize/2)
		}
		switch i {
		case 0:
			x = s.from
			align = 0
		case last:
			x = s.to
			align = -1
		}
		row := vg.Length(1 + 1.1*float64(i%2))
		p.drawText(p.shorten(f.Axes[i].Label, s.to-s.from+0.1), vg.Point{X: x, Y: p.Max.Y - row*p.fontSize}, black, align, 0)
	}
}
