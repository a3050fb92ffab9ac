// Package logmetrics applies package scrape to the whole output of an attempt, and returns the results as records of package sweeps.
// Workers and the coordinator both use it, so that stored output is read by the same rules as the output of a running trial.
package logmetrics

import (
	"io"
	"slices"
	"strings"

	"swath/scrape"
	"swath/sweeps"
)

// Rules converts the sweep's rules to rules of package scrape.
func Rules(rules []sweeps.MetricRule) []scrape.Rule {
	found := make([]scrape.Rule, len(rules))
	for i, r := range rules {
		found[i] = scrape.Rule{Name: r.Name, Pattern: r.Pattern, Last: r.Last, Mean: r.Mean, Unit: r.Unit}
		if r.Name == sweeps.EveryMetric {
			found[i].Name = scrape.Everything
		}
	}
	return found
}

// Parse reads the metrics from the printed output of an attempt. ambiguities has the
// result of [AmbiguityHint] for the metrics that have one.
func Parse(rules []sweeps.MetricRule, stdout, stderr io.Reader) (points []sweeps.Point, forms map[string]sweeps.PrintedForm, ambiguities map[string]sweeps.Hint, err error) {
	found, sources, err := scrape.ReadAll(Rules(rules), stdout, stderr)
	lastStep := map[string]int64{}
	for _, p := range found {
		points = append(points, sweeps.Point(p))
		lastStep[p.Metric] = p.Step
	}
	forms, ambiguities = map[string]sweeps.PrintedForm{}, map[string]sweeps.Hint{}
	for metric, source := range sources {
		forms[metric] = sweeps.PrintedForm{
			Line: source.First.Line, Stepped: source.Stepped, Counted: lastStep[metric] != source.Step, UnlabeledValues: source.UnlabeledParts(),
		}
		if hint := AmbiguityHint(metric, source); hint.Text != "" {
			ambiguities[metric] = hint
		}
	}
	return points, forms, ambiguities, err
}

// AmbiguityHint returns a warning if the name of a metric matches several values of a table, a document or a run of records, or if
// its mean may have the wrong inputs.
func AmbiguityHint(metric string, source scrape.Source) sweeps.Hint {
	if source.IsMeanOfOne() {
		return sweeps.Hintf(sweeps.WarnDoubt, "the metric %q matches %d values in the output, but its mean has only the one in %q; "+
			"hint: select the folds' results with `read` under `metrics`, or set `last: true` instead of `mean` if that value is the result",
			metric, source.Matches, source.First.Line)
	}
	if source.HasExtraLastValue() {
		return sweeps.Hintf(sweeps.WarnDoubt, "the last fold has more values of the metric %q than the others, and its mean counts the one in %q; "+
			"hint: if that is not the fold's result, select the folds' results with `read` under `metrics`, or print it under another name", metric, source.First.Line)
	}
	const maxNames = 10
	names := source.MatchingNames(metric)
	if len(names) < 2 {
		return sweeps.Hint{}
	}
	for i, name := range names {
		names[i] = sweeps.QuoteIfNeeded(name)
	}
	if len(names) > maxNames {
		names = append(names[:maxNames], "…")
	}
	return sweeps.Hintf(sweeps.WarnDoubt, "the metric %q matches several values in the output, and %s is recorded; hint: in the sweep file, use a full name: %s; hint: %s",
		metric, names[0], strings.Join(names, ", "), sweeps.ReportFileHint(metric))
}

// RecordedUnits compares the printed output of an attempt with the recorded values of some metrics, and returns the units that these values
// have. It leaves out the metrics whose values do not come from the output.
func RecordedUnits(rules []sweeps.MetricRule, stdout, stderr io.Reader, recorded map[string][]float64) (map[string]string, error) {
	points, sources, err := scrape.ReadAll(Rules(rules), stdout, stderr)
	printed, units := map[string][]float64{}, map[string]string{}
	for _, p := range points {
		printed[p.Metric] = append(printed[p.Metric], p.Value)
	}
	for metric, values := range recorded {
		if unit := sources[metric].RecordedUnit(printed[metric], values); unit != "" {
			units[metric] = unit
		}
	}
	return units, err
}

// Survey finds all metrics in the output of an attempt, as [scrape.Survey] does, except those with an ambiguous name. Names that
// the script printed once, and before any metric with a rule, come last, the latest first: they may be its settings.
// Long curves are thinned, but keep their values at step. units has the units in which to return metrics.
func Survey(rules []sweeps.MetricRule, open func(stream string) io.Reader, step int64, units map[string]string) ([]sweeps.PrintedCurve, error) {
	found, err := scrape.Survey(Rules(rules), func(stderr bool) io.Reader {
		if stderr {
			return open("stderr")
		}
		return open("stdout")
	}, step, units)
	var curves, settings []sweeps.PrintedCurve
	for _, c := range found {
		points := make([]sweeps.Point, len(c.Points))
		for i, p := range c.Points {
			points[i] = sweeps.Point(p)
		}
		curve := sweeps.PrintedCurve{Metric: c.Metric, Unit: c.Source.Unit, Points: sweeps.ThinEvenly(points, step), Final: c.Final, Epochs: c.Epochs}
		curve.TooManyNames = c.TooManyNames
		curve.MeanInputs = c.Source.MeanInputs()
		curve.AtStartup, curve.BeforeObjective = c.Startup, c.ValuesAfter > 0
		for i, at := range c.Places {
			line := sweeps.PrintedLine{Point: points[i], Text: at.Line, Stream: "stderr", End: at.End}
			if i < c.OnStdout {
				line.Stream = "stdout"
			}
			curve.Lines = append(curve.Lines, line)
		}
		if c.ValuesAfter > 1 || (c.Startup && sweeps.LooksLikeSetting(c.Metric, points[0].Value)) {
			curve.Kind = sweeps.MetricSetting
		} else if c.Renamed {
			curve.Kind = sweeps.MetricRenamed
		}
		switch {
		case len(c.Source.MatchingNames(c.Metric)) > 1: // left out: the name is ambiguous
		case c.Startup:
			settings = append(settings, curve)
		default:
			curves = append(curves, curve)
		}
	}
	slices.Reverse(settings)
	return append(curves, settings...), err
}
