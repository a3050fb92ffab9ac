package figures

import (
	"cmp"
	"slices"
	"strings"

	"swath/results/plot"
	"swath/sweeps/spec"
)

// WithLabels returns the figure with the labels of the sweep file, and with values in their units.
func (f Figure) WithLabels(labels spec.Labels) Figure {
	if len(labels) == 0 {
		return f
	}
	relabel := func(a *plot.Axis) (factor float64) {
		_, factor = labels.Of(a.Label)
		a.Label = labels.OfList(a.Label)
		a.Marks = multiplyAll(a.Marks, factor)
		return factor
	}
	switch chart := f.Drawing.(type) {
	case plot.Figure:
		x, y := relabel(&chart.X), relabel(&chart.Y)
		chart.Legend = labels.OfList(chart.Legend)
		chart.Series = slices.Clone(chart.Series)
		for i := range chart.Series {
			s := &chart.Series[i]
			s.Points, s.Spread = slices.Clone(s.Points), slices.Clone(s.Spread)
			for j, p := range s.Points {
				s.Points[j] = plot.Point{X: p.X * x, Y: p.Y * y}
			}
			for j, p := range s.Spread {
				s.Spread[j] = plot.Span{X: p.X * x, Low: p.Low * y, High: p.High * y}
			}
		}
		f.Drawing = chart
	case plot.HeatMap:
		relabel(&chart.X)
		relabel(&chart.Y)
		text, factor := labels.Of(strings.TrimPrefix(chart.Label, "mean "))
		chart.Label = "mean " + text
		chart.Values = slices.Clone(chart.Values)
		for i, row := range chart.Values {
			chart.Values[i] = multiplyAll(row, factor)
		}
		f.Drawing = chart
	case plot.Parallel:
		chart.Axes, chart.Lines = slices.Clone(chart.Axes), slices.Clone(chart.Lines)
		for i := range chart.Axes {
			factor := relabel(&chart.Axes[i])
			for j, line := range chart.Lines {
				line = slices.Clone(line)
				line[i] *= factor
				chart.Lines[j] = line
			}
		}
		f.Drawing = chart
	case plot.Bars:
		chart.Names = slices.Clone(chart.Names)
		for i, name := range chart.Names {
			chart.Names[i], _ = labels.Of(name)
		}
		f.Drawing = chart
	}
	return f
}

func multiplyAll(numbers []float64, factor float64) []float64 {
	numbers = slices.Clone(numbers)
	for i := range numbers {
		numbers[i] *= factor
	}
	return numbers
}

// WithAxisLabels returns the figure with other names of its axes; an empty one changes nothing. ok is false if the figure has no such axes.
func (f Figure) WithAxisLabels(x, y string) (named Figure, ok bool) {
	switch chart := f.Drawing.(type) {
	case plot.Figure:
		chart.X.Label, chart.Y.Label = cmp.Or(x, chart.X.Label), cmp.Or(y, chart.Y.Label)
		f.Drawing = chart
	case plot.HeatMap:
		chart.X.Label, chart.Y.Label = cmp.Or(x, chart.X.Label), cmp.Or(y, chart.Y.Label)
		f.Drawing = chart
	default:
		return f, x+y == ""
	}
	return f, true
}
