package results

import (
	"slices"
	"strings"

	"swath/results/tabular"
	"swath/sweeps"
	packed "swath/sweeps/columns"
	"swath/sweeps/spec"
)

// Column is a column to print. Filters and sort keys use the same name for it.
type Column struct {
	field       field
	isRequested bool // the user named it
	isLastValue bool // of the objective, beside its result
	rank        int  // when a table that is too wide leaves the column out, see tabular.Column
}

// The ranks of columns. A table that is too wide loses columns of the last rank first, and never the trial's
// index, its best value of the objective, or a constrained metric.
const (
	rankObjective = iota
	rankParam
	rankState
	rankMetric
	rankUninformative // added to the rank of a column that is empty or constant
)

// Name is the column's heading.
func (c Column) Name() string { return c.field.name }

// heading is the column's name in a table for users. There, a trial is always the index that commands accept. In expressions, CSV and JSON,
// the released name trial is that of the ID.
func (c Column) heading() string {
	switch {
	case c.field.key == (packed.Key{Name: packed.Trial}):
		return trialID
	case c.field.name == "index" && !c.isRequested:
		return "trial"
	case c.field.name == breaksColumn && c.field.isShadowable && !c.isRequested:
		return violationsColumn
	case c.isLastValue:
		return LastValueHeading(c.field.name)
	}
	return c.field.name
}

// trialID is an alias of the column trial.
const trialID = "trial_id"

// ParamName returns the name of the parameter that the column shows. ok is false for any other column.
func (c Column) ParamName() (name string, ok bool) {
	if c.field.key.Space != packed.Param {
		return "", false
	}
	return c.field.key.Name, true
}

// Text returns the trial's value in the column, as csv prints it.
func (c Column) Text(at Cursor) string { return c.field.get(at).plainText() }

// Hint says that a parameter or a metric has the column's name too, and how to name it; empty if there is none.
func (c Column) Hint() string { return c.field.hint }

// ColumnsErrorPrefix starts the errors of [ParseColumns]. Clients recognize it, because gRPC carries no sentinel.
const ColumnsErrorPrefix = "--columns: "

// ParseColumns parses names and expressions as --columns takes them, separated by commas. A * stands for all columns that csv has.
func ParseColumns(s string, fields Fields) ([]Column, error) {
	var columns []Column
	for _, name := range SplitNames(s) {
		if name == "*" {
			columns = append(columns, AllColumns(fields)...)
			continue
		}
		f, err := fields.resolveExpression(name)
		if err != nil {
			return nil, invalidf(ColumnsErrorPrefix+"%w", err)
		}
		columns = append(columns, Column{field: f, isRequested: true, rank: min(len(columns), 1)})
	}
	if len(columns) == 0 {
		return nil, invalidf(ColumnsErrorPrefix + "no column is named")
	}
	return columns, nil
}

// DefaultColumns returns the columns that users want to see first: the trial, its state, the parameters and the metrics that
// vary, with the objective first, and the duration. The best value of the objective has a column if some row has another last
// value.
func DefaultColumns(fields Fields, objective sweeps.Objective) []Column {
	var columns []Column
	add := func(rank int, more ...Column) {
		for _, c := range more {
			c.rank = rank
			columns = append(columns, c)
		}
	}
	if fields.isMultiSweep {
		add(rankObjective, builtinColumns("sweep")...)
	}
	add(rankObjective, builtinColumns("index")...)
	add(rankState, builtinColumns("state")...)
	for _, name := range fields.VaryingParams() {
		add(rankParam, fields.paramColumn(name))
	}
	if name := objective.Name; name != "" && fields.bestDiffersFromLast[name] {
		add(rankState, Column{field: fields.metricColumn(name).field, isLastValue: true})
		add(rankObjective, Column{field: bestField(name)})
	} else if name != "" {
		add(rankObjective, fields.metricColumn(name))
	}
	constant := fields.constantMetrics()
	for _, name := range fields.metrics.list {
		switch {
		case name == objective.Name: // added above
		case slices.ContainsFunc(fields.constraints, func(l sweeps.MetricConstraint) bool { return l.Metric == name }):
			add(rankObjective, fields.metricColumn(name))
		case !slices.Contains(constant, name):
			column := fields.metricColumn(name)
			column.isLastValue = fields.bestDiffersFromLast[objective.Name] && sweeps.IsTestTwin(name, objective.Name) // not that of the best step
			add(rankMetric, column)
		}
	}
	if f, is := fields.visibleBuiltinField(breaksColumn); is {
		add(rankState, Column{field: f})
	}
	add(rankMetric, builtinColumns("duration")...)
	if fields.hasReusedTrials {
		add(rankMetric, builtinColumns("reused_from")...)
	}
	if fields.hasMixedCode {
		rank := rankObjective // within one sweep, it tells which results are outdated
		if fields.isMultiSweep {
			rank = rankMetric
		}
		add(rank, builtinColumns("code")...)
	}
	if version, is := fields.visibleBuiltinField(fileVersion); is {
		add(rankState, Column{field: version})
	}
	return append(columns, fields.annotationColumns()...)
}

