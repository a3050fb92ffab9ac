package figures

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"swath/results"
	"swath/results/plot"
)

const maxCells = 12 // of a heat map in a direction

// HeatMap shows the mean of the metric for each pair of values of two parameters.
func (d Data) HeatMap(x, y string) Figure {
	d, latestCaption := d.latestTrials(x, y)
	xAxis, column := d.heatMapAxis(x)
	yAxis, row := d.heatMapAxis(y)
	h := plot.HeatMap{X: xAxis, Y: yAxis, Label: "mean " + d.Metric, LowerIsBetter: !d.isMaximized()}
	values := make([][][]float64, len(yAxis.Names))
	for i := range values {
		values[i] = make([][]float64, len(xAxis.Names))
		h.Diverged = append(h.Diverged, make([]bool, len(xAxis.Names)))
	}
	trials := 0
	for _, s := range d.groupMeans(x, y) {
		vx, _ := s.Params.Get(x)
		vy, _ := s.Params.Get(y)
		if vx == nil || vy == nil {
			continue
		}
		i := row(vy)
		j := column(vx)
		h.Diverged[i][j] = h.Diverged[i][j] || s.Diverged > 0
		if s.Count > 0 {
			values[i][j] = append(values[i][j], float64(s.Mean))
			trials += s.Count
		}
	}
	for _, list := range values {
		means := make([]float64, len(list))
		for j, cell := range list {
			means[j], _, _ = results.MeanWithInterval(cell) // NaN for none
		}
		h.Values = append(h.Values, means)
	}
	return Figure{h, fmt.Sprintf("The cells show the mean of the %s, by %s and %s, from %d trials. Darker is better%s%s%s.", d.metricCaption(), x, y, trials, d.divergedCaption(), d.stoppedCaption(), d.meansCaveatCaption(x, y)) + latestCaption}
}

// heatMapAxis returns an axis with a name for each value of a parameter. If it has many numbers, there is a name for
// each part of their range. The function returns the index of the cell that a value belongs to.
func (d Data) heatMapAxis(name string) (plot.Axis, func(v any) int) {
	values := d.distinctValues(name)
	axis, place := d.paramAxis(name)
	apart := countNonPositive(axis, values)
	if len(axis.Names) > 0 || len(values)-apart <= maxCells {
		axis, place = categoricalAxis(name, values)
		return axis, func(v any) int { return int(place(v)) }
	}
	scale, back := binScale(axis)
	low, high := scale(place(values[apart])), scale(place(values[len(values)-1]))
	parts, placeApart := categoricalAxis(name, values[:apart])
	for i := range maxCells {
		middle := back(plot.Interpolate(low, high, (float64(i)+0.5)/maxCells))
		if rounded, err := strconv.ParseFloat(strconv.FormatFloat(middle, 'g', 2, 64), 64); err == nil { // 1.8e308 is out of range
			middle = rounded
		}
		parts.Names = append(parts.Names, ValueLabel(middle))
	}
	return parts, func(v any) int {
		if axis.Log && place(v) <= 0 {
			return int(placeApart(v))
		}
		return apart + min(int(plot.Fraction(scale(place(v)), low, high)*maxCells), maxCells-1)
	}
}

// binScale returns the function under which the bins of an axis are equally wide, and its inverse.
func binScale(axis plot.Axis) (scale, back func(float64) float64) {
	if axis.Log {
		return math.Log, func(x float64) float64 { return min(math.Exp(x), math.MaxFloat64) }
	}
	identity := func(x float64) float64 { return x }
	return identity, identity
}

// Histogram shows how many trials reach which value of the metric.
func (d Data) Histogram() Figure {
	var values []float64
	low, high := math.Inf(1), math.Inf(-1)
	for i := range d.Rows {
		if v, ok := d.resultOf(&d.Rows[i]); ok {
			values = append(values, v)
			low, high = min(low, v), max(high, v)
		}
	}
	f := plot.Figure{X: plot.Axis{Label: d.Metric}, Y: plot.Axis{Label: "trials", IntegerTicks: true}}
	f.X.Log = d.needsLogScale(values)
	scale, back := binScale(f.X)
	low, high = scale(low), scale(high)
	counts := make([]int, min(max(int(math.Sqrt(float64(len(values)))), 5), 40))
	if low == high {
		counts = counts[:1]
		low -= 0.5
		high += 0.5
	}
	for _, v := range values {
		counts[min(int(plot.Fraction(scale(v), low, high)*float64(len(counts))), len(counts)-1)]++
	}

	// The bars are drawn as an outline, with a band down to zero.
	s := plot.Series{Line: true}
	add := func(x, y float64) {
		s.Points = append(s.Points, plot.Point{X: x, Y: y})
		s.Spread = append(s.Spread, plot.Span{X: x, Low: 0, High: y})
	}
	edge := func(i int) float64 { return back(plot.Interpolate(low, high, float64(i)/float64(len(counts)))) }
	for i, n := range counts {
		from, to := edge(i), edge(i+1)
		if i == 0 {
			add(from, 0)
		}
		add(from, float64(n))
		add(to, float64(n))
		if i == len(counts)-1 {
			add(to, 0)
		}
	}
	if len(values) > 0 {
		f.Series = []plot.Series{s}
	}
	return Figure{f, fmt.Sprintf("The figure shows the distribution of %s over %d trials%s.", d.Metric, len(values), d.divergedCaption())}
}

// ParallelCoordinates shows each trial as a line through its parameters to its value of the metric. If the page has no
// room for all parameters, it shows the most important ones.
func (d Data) ParallelCoordinates() Figure {
	names := d.VaryingParams()
	f := plot.Parallel{LowerIsBetter: !d.isMaximized()}
	caption := "Each line is a trial. Its color shows " + d.Metric + ": darker is better" + d.divergedCaption() + "."
	if maxAxes := max(1, cmp.Or(d.Page, plot.Column).MaxParallelAxes()-1); len(names) > maxAxes {
		caption += fmt.Sprintf(" The figure has the %d most important of %d parameters.", maxAxes, len(names))
		shown := d.ParamsByImportance()[:maxAxes]
		names = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(shown, name) })
	}
	var places []func(any) float64
	for _, name := range names {
		axis, place := d.paramAxis(name)
		f.Axes = append(f.Axes, axis)
		places = append(places, place)
	}
	var values []float64
	for i := range d.Rows {
		v, ok := d.resultOf(&d.Rows[i])
		if !ok {
			continue
		}
		line := make([]float64, 0, len(names)+1)
		for j, name := range names {
			at := math.NaN()
			if v, has := d.Rows[i].Params.Get(name); has {
				at = places[j](v)
			}
			line = append(line, at)
		}
		f.Lines = append(f.Lines, append(line, v))
		values = append(values, v)
	}
	f.Axes = append(f.Axes, plot.Axis{Label: d.Metric, Log: d.needsLogScale(values)})
	return Figure{f, caption}
}

// Importance shows each parameter's share of the objective's variance.
func (d Data) Importance() Figure {
	list := d.Importances()
	bars := plot.Bars{Label: "share of the variance"}
	for _, p := range list.Parameters {
		bars.Names = append(bars.Names, p.Parameter)
		bars.Shares = append(bars.Shares, p.Share)
		bars.Intervals = append(bars.Intervals, [2]float64{p.Low, p.High})
	}
	caption := "The bars show each parameter's " + list.Describe(d.File.Objective.Name) + "."
	for _, effect := range d.conclusion().WithLabels(d.File.Labels).EffectSentences() {
		caption += " " + effect + "."
	}
	return Figure{bars, caption}
}
