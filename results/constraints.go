package results

import (
	"math"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// Objectives are the metric goals and metric constraints of one or more sweep files. Reading a row requires them,
// because they determine its best values and whether the trial can be the best.
type Objectives struct {
	Goals             map[string]sweeps.Goal   // as GoalsOf returns them
	MetricConstraints sweeps.MetricConstraints // of all files; none if the files differ in them

	files []*spec.Spec
}

// ObjectivesOf returns the goals and constraints of the sweep files.
func ObjectivesOf(files ...*spec.Spec) Objectives {
	a := Objectives{Goals: GoalsOf(files...), files: files}
	if len(files) > 0 && ConstraintMismatchNote(files...) == "" {
		a.MetricConstraints = files[0].MetricConstraints
	}
	return a
}

// ConstraintMismatchNote says that the files of sweeps differ in their constraints, so that none counts in a question about all of them. It
// is empty if they agree.
func ConstraintMismatchNote(files ...*spec.Spec) string {
	if !slices.ContainsFunc(files, func(file *spec.Spec) bool { return !slices.Equal(file.MetricConstraints, files[0].MetricConstraints) }) {
		return ""
	}
	return "the sweeps have different metric constraints, so none is applied"
}

// breaksColumn is the column that names the constraints that a trial violates. Sweeps without constraints do not show it.
const breaksColumn = "breaks"

// FeasibleFilter returns a filter for the trials that violate no constraint. It avoids a name that a sweep file uses itself.
func FeasibleFilter(files ...*spec.Spec) string {
	usesName := func(file *spec.Spec) bool {
		isParam := file.Space != nil && slices.ContainsFunc(file.Space.Parameters(), func(p spec.ParameterInfo) bool { return p.Name == violationsColumn })
		return isParam || file.NamesMetric(violationsColumn)
	}
	if slices.ContainsFunc(files, usesName) {
		return breaksColumn + ` == ""`
	}
	return violationsColumn + ` == ""`
}

// violationsColumn is the heading of that column in tables, and an alias of its name.
const violationsColumn = "violations"

// violationsField lists the violated constraints of a trial.
var violationsField = asShadowable(field{name: breaksColumn, kind: text, get: func(c Cursor) value { return textValue(strings.Join(c.violatedConstraints(), ", ")) }})

// violatedConstraints names the constraints of its own sweep that the trial violates.
func (c Cursor) violatedConstraints() []string {
	if c.source != nil && c.source.File != nil {
		return c.violationsOf(c.source.File.MetricConstraints)
	}
	return c.violationsOf(c.objectives.MetricConstraints)
}

func (c Cursor) violationsOf(constraints sweeps.MetricConstraints) []string {
	if len(constraints) == 0 {
		return nil
	}
	state, class := c.value(columns.Key{Name: columns.State}).str, c.value(columns.Key{Name: columns.Class}).str
	return constraints.DescribeViolations(c.lastValue, ranToEnd(sweeps.TrialState(state), sweeps.Class(class)))
}

// ranToEnd reports whether a trial had the chance to report all metrics, so that a missing one violates its constraint. Other trials
// with a missing metric violate nothing, but cannot be the best either.
func ranToEnd(state sweeps.TrialState, class sweeps.Class) bool {
	return state == sweeps.TrialFinished && class != sweeps.ClassStopped
}

// lastValue returns the last value of a metric; NaN if the trial has none.
func (c Cursor) lastValue(metric string) float64 {
	return c.value(columns.Key{Space: columns.Last, Name: metric}).floatOrNaN()
}

// metricRange returns the last, the lowest and the highest value of a metric; NaN if the trial has none.
func (c Cursor) metricRange(metric string) (last, low, high float64) {
	low = c.value(columns.Key{Space: columns.Min, Name: metric}).floatOrNaN()
	high = c.value(columns.Key{Space: columns.Max, Name: metric}).floatOrNaN()
	return c.lastValue(metric), low, high
}

// byViolation sorts trials that satisfy the constraints before the others, and the others by how far they violate them.
var byViolation = sortKey{field: field{name: breaksColumn, kind: float, get: func(c Cursor) value {
	if c.isFailedOrCancelled() {
		return floatValue(math.NaN())
	}
	return floatValue(c.objectives.MetricConstraints.Violation(c.lastValue))
}}}

// sortsFeasibleFirst reports whether the order begins with the trials that satisfy the constraints.
func (o Order) sortsFeasibleFirst() bool {
	return len(o.keys) > 1 && o.keys[0].field.name == breaksColumn && o.keys[0].field.kind == float
}

// narrowToFeasible leaves out trials that violate a constraint, as far as whole columns show it.
func narrowToFeasible(c *batchReader, places []uint32) []uint32 {
	for _, l := range c.objectives.MetricConstraints {
		o := c.column(columns.Key{Space: columns.Last, Name: l.Metric})
		if o.column == nil {
			return places[:0]
		}
		within := numberRange{math.Inf(-1), l.Bound}
		if l.Least {
			within = numberRange{l.Bound, math.Inf(1)}
		}
		if o.isFloat() {
			places = within.filterRows(o.floats(), places)
		}
	}
	return places
}

// bestFirstOrder is the order of trials from the best to the worst.
func (a *Answer) bestFirstOrder() Order {
	o := ObjectiveOrder(a.Objective)
	if len(o.keys) > 0 && len(a.objectives.MetricConstraints) > 0 {
		o.keys = slices.Insert(o.keys, 0, byViolation)
	}
	return o
}

// ViolationsText lists the constraints that the trial violates, for display.
func (r *Row) ViolationsText() string { return "violates " + strings.Join(r.ViolatedConstraints, ", ") }

// checkConstraints records which metric constraints the trial violates, and which ones it has recovered from.
func (r *Row) checkConstraints(list sweeps.MetricConstraints, values func(metric string) (last, low, high float64)) {
	if len(list) == 0 {
		return
	}
	last := func(metric string) float64 {
		if v, has := r.Metrics[metric]; has {
			return v
		}
		return math.NaN()
	}
	r.ViolatedConstraints = append([]string{}, list.DescribeViolations(last, ranToEnd(r.State, r.Class))...)
	r.ConstraintCheck = list.Check(values)
}
