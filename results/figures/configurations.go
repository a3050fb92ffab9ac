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

const maxConfigurations = 15 // configurations in a figure

// ConfigurationMeans shows the mean of the metric in each configuration with its interval, the best at the top. With by, each combination of the values of these
// parameters is a configuration.
func (d Data) ConfigurationMeans(by []string) Figure {
	hasIndex := false // many values do not fit in a label, so it begins with a trial that has them
	if len(by) == 0 {
		by = d.ParamsByImportance()
		hasIndex = len(by) > maxLegendParams
	}
	by = d.withChangedConstants(by)
	list := slices.DeleteFunc(d.groupMeans(by...), func(s *analysis.Configuration) bool { return s.Count == 0 })
	all := len(list)
	list = list[:min(all, maxConfigurations)]
	f := plot.Figure{X: plot.Axis{Label: d.Metric}, Y: plot.Axis{Label: strings.Join(by, ", ")}}
	leading, worse := plot.Series{Label: "best or contender", Hue: 1}, plot.Series{Label: "worse", Hue: 2, Style: 1}
	distant := plot.Series{Label: "distant contender", Hue: 3, Style: 2}
	hasIntervals := false // whether there are intervals
	for _, s := range slices.Backward(list) {
		at := float64(len(f.Y.Names))
		var values []any
		for _, name := range by {
			v, _ := s.Params.Get(name)
			values = append(values, v)
		}
		label := trialGroup{values: values}.label(by)
		if hasIndex {
			label = fmt.Sprintf("#%d, %s", s.Trials[0], label)
		}
		f.Y.Names = append(f.Y.Names, label)
		mean, half := float64(s.Mean), float64(s.CI)
		dots := &worse
		if s.IsDistantContender {
			dots = &distant
		} else if s.IsBestOrContender() {
			dots = &leading
		}
		dots.Points = append(dots.Points, plot.Point{X: mean, Y: at})
		if half > 0 {
			hasIntervals = true
			f.Series = append(f.Series, plot.Series{Hue: dots.Hue, Line: true, Points: []plot.Point{{X: mean - half, Y: at}, {X: mean + half, Y: at}}})
		}
	}
	if hasIndex {
		f.Y.Label = "trial, " + f.Y.Label
	}
	caption := fmt.Sprintf("The dots show the mean of the %s", d.metricCaption())
	if all > len(list) {
		caption += " in " + bestOfCaption(len(list), all)
	}
	if !hasIntervals || results.GoalsOf(d.File)[d.Metric] == "" { // the noise is unknown, or no value is better than another
		leading.Points = append(leading.Points, worse.Points...)
		worse.Points = nil
		leading.Label = ""
	}
	if hasIntervals {
		caption += ", with its 95% confidence interval"
	}
	for _, dots := range []plot.Series{leading, worse, distant} {
		if len(dots.Points) > 0 {
			f.Series = append(f.Series, dots)
		}
	}
	return Figure{f, caption + d.divergedCaption() + d.stoppedCaption() + d.meansCaveatCaption(by...) + "."}
}

// ParetoFront shows the configurations by two metrics with a goal. A line joins the best trade-offs, in steps: between two of them, nobody has measured more
// than the worse one.
func (d Data) ParetoFront() (Figure, error) {
	answer := d.conclusion()
	if len(answer.Goals) < 2 {
		return Figure{}, fmt.Errorf("%w: a Pareto front needs two metrics with a goal in the sweep file", sweeps.ErrInvalid)
	}
	y, x := answer.Goals[0], answer.Goals[1]
	f := plot.Figure{X: plot.Axis{Label: x.Name}, Y: plot.Axis{Label: y.Name}}
	point := func(s *analysis.Configuration) plot.Point {
		return plot.Point{X: float64(s.Goals[x.Name]), Y: float64(s.Goals[y.Name])}
	}
	dots := plot.Series{Label: "dominated", Hue: 2, Style: 1}
	front := plot.Series{Hue: 1}
	steps := plot.Series{Label: "Pareto front", Hue: 1, Line: true}
	infeasible := plot.Series{Label: "violates a constraint", Hue: 3, Style: 2}
	for _, s := range answer.Configurations {
		_, hasX := s.Goals[x.Name]
		switch {
		case slices.Contains(answer.ParetoFront, s): // drawn below
		case s.Count == 0 || !hasX: // without a result
		case s.InfeasibleTrials > 0:
			infeasible.Points = append(infeasible.Points, point(s))
		default:
			dots.Points = append(dots.Points, point(s))
		}
	}
	for _, s := range answer.ParetoFront {
		front.Points = append(front.Points, point(s))
	}
	slices.SortFunc(front.Points, func(a, b plot.Point) int { return cmp.Compare(x.Goal.Cost(a.X), x.Goal.Cost(b.X)) })
	for i, p := range front.Points {
		if i > 0 {
			steps.Points = append(steps.Points, plot.Point{X: p.X, Y: front.Points[i-1].Y})
		}
		steps.Points = append(steps.Points, p)
	}
	f.Series = []plot.Series{steps, front}
	for _, others := range []plot.Series{dots, infeasible} {
		if len(others.Points) > 0 {
			f.Series = append(f.Series, others)
		}
	}
	return Figure{f, fmt.Sprintf("The dots show the mean %s and %s of each configuration, and the line is the Pareto front%s%s.", y.Name, x.Name, d.divergedCaption(), d.stoppedCaption())}, nil
}
