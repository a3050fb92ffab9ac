package figures

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/results"
	"swath/results/analysis"
	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Methods are the values of the compared parameters on one problem, such as one dataset. The figures have a line for each.
type Methods struct {
	Problem string // such as "dataset mnist"; empty without separate parameters

	data   Data
	names  []string               // of the compared parameters
	legend string                 // the names as text: "optimizer"
	labels []string               // of each method: "adam"
	values [][]any                // of each method's compared parameters
	parts  []*analysis.Conclusion // the summary of each method's trials
}

// Methods returns the compared values of each problem; none if the sweep compares nothing.
func (d Data) Methods() (list []Methods) {
	answer := d.conclusion()
	if d.Metric != answer.Metric {
		answer = analysis.ConcludeFor(d.Metric, d.File, d.Rows)
	}
	t := answer.Table
	if t == nil || len(t.ComparedParams) == 0 {
		return nil
	}
	order := make([]int, len(t.Rows))
	for i := range order {
		order[i] = i
	}
	sortParams := slices.Concat(t.SeparateParams, t.ComparedParams)
	slices.SortStableFunc(order, func(a, b int) int {
		for _, name := range sortParams {
			if c := results.CompareValues(t.Rows[a].Values[name], t.Rows[b].Values[name]); c != 0 {
				return c
			}
		}
		return 0
	})
	for _, i := range order {
		problem := strings.TrimSpace(strings.Join(t.SeparateParams, ", ") + " " + t.Rows[i].Problem)
		if len(list) == 0 || list[len(list)-1].Problem != problem {
			list = append(list, Methods{Problem: problem, data: d, names: t.ComparedParams, legend: strings.Join(t.ComparedParams, ", ")})
		}
		m := &list[len(list)-1]
		m.labels = append(m.labels, t.Rows[i].Method)
		var values []any
		for _, name := range t.ComparedParams {
			values = append(values, t.Rows[i].Values[name])
		}
		m.values = append(m.values, values)
		m.parts = append(m.parts, answer.Parts[i])
	}
	return list
}

// MethodsOfOnlyProblem is like [Data.Methods], and returns an error unless there is exactly one problem.
func (d Data) MethodsOfOnlyProblem() (Methods, error) {
	switch list := d.Methods(); len(list) {
	case 0:
		return Methods{}, fmt.Errorf("%w: this figure needs results for two values of a parameter with role: compare", sweeps.ErrInvalid)
	case 1:
		return list[0], nil
	default:
		return Methods{}, fmt.Errorf("%w: this figure shows one problem, such as %s, but the trials have %d\nhint: select one with --where", sweeps.ErrInvalid, list[0].Problem, len(list))
	}
}

// MainParameter returns the most important tuned parameter that all values have, preferably a number; empty if nothing is tuned.
func (m Methods) MainParameter() string {
	d := m.data
	names := slices.DeleteFunc(d.ParamsByImportance(), func(name string) bool { return d.File.RoleOf(name).Role != spec.Tune })
	// Not varying in a method weighs more than not being a number.
	penalty := func(name string) (n int) {
		for _, part := range m.parts {
			if !slices.Contains(part.VaryingParams, name) {
				n += 2
			}
		}
		return n + min(d.NonNumericValueCount(name), 1)
	}
	if len(names) == 0 {
		return ""
	}
	return slices.MinFunc(names, func(a, b string) int { return cmp.Compare(penalty(a), penalty(b)) })
}

// Sensitivity shows the objective against a tuned parameter, with a line for each compared value. A line joins the best results, because
// the mean over the other parameters is mostly one of bad configurations.
func (m Methods) Sensitivity(param string) Figure {
	const maxDots, ranges = 300, 8
	d := m.data
	axis, positionOf := d.paramAxis(param)
	f := plot.Figure{X: axis, Y: plot.Axis{Label: d.Metric}, Legend: m.legend}

	// Only the best result of each bin is on the line. With few values, each is its own bin.
	values := d.distinctValues(param)
	values = values[countNonPositive(axis, values):]
	continuous := len(axis.Names) == 0 && len(values) > maxCells
	binOf := func(at float64) float64 {
		if !continuous {
			return at
		}
		if axis.Log && at <= 0 {
			return -1
		}
		return binIndex(at, positionOf(values[0]), positionOf(values[len(values)-1]), ranges, axis.Log)
	}

	var dots []plot.Series
	var yValues []float64
	for i, part := range m.parts {
		methodDots := plot.Series{Hue: m.hue(&f, i), Style: i}
		bestInBin := map[float64]plot.Point{}
		for _, t := range part.TriedConfigurations() {
			v, has := t.Params.Get(param)
			if !has || math.IsNaN(t.Mean) {
				continue
			}
			p := plot.Point{X: positionOf(v), Y: t.Mean}
			if before, is := bestInBin[binOf(p.X)]; !is || part.Goal.Better(p.Y, before.Y) {
				bestInBin[binOf(p.X)] = p
			}
			methodDots.Points = append(methodDots.Points, p)
			yValues = append(yValues, p.Y)
		}
		line := plot.Series{Label: m.labels[i], Hue: m.hue(&f, i), Style: i, Line: len(axis.Names) == 0, Dots: true}
		for _, p := range bestInBin {
			line.Points = append(line.Points, p)
		}
		slices.SortFunc(line.Points, func(a, b plot.Point) int { return cmp.Compare(a.X, b.X) })
		if len(line.Points) > 0 {
			f.Series = append(f.Series, line)
			dots = append(dots, methodDots)
		}
	}

	caption := fmt.Sprintf("The figure shows the %s against %s, for each %s%s. ", d.metricCaption(), param, m.legend, m.problemSuffix())
	if continuous {
		caption += fmt.Sprintf("A line joins the best configurations in %d ranges of %s", ranges, param)
		if len(yValues) <= maxDots {
			f.Series = append(f.Series, dots...)
			caption += ", and each dot is a configuration"
		}
	} else {
		caption += "Each point is the best configuration with its value of " + param
	}
	f.Y.Log = d.needsLogScale(yValues)
	return Figure{f, caption + m.omittedSeedsCaption() + "."}
}

