package results

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"swath/results/plot"
	"swath/sweeps"
	"swath/sweeps/columns"
)

// A metric has more values than its last one. They are called views, and their names begin with the metric's name:
// loss.min, loss.mean, loss.at(5).

// summaryView is a view that the summary of a metric has.
type summaryView struct {
	name  string
	space columns.Space
}

var summaryViews = []summaryView{
	{"last", columns.Last}, {"last_step", columns.LastStep}, {"min", columns.Min}, {"min_step", columns.MinStep},
	{"max", columns.Max}, {"max_step", columns.MaxStep}, {"points", columns.Count},
}

// viewNames lists all views for messages.
const viewNames = "last, best, min, max, mean, curve, points, last_step, best_step, min_step, max_step and at(STEP)"

// resolveMetricView resolves a name such as loss.min. isView says that the name begins with the name of a metric, so it cannot
// mean anything else.
func (f *Fields) resolveMetricView(name string) (resolved field, isView bool, err error) {
	metric, word := splitMetricAndView(name)
	if word == "" || !f.metrics.has[metric] {
		return f.resolveUsageMetric(name)
	}
	full := metric
	if !dottedIdentifier.MatchString(metric) {
		full = qualifiedName(nsMetrics, metric)
	}
	switch {
	case word == "best" || word == "best_step":
		resolved, err = f.resolveQualifiedName(word, metric)
		resolved.name = full + "." + word
		return resolved, true, err
	case word == "mean":
		return pointsField(pointsView{metric: metric, aggregate: word}, full+"."+word), true, nil
	case word == curveView:
		resolved := pointsField(pointsView{metric: metric, curve: true}, full+"."+word)
		resolved.kind, resolved.style = text, styleID
		return resolved, true, nil
	case strings.HasPrefix(word, "at("):
		v, err := f.parseAtView(metric, strings.TrimSuffix(word[len("at("):], ")"))
		return pointsField(v, full+"."+v.String()), true, err
	}
	for _, v := range summaryViews {
		if v.name != word {
			continue
		}
		key := columns.Key{Space: v.space, Name: metric}
		if slices.Contains(extremeSpaces, v.space) {
			return extremeField(key, full+"."+word), true, nil
		}
		return metricSummaryField(key, full+"."+word), true, nil
	}
	return field{}, true, invalidf("the metric %s has no %s: it has %s", metric, word, viewNames)
}

// resolveUsageMetric resolves a name such as system.gpu or system.gpu.max: what trials used of their machines. The name alone stands for the mean. All
// values are computed from the points, because summaries are kept of metrics only.
func (f *Fields) resolveUsageMetric(name string) (resolved field, isUsage bool, err error) {
	metric := name
	word := "mean"
	if !sweeps.IsUsage(name) {
		metric, word = splitMetricAndView(name)
	}
	if metric == sweeps.UsagePrefix || !sweeps.IsUsage(metric) {
		if beginning, _, _ := strings.Cut(name, "."); beginning != sweeps.UsagePrefix || len(f.paramsInGroup(beginning)) > 0 {
			return field{}, false, nil
		}
		var known []string
		for _, u := range sweeps.UsageSeries {
			known = append(known, u.Name)
		}
		return field{}, true, invalidf("unknown name %q\nhint: the resource usage metrics are %s", name, strings.Join(known, ", "))
	}
	v := pointsView{metric: metric, aggregate: word}
	switch {
	case slices.Contains([]string{"mean", "min", "max", "last"}, word): // v is complete
	case word == curveView:
		v.aggregate = ""
		v.curve = true
	case strings.HasPrefix(word, "at("):
		v, err = f.parseAtView(metric, strings.TrimSuffix(word[len("at("):], ")"))
	default:
		err = invalidf("%s has no %s: it has mean, min, max, last, curve and at(SECONDS)", metric, word)
	}
	resolved = pointsField(v, name)
	if v.curve {
		resolved.kind, resolved.style = text, styleID
	}
	return resolved, true, err
}

// curveView is the view of a metric's curve, in one line of text.
const curveView = "curve"

// CurveName returns the name of the column that draws a metric, as ParseColumns parses it.
func CurveName(metric string) string { return qualifiedName(nsMetrics, metric) + "." + curveView }

// IsMetricView reports whether a name is not that of a metric, but of a value of one, such as loss.mean or loss.at(best).
func IsMetricView(name string) bool {
	metric, word := splitMetricAndView(name)
	if metric == "" || word == "" || sweeps.IsUsage(name) {
		return false
	}
	return strings.HasPrefix(word, "at(") || slices.Contains([]string{"mean", nsBest, nsBestStep}, word) ||
		slices.ContainsFunc(summaryViews, func(v summaryView) bool { return v.name == word })
}

