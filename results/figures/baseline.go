package figures

import (
	"math"
	"slices"

	"swath/results"
	"swath/results/plot"
)

// isBaseline reports whether all trials of a curve run the sweep's baseline.
func (d Data) isBaseline(rows ...*results.Row) bool {
	return len(rows) > 0 && !slices.ContainsFunc(rows, func(r *results.Row) bool { return !d.File.IsBaseline(r.Params) })
}

// labelWithBaselineSuffix adds to the label of the baseline's curve. A baseline with the script's own defaults has no values to show.
func (d Data) labelWithBaselineSuffix(label string, values []any, rows ...*results.Row) string {
	switch {
	case !d.isBaseline(rows...):
		return label
	case label == "" || slices.Contains(values, nil):
		return "baseline"
	}
	return label + " (baseline)"
}

// markBaseline makes the baseline's curve dashed and gray, as in the dashboard, so that it is not mistaken for the winner's.
func (d Data) markBaseline(curve *plot.Series, rows ...*results.Row) {
	if d.isBaseline(rows...) {
		curve.Style, curve.Reference = 1, true
	}
}

// addBaselineLine draws a dashed line across a scatter plot at the baseline's result, and reports whether there is one.
func (d Data) addBaselineLine(f *plot.Figure) (added bool) {
	if d.File.Baseline == nil {
		return false
	}
	var values []float64
	for i := range d.Rows {
		if v, ok := d.resultOf(&d.Rows[i]); ok && d.isBaseline(&d.Rows[i]) {
			values = append(values, v)
		}
	}
	left, right := math.Inf(1), math.Inf(-1)
	for _, s := range f.Series {
		for _, p := range s.Points {
			left, right = min(left, p.X), max(right, p.X)
		}
	}
	if values == nil || !(left < right) {
		return false
	}
	mean, _, _ := results.MeanWithInterval(values)
	f.Series = append(f.Series, plot.Series{Label: "baseline", Line: true, Style: 1, Reference: true, Points: []plot.Point{{X: left, Y: mean}, {X: right, Y: mean}}})
	return true
}