// binIndex divides the range from low to high into equal bins, and returns the number of the one that has x, from 0.
func binIndex(x, low, high, bins float64, logScale bool) float64 {
	fraction := (x - low) / (high - low)
	if logScale {
		fraction = (math.Log(x) - math.Log(low)) / (math.Log(high) - math.Log(low))
	}
	return min(math.Floor(fraction*bins), bins-1)
}

// TuningCurves shows the best result against the number of configurations, with a line for each compared value. A line that still rises
// needs more trials. The order of a grid or an import means nothing, so their lines are averages over all orders.
func (m Methods) TuningCurves() Figure {
	d := m.data
	f := plot.Figure{X: plot.Axis{Label: "configurations tried", IntegerTicks: true}, Y: plot.Axis{Label: d.Metric}, Legend: m.legend}
	unordered := d.File.Method == spec.Grid || d.File.Trainer == spec.ImportedTrainer
	var yValues []float64
	for i, part := range m.parts {
		line := plot.Series{Label: m.labels[i], Hue: m.hue(&f, i), Style: i, Line: true}
		if unordered {
			line.Points = expectedBestCurve(part)
		} else {
			line.Points = staircase(part.TuningCurve())
		}
		for _, p := range line.Points {
			yValues = append(yValues, p.Y)
			f.X.Log = f.X.Log || p.X > 100
		}
		if len(line.Points) > 0 {
			f.Series = append(f.Series, line)
		}
	}
	f.Y.Log = d.needsLogScale(yValues)
	what := "The lines show the best result so far"
	if unordered {
		what = "The lines show the expected best result of configurations drawn at random"
	}
	caption := fmt.Sprintf("%s, for each %s%s, by the %s", what, m.legend, m.problemSuffix(), d.metricCaption())
	return Figure{f, caption + m.omittedSeedsCaption() + "."}
}

// omittedSeedsCaption explains why the points of a settled sweep differ from the means in its tables.
func (m Methods) omittedSeedsCaption() string {
	if m.data.File.Settle == nil {
		return ""
	}
	return ". The figure leaves out the seeds that settling added"
}

// staircase returns the corners of a staircase with a value for each count from 1.
func staircase(curve []float64) (points []plot.Point) {
	for i, v := range curve {
		x := float64(i + 1)
		n := len(points)
		switch {
		case math.IsNaN(v): // no result yet
		case n > 0 && points[n-1].Y != v:
			points = append(points, plot.Point{X: x, Y: points[n-1].Y}, plot.Point{X: x, Y: v})
		case n == 0 || i == len(curve)-1:
			points = append(points, plot.Point{X: x, Y: v})
		}
	}
	return points
}

// expectedBestCurve returns the mean of the best among n configurations that are drawn without replacement, for a growing n.
func expectedBestCurve(part *analysis.Conclusion) (points []plot.Point) {
	var means []float64
	for _, t := range part.TriedConfigurations() {
		if !math.IsNaN(t.Mean) {
			means = append(means, t.Mean)
		}
	}
	slices.SortFunc(means, func(a, b float64) int { return cmp.Compare(part.Goal.Cost(a), part.Goal.Cost(b)) })
	total := len(means)
	// n grows by an eighth, so that a large sweep needs few points.
	for n := 1; n <= total; n = max(n+1, min(n*9/8, total)) {
		expected := 0.0
		missed := 1.0 // the probability that no better configuration is drawn
		for i, v := range means[:total-n+1] {
			drawn := float64(n) / float64(total-i)
			expected += missed * drawn * v
			missed *= 1 - drawn
		}
		points = append(points, plot.Point{X: float64(n), Y: expected})
	}
	return points
}

// hue returns the hue of method i in f.
func (m Methods) hue(f *plot.Figure, i int) int {
	return m.data.hueOf(f, m.names, m.values[i])
}

func (m Methods) problemSuffix() string {
	if m.Problem == "" {
		return ""
	}
	return " on " + m.Problem
}