// ViewName returns a value of a metric as ParseColumns parses it.
func ViewName(name string) string { return nsMetrics + "[" + strconv.Quote(name) + "]" }

// BestName is the name of the best value of a metric.
func BestName(metric string) string { return qualifiedName(nsBest, metric) }

// splitMetricAndView splits a name at its last dot, or at the dot of a call.
func splitMetricAndView(name string) (metric, word string) {
	at := strings.LastIndexByte(name, '.')
	if strings.HasSuffix(name, ")") {
		at = strings.LastIndex(name, ".at(")
	}
	if at < 0 {
		return name, ""
	}
	return name[:at], name[at+1:]
}

// parseAtView parses the arguments of loss.at(5) or loss.at(5, epoch).
func (f *Fields) parseAtView(metric, args string) (v pointsView, err error) {
	stepText, stepMetric, hasStepMetric := strings.Cut(args, ",")
	v.metric = metric
	v.stepMetric = strings.TrimSpace(stepMetric)
	if of, best := strings.CutPrefix(strings.TrimSpace(stepText), nsBest); best && !hasStepMetric && (of == "" || of[0] == '.') {
		v.bestOfMetric = strings.TrimPrefix(of, ".")
		switch {
		case v.bestOfMetric == "" && len(f.best.list) == 0:
			return v, invalidf("%s.at(best): the sweep has no objective", metric)
		case v.bestOfMetric == "":
			v.bestOfMetric = f.best.list[0]
		case !f.best.has[v.bestOfMetric]:
			return v, invalidf("%s.at(best.%s): %s has no best value, because the sweep specifies no goal for it (known: %s)", metric, v.bestOfMetric, v.bestOfMetric, joinFirstNames(f.best.list))
		}
		v.bestOfObjective = v.bestOfMetric == f.best.list[0]
		return v, nil
	}
	v.step, err = strconv.ParseFloat(strings.TrimSpace(stepText), 64)
	switch {
	case err != nil || math.IsNaN(v.step):
		return v, invalidf("%s.at(%s) needs a step, as in %s.at(5), or the value of another metric, as in %s.at(5, epoch)", metric, args, metric, metric)
	case hasStepMetric && !f.metrics.has[v.stepMetric]:
		return v, invalidf("%s.at(%s): unknown metric %q%s", metric, args, v.stepMetric, knownNamesHint(v.stepMetric, nsMetrics, f.metrics.list))
	}
	return v, nil
}

// metricSummaryField returns the field of a number in a metric's summary.
func metricSummaryField(key columns.Key, name string) field {
	switch key.Space {
	case columns.LastStep, columns.MinStep, columns.MaxStep, columns.Count:
		return storedField(name, integer, styleParam, key)
	default:
		return storedField(name, float, styleMetric, key)
	}
}

// pointsView is a view that is computed from the points of a metric.
type pointsView struct {
	metric          string
	aggregate       string  // the mean, min, max or last of the points
	curve           bool    // or their curve
	step            float64 // or the value at this step
	stepMetric      string  // a metric that replaces the step, such as epoch
	bestOfMetric    string  // or the value at the step where this metric was best
	bestOfObjective bool    // bestOfMetric is the objective
}

// String returns the view as it is written after the metric's name.
func (v *pointsView) String() string {
	switch step := strconv.FormatFloat(v.step, 'f', -1, 64); {
	case v.aggregate != "":
		return v.aggregate
	case v.curve:
		return curveView
	case v.bestOfObjective:
		return "at(best)"
	case v.bestOfMetric != "":
		return "at(best." + v.bestOfMetric + ")"
	case v.stepMetric != "":
		return "at(" + step + ", " + v.stepMetric + ")"
	default:
		return "at(" + step + ")"
	}
}

// pointsField returns a field that reads the points only for the trials that need it.
func pointsField(v pointsView, name string) field {
	key := columns.Key{Space: columns.Series, Name: name}
	return field{name: name, kind: float, style: styleMetric, points: &v, get: func(c Cursor) value {
		switch {
		case c.source == nil: // the batch was gathered, with the values in it
			return c.value(key)
		case c.source.Points == nil:
			return value{}
		default:
			return v.read(c)
		}
	}}
}