// WithMainMetrics returns default columns without the metrics that only `metrics: all` asks for, and the names of those. The losses and
// the objective's test score stay, and so do the metrics in question, the text of a filter and a sort order.
func WithMainMetrics(columns []Column, question string, files ...*spec.Spec) (main []Column, omitted []string) {
	main = slices.DeleteFunc(columns, func(c Column) bool {
		name := c.field.metricName()
		isWanted := func(file *spec.Spec) bool {
			keepsAll := file.Objective.Name == "" || !file.NamesMetric(sweeps.EveryMetric)
			return keepsAll || file.NamesMetric(name) || file.IsDerived(name) || sweeps.IsTestTwin(name, file.Objective.Name)
		}
		isOtherMetric := c.rank == rankMetric && name != "" && !sweeps.IsLoss(name)
		if !isOtherMetric || strings.Contains(question, name) || slices.ContainsFunc(files, isWanted) {
			return false
		}
		omitted = append(omitted, name)
		return true
	})
	return main, sweeps.SortedByRelevance(omitted)
}

// WithAllMetrics returns default columns with all metrics, the most relevant first. A narrow table drops parameters before them.
func WithAllMetrics(columns []Column, fields Fields) []Column {
	columns = slices.DeleteFunc(columns, func(c Column) bool { return c.rank == rankMetric && c.field.metricName() != "" })
	for i := range columns {
		if columns[i].rank != rankObjective {
			columns[i].rank++
		}
	}
	at := slices.IndexFunc(columns, func(c Column) bool { return c.field.isDuration })
	for _, name := range slices.Backward(sweeps.SortedByRelevance(fields.metrics.list)) {
		if !slices.ContainsFunc(columns, func(c Column) bool { return c.field.metricName() == name }) {
			columns = slices.Insert(columns, at, Column{field: fields.metricColumn(name).field, rank: rankParam})
		}
	}
	return columns
}

// ColumnsOfSortKeys returns the keys of a --sort as the value of a --columns.
func ColumnsOfSortKeys(sort string) string {
	names := SplitNames(sort)
	for i, key := range names {
		names[i] = strings.TrimPrefix(key, "-")
	}
	return strings.Join(names, ", ")
}

// WithPinnedColumns returns default columns with those that a --columns names, which even a narrow table then has.
func WithPinnedColumns(columns []Column, fields Fields, names string) []Column {
	kept, _ := ParseColumns(names, fields) // the query has checked them
	for _, k := range kept {
		i := slices.IndexFunc(columns, func(c Column) bool { return c.Name() == k.Name() || (c.isLastValue && c.heading() == k.Name()) })
		if i < 0 {
			i = len(columns)
			columns = append(columns, k)
		}
		columns[i].rank = rankObjective
	}
	return columns
}

// PlanColumns returns the columns of trials that have not run: the parameters that differ, by the sweep's file
// or by the trials. same has the other parameters as name=value.
func (d *Dataset) PlanColumns() (columns []Column, same []string) {
	file := d.sweep.File
	fields := d.observedFields()
	columns = builtinColumns("index")
	varying := append(SweptParams(file), fields.VaryingParams()...)
	for _, p := range file.Space.Parameters() {
		if p.Distribution == spec.Derived { // the trials may agree in it, because they are the first ones only
			varying = append(varying, p.Name)
		}
	}
	first := &batchReader{}
	first.setBatch(nil, d.batches[0])
	for _, name := range fields.params.list {
		c := fields.paramColumn(name)
		if slices.Contains(varying, name) {
			c.rank = rankParam
			columns = append(columns, c)
		} else {
			same = append(same, name+"="+tabular.Shorten(tabular.Clean(c.Text(first.cursorAt(0))), maxTextWidth))
		}
	}
	return columns, same
}

