package figures

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/results/analysis"
	"swath/results/plot"
	"swath/sweeps"
)

// Scatter shows the metric against a parameter, with a dot for each trial. If the parameter has few values, a
// line joins the means of the trials at each value. by is a second parameter, which is shown by color; empty
// for none.
func (d Data) Scatter(x, by string) Figure {
	d, latestCaption := d.latestTrials(x, by)
	axis, positionOf := d.paramAxis(x)
	f := plot.Figure{X: axis, Y: plot.Axis{Label: d.Metric}, Legend: by}
	groups := []trialGroup{{}}
	if by != "" {
		groups = d.sortedGroups([]string{by})
	}
	if by == "" || len(groups) > maxDistinguishable {
		groups = d.sortedGroups(nil)
		f.Legend = ""
	}
	discrete := len(axis.Names) > 0 || len(axis.Marks) > 0
	repeated := false
	summary := d.conclusion()
	var joined []*analysis.Configuration // whose means a line joins
	if discrete {
		joined = d.groupMeans(slices.DeleteFunc([]string{x, f.Legend}, func(name string) bool { return name == "" })...)
	}
	var values []float64
	for i, group := range groups {
		hue, style := i+1, i
		if len(groups) > 1 {
			hue = d.hueOf(&f, []string{by}, group.values)
		}
		dots, means := plot.Series{Hue: hue, Style: style}, plot.Series{Hue: hue, Style: style, Line: true}
		rings, crosses := plot.Series{Hue: hue, Style: style, Mark: plot.Ring}, plot.Series{Hue: hue, Mark: plot.Cross}
		offset := 0.0 // groups stand side by side above a name
		if len(axis.Names) > 0 {
			offset = 0.6 * ((float64(i)+0.5)/float64(len(groups)) - 0.5)
		}

		// A complete trial is a dot, one that was cut short a ring, and one that diverged a cross.
		for _, r := range group.rows {
			y, ok := d.resultOf(r)
			v, has := r.Params.Get(x)
			if !has {
				continue
			}
			at := positionOf(v) + offset
			if reached, is := d.reportedValue(r); is && d.hasDiverged(r) {
				crosses.Points = append(crosses.Points, plot.Point{X: at, Y: reached})
			}
			if !ok {
				continue
			}
			if d.isStoppedEarly(r) || summary.IsUnpromoted(r) {
				rings.Points = append(rings.Points, plot.Point{X: at, Y: y})
				values = append(values, y)
				continue
			}
			dots.Points = append(dots.Points, plot.Point{X: at, Y: y})
			values = append(values, y)
		}
		marked := []plot.Series{rings, crosses}
		marked = slices.DeleteFunc(marked, func(s plot.Series) bool { return len(s.Points) == 0 })
		if len(dots.Points)+len(marked) == 0 && len(groups) > 1 {
			continue
		}

		for _, s := range joined {
			v, has := s.Params.Get(x)
			second, _ := s.Params.Get(f.Legend)
			isOtherGroup := len(groups) > 1 && results.CompareValues(second, group.values[0]) != 0
			if !has || s.Count == 0 || isOtherGroup {
				continue
			}
			at := positionOf(v) + offset
			mean, low, high, ok := d.Spread.bandOfGroup(s)
			means.Points = append(means.Points, plot.Point{X: at, Y: mean})
			if ok {
				means.Spread = append(means.Spread, plot.Span{X: at, Low: low, High: high})
			}
			repeated = repeated || s.Count > 1
		}
		slices.SortFunc(means.Points, func(a, b plot.Point) int { return cmp.Compare(a.X, b.X) })
		slices.SortFunc(means.Spread, func(a, b plot.Span) int { return cmp.Compare(a.X, b.X) })

		label := ""
		if len(groups) > 1 {
			label = group.label([]string{by})
		}
		if discrete && len(axis.Names) == 0 { // names have no order, so no line joins them
			means.Label = label
			if len(dots.Points) <= 50 { // the dots show the spread themselves
				means.Spread = nil
			}
			f.Series = append(f.Series, means)
		} else {
			dots.Label = label
		}
		f.Series = append(append(f.Series, dots), marked...)
	}
	f.Y.Log = d.needsLogScale(values)

	caption := fmt.Sprintf("The dots show the %s against %s", d.metricCaption(), x)
	if discrete && repeated && len(axis.Names) == 0 {
		caption += ", and lines join the " + d.Spread.centerName() + "s"
	}
	caption += d.countCaption(". A ring marks the last value of a trial that was stopped early (%s)", d.isStoppedEarly)
	caption += d.countCaption(". A ring marks a trial that was not promoted to the largest budget (%s)", func(r *results.Row) bool { return r.State == sweeps.TrialFinished && summary.IsUnpromoted(r) })
	caption += d.countCaption(". A cross marks a trial that diverged (%s)", d.hasDiverged)
	if d.addBaselineLine(&f) {
		caption += ". The dashed line is the baseline"
	}
	return Figure{f, caption + "." + latestCaption}
}

// TrialScatter shows the metric against a parameter, with a dot for each trial, whether it finished or not. lacking counts the
// trials that lack one of the two values.
func (d Data) TrialScatter(x string) (f plot.Figure, lacking int) {
	whole := d
	all := len(d.Rows)
	d.Rows = slices.DeleteFunc(slices.Clone(d.Rows), func(r results.Row) bool {
		_, has := r.Params.Get(x) // null is a value
		_, ok := d.reportedValue(&r)
		return !has || !ok || r.HasDiverged(d.Metric)
	})
	axis, place := d.paramAxis(x)
	axis.Marks = nil
	f = plot.Figure{X: axis, Y: plot.Axis{Label: d.Metric}, Series: make([]plot.Series, 1)}
	if d.Metric == d.File.Objective.Name && d.showsBestValues() {
		f.Y.Label = "best." + d.Metric
	}
	var values []float64
	for i := range d.Rows {
		at, _ := d.Rows[i].Params.Get(x)
		y, _ := d.reportedValue(&d.Rows[i])
		f.Series[0].Points = append(f.Series[0].Points, plot.Point{X: place(at), Y: y})
		values = append(values, y)
	}
	f.Y.Log = d.needsLogScale(values)
	whole.addBaselineLine(&f)
	return f, all - len(d.Rows)
}

// showsBestValues reports whether the results of an objective are best values. Of several objectives, the last values count if they are curves.
func (d Data) showsBestValues() bool {
	if len(d.File.Objectives()) > 1 {
		return results.SomeBestDiffersFromLast(d.Rows, d.Metric)
	}
	return d.File.Aggregation(d.Metric).UsesBestValue()
}

// metricCaption names the metric's value in a caption.
func (d Data) metricCaption() string {
	switch {
	case results.GoalsOf(d.File)[d.Metric] != "":
		rule := analysis.ResultRuleName(d.File, d.Metric)
		if strings.HasPrefix(rule, "mean") {
			return d.Metric + " of each trial (" + rule + ")"
		}
		if d.showsBestValues() {
			return "best " + d.Metric + " of each trial"
		}
	case results.IsMetricView(d.Metric):
		return d.Metric + " of each trial"
	}
	return "last " + d.Metric + " of each trial"
}