// read computes the value for a trial.
func (v *pointsView) read(c Cursor) value {
	last := c.value(columns.Key{Space: columns.LastStep, Name: v.metric})
	// Each case either returns the value, or leaves in step where it is read from the points below.
	step := v.step
	switch {
	case v.curve:
		return v.sparkline(c)
	case last.kind == missing && !sweeps.IsUsage(v.metric):
		return value{} // a discarded trial keeps its points, but has no result
	case v.aggregate != "":
		return v.aggregatePoints(c)
	case v.bestOfMetric != "":
		if best := bestUnlessDivergedField(v.bestOfMetric).get(c); best.kind == missing || math.IsNaN(best.float()) {
			return value{} // it diverged, and is no result
		}
		step = c.value(columns.Key{Space: bestStepSpace, Name: v.bestOfMetric}).float()
		if c.reportedOnce(v.metric) {
			return c.value(columns.Key{Space: columns.Last, Name: v.metric})
		}
		// The two metrics may number their steps differently. That is checked only if their last steps differ by one.
		if math.Abs(last.floatOrNaN()-c.value(columns.Key{Space: columns.LastStep, Name: v.bestOfMetric}).floatOrNaN()) == 1 {
			step += float64(c.stepSpan(v.metric).OffsetFrom(c.stepSpan(v.bestOfMetric)))
		}
	case v.stepMetric != "":
		reached := false
		step = math.NaN()
		c.forEachPoint(v.stepMetric, func(p sweeps.Point) {
			reached = p.Value >= v.step
			if p.Value <= v.step {
				step = float64(p.Step)
			}
		})
		if !reached {
			return value{}
		}
	case last.kind == missing: // the last step of a resource usage metric is in no column
	case c.reportedOnce(v.metric) && c.hasCurveUpTo(step):
		return c.value(columns.Key{Space: columns.Last, Name: v.metric})
	case last.float() < step:
		return value{} // the trial has not reached this step
	case last.float() == step:
		return c.value(columns.Key{Space: columns.Last, Name: v.metric})
	}
	found := value{}
	c.forEachPoint(v.metric, func(p sweeps.Point) {
		if float64(p.Step) <= step {
			found = floatValue(p.Value)
		}
	})
	return found
}

// stepSpan returns where the points of a trial's metric lie.
func (c Cursor) stepSpan(metric string) (s sweeps.Span) {
	c.forEachPoint(metric, s.Add)
	return s
}

// reportedOnce reports whether a metric has a single value, such as a final test score, which applies to every step.
func (c Cursor) reportedOnce(metric string) bool {
	return c.value(columns.Key{Space: columns.Count, Name: metric}).floatOrNaN() == 1
}

// hasCurveUpTo reports whether an objective is a curve that reaches a step.
func (c Cursor) hasCurveUpTo(step float64) bool {
	for name := range c.objectives.Goals {
		if !c.reportedOnce(name) && c.value(columns.Key{Space: columns.LastStep, Name: name}).floatOrNaN() >= step {
			return true
		}
	}
	return false
}

// aggregatePoints returns one number for all points: their mean without those that are NaN, or an extreme, or the last. Without points it is missing.
func (v *pointsView) aggregatePoints(c Cursor) value {
	sum, n := 0.0, 0
	var all sweeps.Summary
	c.forEachPoint(v.metric, func(p sweeps.Point) {
		all = all.Add(p)
		if !math.IsNaN(p.Value) {
			sum += p.Value
			n++
		}
	})
	switch {
	case all.Count == 0:
		return value{}
	case v.aggregate == "min":
		return floatValue(all.Min)
	case v.aggregate == "max":
		return floatValue(all.Max)
	case v.aggregate == "last":
		return floatValue(all.Last)
	default:
		return floatValue(sum / float64(n))
	}
}

// sparkline returns the curve of the points.
func (v *pointsView) sparkline(c Cursor) value {
	const width = 12
	var points []plot.Point
	c.forEachPoint(v.metric, func(p sweeps.Point) { points = append(points, plot.Point{X: float64(p.Step), Y: p.Value}) })
	if curve := plot.Sparkline(points, width); curve != "" {
		return textValue(curve)
	}
	return value{}
}

// forEachPoint visits the points of a metric of a trial. It stores an error in the cursor.
func (c Cursor) forEachPoint(metric string, fn func(sweeps.Point)) {
	err := c.source.Points(c.Index, metric, func(p sweeps.Point) bool {
		fn(p)
		return true
	})
	if !errors.Is(err, sweeps.ErrNotFound) { // a trial that was removed meanwhile has no points
		c.err = cmp.Or(c.err, err)
	}
}