// CustomColumn returns a column whose values the caller supplies, by the trial's index.
func CustomColumn(name string, of func(index int64) string) Column {
	get := func(c Cursor) value { return textValue(of(c.Index)) }
	return Column{field: field{name: name, kind: text, style: styleID, get: get}}
}

// WithSparklineColumn adds the curve of a metric to default columns, after the metric's values. The column is left out if
// no trial has a curve.
func WithSparklineColumn(columns []Column, fields Fields, metric string) []Column {
	f, err := fields.lookup(CurveName(metric))
	if err != nil || f.points == nil { // no trial has reported the metric
		return columns
	}
	at := 0
	for i, c := range columns {
		if c.field.metricName() == metric {
			at = i + 1
		}
	}
	f.name = curveView // the column before it has the metric's name
	return slices.Insert(columns, at, Column{field: f, rank: rankState})
}

// AllColumns returns all columns, for export: every parameter, every metric, every best value.
func AllColumns(fields Fields) []Column {
	var columns []Column
	if fields.isMultiSweep {
		columns = builtinColumns("sweep")
	}
	columns = append(columns, builtinColumns("trial", "index", "state")...)
	for _, name := range fields.params.list {
		columns = append(columns, fields.paramColumn(name))
	}
	for _, name := range fields.metrics.list {
		columns = append(columns, fields.metricColumn(name))
	}
	for _, name := range fields.best.list {
		columns = append(columns, Column{field: bestField(name)})
	}
	if f, is := fields.visibleBuiltinField(breaksColumn); is {
		columns = append(columns, Column{field: f})
	}
	columns = append(columns, builtinColumns("attempts", "worker", "duration_s", "class", "error")...)
	if fields.hasReusedTrials {
		columns = append(columns, builtinColumns("reused_from")...)
	}
	if fields.hasMixedCode {
		columns = append(columns, builtinColumns("code")...)
	}
	if version, is := fields.visibleBuiltinField(fileVersion); is {
		columns = append(columns, Column{field: version})
	}
	return append(columns, fields.annotationColumns()...)
}

// ColumnsFor returns the columns for a format: those that spec names, or the default of the format if spec is
// empty. The default of json and jsonl is nil, which gives objects with the full form of a row.
func ColumnsFor(format Format, spec string, fields Fields, objective sweeps.Objective) ([]Column, error) {
	switch {
	case spec != "":
		return ParseColumns(spec, fields)
	case format == JSON || format == JSONL:
		return nil, nil
	case format == CSV:
		return AllColumns(fields), nil
	default:
		return DefaultColumns(fields, objective), nil
	}
}

// annotationColumns returns the columns of tags and notes, if some trial has any.
func (f *Fields) annotationColumns() (columns []Column) {
	for _, mark := range []field{tagsField, noteField} {
		if _, is := f.visibleBuiltinField(mark.name); is && f.hasAnnotations {
			columns = append(columns, Column{field: mark, rank: rankMetric})
		}
	}
	return columns
}

func builtinColumns(names ...string) []Column {
	columns := make([]Column, 0, len(names))
	for _, name := range names {
		if f, ok := builtinField(name); ok {
			columns = append(columns, Column{field: f})
		}
	}
	return columns
}

// paramColumn names the column as a user has to name it: by the bare name, unless that means another column.
func (f *Fields) paramColumn(name string) Column {
	resolved := f.paramField(name)
	if _, hidden := f.visibleBuiltinField(name); hidden {
		resolved.name = qualifiedName(nsParams, name)
	}
	return Column{field: resolved}
}

func (f *Fields) metricColumn(name string) Column {
	resolved := metricField(name)
	if _, hidden := f.visibleBuiltinField(name); hidden || f.params.has[name] {
		resolved.name = qualifiedName(nsMetrics, name)
	}
	return Column{field: resolved}
}
