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

// A metric has more values than its last one. Their names begin with the metric's name: loss.min, loss.mean, loss.at(5).

// summaryView is a view that the summary of a metric has.
type summaryView struct {
	word  string
	space columns.Space
}

var summaryViews = []summaryView{
	{"last", columns.Last}, {"last_step", columns.LastStep}, {"min", columns.Min}, {"min_step", columns.MinStep},
	{"max", columns.Max}, {"max_step", columns.MaxStep}, {"points", columns.Count},
}

// views lists all views for messages.
const views = "last, best, min, max, mean, curve, points, last_step, best_step, min_step, max_step and at(STEP)"

// view resolves a name such as loss.min. is says that the name begins with the name of a metric, so it cannot
// mean anything else.
func (f *Fields) view(name string) (got field, is bool, err error) {
	metric, word := cutView(name)
	if word == "" || !f.metrics.has[metric] {
		return f.usage(name)
	}
	full := metric
	if !path.MatchString(metric) {
		full = spell(nsMetrics, metric)
	}
	switch {
	case word == "best" || word == "best_step":
		got, err = f.qualified(word, metric)
		got.name = full + "." + word
		return got, true, err
	case word == "mean":
		return pointsField(pointsView{metric: metric, fold: word}, full+"."+word), true, nil
	case word == curveView:
		got := pointsField(pointsView{metric: metric, curve: true}, full+"."+word)
		got.kind, got.style = text, styleID
		return got, true, nil
	case strings.HasPrefix(word, "at("):
		v, err := f.at(metric, strings.TrimSuffix(word[len("at("):], ")"))
		return pointsField(v, full+"."+v.String()), true, err
	}
	for _, v := range summaryViews {
		if v.word == word {
			return summaryField(columns.Key{Space: v.space, Name: metric}, full+"."+word), true, nil
		}
	}
	return field{}, true, invalidf("the metric %s has no %s: it has %s", metric, word, views)
}

// usage resolves a name such as system.gpu or system.gpu.max: what trials used of their machines. The name alone stands for the mean. All
// values are computed from the points, because summaries are kept of metrics only.
func (f *Fields) usage(name string) (got field, is bool, err error) {
	metric, word := name, "mean"
	if !sweeps.IsUsage(name) {
		metric, word = cutView(name)
	}
	if metric == sweeps.UsagePrefix || !sweeps.IsUsage(metric) {
		if beginning, _, _ := strings.Cut(name, "."); beginning != sweeps.UsagePrefix || len(f.group(beginning)) > 0 {
			return field{}, false, nil
		}
		var known []string
		for _, u := range sweeps.Usage {
			known = append(known, u.Name)
		}
		return field{}, true, invalidf("unknown name %q\nhint: the resource usage metrics are %s", name, strings.Join(known, ", "))
	}
	v := pointsView{metric: metric, fold: word}
	switch {
	case slices.Contains([]string{"mean", "min", "max", "last"}, word):
	case word == curveView:
		v.fold, v.curve = "", true
	case strings.HasPrefix(word, "at("):
		v, err = f.at(metric, strings.TrimSuffix(word[len("at("):], ")"))
	default:
		err = invalidf("%s has no %s: it has mean, min, max, last, curve and at(SECONDS)", metric, word)
	}
	got = pointsField(v, name)
	if v.curve {
		got.kind, got.style = text, styleID
	}
	return got, true, err
}

// curveView is the view of a metric's curve, in one line of text.
const curveView = "curve"

// CurveName returns the name of the column that draws a metric, as ParseColumns parses it.
func CurveName(metric string) string { return spell(nsMetrics, metric) + "." + curveView }

// IsView reports whether a name is not that of a metric, but of a value of one, such as loss.mean or loss.at(best).
func IsView(name string) bool {
	metric, word := cutView(name)
	if metric == "" || word == "" || sweeps.IsUsage(name) {
		return false
	}
	return strings.HasPrefix(word, "at(") || slices.Contains([]string{"mean", nsBest, nsBestStep}, word) ||
		slices.ContainsFunc(summaryViews, func(v summaryView) bool { return v.word == word })
}

// ViewName returns a value of a metric as ParseColumns parses it.
func ViewName(name string) string { return nsMetrics + "[" + strconv.Quote(name) + "]" }

// BestName is the name of the best value of a metric.
func BestName(metric string) string { return spell(nsBest, metric) }

// cutView splits a name at its last dot, or at the dot of a call.
func cutView(name string) (metric, word string) {
	at := strings.LastIndexByte(name, '.')
	if strings.HasSuffix(name, ")") {
		at = strings.LastIndex(name, ".at(")
	}
	if at < 0 {
		return name, ""
	}
	return name[:at], name[at+1:]
}

// at parses the arguments of loss.at(5) or loss.at(5, epoch).
func (f *Fields) at(metric, args string) (v pointsView, err error) {
	where, by, counted := strings.Cut(args, ",")
	v.metric, v.by = metric, strings.TrimSpace(by)
	if of, best := strings.CutPrefix(strings.TrimSpace(where), nsBest); best && !counted && (of == "" || of[0] == '.') {
		v.best = strings.TrimPrefix(of, ".")
		switch {
		case v.best == "" && len(f.best.list) == 0:
			return v, invalidf("%s.at(best): the sweep has no objective", metric)
		case v.best == "":
			v.best = f.best.list[0]
		case !f.best.has[v.best]:
			return v, invalidf("%s.at(best.%s): %s has no best value, because the sweep specifies no goal for it (known: %s)", metric, v.best, v.best, enumerate(f.best.list))
		}
		v.first = v.best == f.best.list[0]
		return v, nil
	}
	v.step, err = strconv.ParseFloat(strings.TrimSpace(where), 64)
	switch {
	case err != nil || math.IsNaN(v.step):
		return v, invalidf("%s.at(%s) needs a step, as in %s.at(5), or the value of another metric, as in %s.at(5, epoch)", metric, args, metric, metric)
	case counted && !f.metrics.has[v.by]:
		return v, invalidf("%s.at(%s): unknown metric %q%s", metric, args, v.by, known(v.by, nsMetrics, f.metrics.list))
	}
	return v, nil
}

// summaryField returns the field of a number in a metric's summary.
func summaryField(key columns.Key, name string) field {
	switch key.Space {
	case columns.LastStep, columns.MinStep, columns.MaxStep, columns.Count:
		return stored(name, integer, styleParam, key)
	default:
		return stored(name, float, styleMetric, key)
	}
}

// pointsView is a view that is computed from the points of a metric.
type pointsView struct {
	metric string
	fold   string  // the mean, min, max or last of the points
	curve  bool    // or their curve
	step   float64 // or the value at this step
	by     string  // a metric that replaces the step, such as epoch
	best   string  // or the value at the step where this metric was best
	first  bool    // best is the objective
}

// String returns the view as it is written after the metric's name.
func (v *pointsView) String() string {
	switch step := strconv.FormatFloat(v.step, 'f', -1, 64); {
	case v.fold != "":
		return v.fold
	case v.curve:
		return curveView
	case v.first:
		return "at(best)"
	case v.best != "":
		return "at(best." + v.best + ")"
	case v.by != "":
		return "at(" + step + ", " + v.by + ")"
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
	step := v.step
	switch {
	case v.curve:
		return v.drawn(c)
	case last.kind == missing && !sweeps.IsUsage(v.metric):
		return value{} // a discarded trial keeps its points, but has no result
	case v.fold != "":
		return v.folded(c)
	case v.best != "":
		if best := steadyField(v.best).get(c); best.kind == missing || math.IsNaN(best.float()) {
			return value{} // it diverged, and is no result
		}
		step = c.value(columns.Key{Space: bestStepSpace, Name: v.best}).float()
		if c.reportedOnce(v.metric) {
			return c.value(columns.Key{Space: columns.Last, Name: v.metric})
		}
		if math.Abs(last.floatOrNaN()-c.value(columns.Key{Space: columns.LastStep, Name: v.best}).floatOrNaN()) == 1 { // others need no more reads
			step += float64(v.span(c, v.metric).OffsetFrom(v.span(c, v.best)))
		}
	case v.by != "":
		reached := false
		step = math.NaN()
		v.each(c, v.by, func(p sweeps.Point) {
			reached = p.Value >= v.step
			if p.Value <= v.step {
				step = float64(p.Step)
			}
		})
		if !reached {
			return value{}
		}
	case last.kind == missing: // the last step of what a machine did is in no column
	case c.reportedOnce(v.metric) && c.hasCurveUpTo(step):
		return c.value(columns.Key{Space: columns.Last, Name: v.metric})
	case last.float() < step:
		return value{} // the trial has not reached this step
	case last.float() == step:
		return c.value(columns.Key{Space: columns.Last, Name: v.metric})
	}
	found := value{}
	v.each(c, v.metric, func(p sweeps.Point) {
		if float64(p.Step) <= step {
			found = floatValue(p.Value)
		}
	})
	return found
}

// span returns where the points of a trial's metric lie.
func (v *pointsView) span(c Cursor, metric string) (s sweeps.Span) {
	v.each(c, metric, s.Add)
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

// folded returns one number for all points: their mean without those that are NaN, or an extreme, or the last. Without points it is missing.
func (v *pointsView) folded(c Cursor) value {
	sum, n := 0.0, 0
	var all sweeps.Summary
	v.each(c, v.metric, func(p sweeps.Point) {
		all = all.Add(p)
		if !math.IsNaN(p.Value) {
			sum += p.Value
			n++
		}
	})
	switch {
	case all.Count == 0:
		return value{}
	case v.fold == "min":
		return floatValue(all.Min)
	case v.fold == "max":
		return floatValue(all.Max)
	case v.fold == "last":
		return floatValue(all.Last)
	default:
		return floatValue(sum / float64(n))
	}
}

// drawn returns the curve of the points.
func (v *pointsView) drawn(c Cursor) value {
	const width = 12
	var points []plot.Point
	v.each(c, v.metric, func(p sweeps.Point) { points = append(points, plot.Point{X: float64(p.Step), Y: p.Value}) })
	if curve := plot.Spark(points, width); curve != "" {
		return textValue(curve)
	}
	return value{}
}

// each visits the points of a metric of a trial. It stores an error in the cells.
func (v *pointsView) each(c Cursor, metric string, fn func(sweeps.Point)) {
	err := c.source.Points(c.Index, metric, func(p sweeps.Point) bool {
		fn(p)
		return true
	})
	if !errors.Is(err, sweeps.ErrNotFound) { // a trial that was removed meanwhile has no points
		c.err = cmp.Or(c.err, err)
	}
}
