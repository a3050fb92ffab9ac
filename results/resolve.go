package results

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// This file resolves a name in a filter, a sort key or a list of columns to a field, which reads that value from a trial.
//
// A qualified name has a namespace: params.lr, metrics["val/loss"], best.loss or best_step.loss. A bare name means the first of these
// that exists:
//
//  1. a built-in column, such as state, unless it is shadowable and a parameter or metric has its name;
//  2. a parameter;
//  3. a metric, which stands for its last value;
//  4. a view of a metric, such as loss.min (metricviews.go);
//  5. a parameter by its short name, such as lr for optimizer.lr.

// The namespaces. A name in a namespace reaches its field even if the bare name means another.
const (
	nsParams   = "params"
	nsMetrics  = "metrics"
	nsBest     = "best"
	nsBestStep = "best_step"
)

var namespaces = []string{nsParams, nsMetrics, nsBest, nsBestStep}

// style says how a table shows a column.
type style uint8

const (
	styleParam    style = iota // numbers as the user wrote them
	styleNumber                // numbers, each rounded on its own
	styleMetric                // numbers, all with the same decimals in a column
	styleDuration              // seconds, as in 1m23s
	styleID                    // text that is useless when shortened
)

// field is a resolved name.
type field struct {
	name  string // the shortest unambiguous spelling: lr, metrics.lr
	kind  kind   // of the value in every row that has one; may be unknown
	style style
	get   func(Cursor) value
	// key is the column that has the values; zero if get computes them.
	key columns.Key
	// typeErrorNote is added to an error about the field's kind, because another field of the same name may have been meant.
	typeErrorNote string
	// hint is shown whenever a built-in column is used that hides a parameter or metric of the same name.
	hint string
	// points is set if the value is computed from the points of a series.
	points *pointsView
	// extreme is set for an extreme of a curve or its step. It is the column that has the value for most trials.
	extreme columns.Key
	// excludesDiverged says that the field is the best value of a trial that did not diverge. Then the column has more values than get returns.
	excludesDiverged bool
	// isAnnotation says that the value is a part of the trial's annotation. No batch of the store has it.
	isAnnotation bool
	// isDuration says that the value is the duration of the latest attempt.
	isDuration bool
	// isWordList says that a filter reads the text as a list of words.
	isWordList bool
	// operands are the fields that an expression reads; nil for a name.
	operands []field
	// isShadowable says that a parameter or metric of the same name takes precedence. Such columns are newer than
	// sweeps that use their names.
	isShadowable bool
}

// metricName returns the name of the metric whose value the field has, if it has one.
func (f *field) metricName() string {
	switch {
	case f.key.Space == columns.Last, f.key.Space == bestSpace:
		return f.key.Name
	case f.extreme.Space == columns.Min, f.extreme.Space == columns.Max:
		return f.extreme.Name
	case f.points != nil:
		return f.points.metric
	}
	return ""
}

// storedField returns a field whose values are in a column.
func storedField(name string, kind kind, cellStyle style, key columns.Key) field {
	return field{name: name, kind: kind, style: cellStyle, key: key, get: func(c Cursor) value { return c.value(key) }}
}

// builtinFields are the columns that every trial has.
var builtinFields = []field{
	builtinTextField(columns.Trial, styleID),
	{name: columns.Index, kind: integer, get: func(c Cursor) value { return intValue(c.Index) }},
	builtinTextField(columns.State, styleID),
	storedField(columns.Attempts, integer, styleParam, columns.Key{Name: columns.Attempts}),
	builtinTextField(columns.Worker, styleID),
	{name: "duration_s", kind: float, get: durationOf, isDuration: true},
	{name: "duration", kind: float, style: styleDuration, get: durationOf, isDuration: true},
	builtinTextField(columns.Error, styleParam),
	builtinTextField(columns.Class, styleParam),
	builtinTimeField(columns.Started),
	builtinTimeField(columns.Ended),
	builtinTextField(columns.ReusedFrom, styleID),
	asShadowable(builtinTextField(columns.Code, styleID)),
	asShadowable(builtinTextField(columns.GPU, styleID)),
	asShadowable(builtinTextField(columns.Sweep, styleID)),
	tagsField, noteField,
}

// builtinTextField returns a column of texts. A trial without a value has the empty text.
func builtinTextField(name string, cellStyle style) field {
	key := columns.Key{Name: name}
	return field{name: name, kind: text, style: cellStyle, key: key, get: func(c Cursor) value {
		if name == columns.Sweep && c.source != nil {
			return textValue(c.source.Name)
		}
		return textValue(c.value(key).str)
	}}
}

// builtinTimeField returns a column of times with a fixed width, so that they sort as texts.
func builtinTimeField(name string) field {
	return field{name: name, kind: text, style: styleID, get: func(c Cursor) value {
		if t := c.timeValue(name); !t.IsZero() {
			return textValue(t.Format(timeLayout))
		}
		return value{}
	}}
}

func durationOf(c Cursor) value { return floatValue(roundedSeconds(c.duration())) }

func asShadowable(f field) field {
	f.isShadowable = true
	return f
}

func builtinField(name string) (field, bool) {
	for _, f := range builtinFields {
		if f.name == name {
			return f, true
		}
	}
	return field{}, false
}

// visibleBuiltinField returns a built-in column, if these sweeps have it and no parameter or metric shadows it.
func (f *Fields) visibleBuiltinField(name string) (field, bool) {
	var resolved field
	var ok bool
	switch {
	case name == fileVersion && len(f.edits) > 0:
		resolved, ok = f.versionField(), true
	case (name == breaksColumn && len(f.constraints) > 0) || (name == violationsColumn && (len(f.constraints) > 0 || f.constraintsDiffer)):
		resolved, ok = violationsField, true
		resolved.name = name
	case name == trialID:
		resolved, ok = builtinField("trial")
		resolved.name = name
		resolved.isShadowable = true
	default:
		resolved, ok = builtinField(name)
	}
	isShadowed := resolved.isShadowable && (f.params.has[name] || f.metrics.has[name])
	return resolved, ok && !isShadowed
}

// fileVersion is a column of sweeps whose file was edited: the version of the file that made the trial.
const fileVersion = "version"

func (f *Fields) versionField() field {
	edits := f.edits
	return asShadowable(field{name: fileVersion, kind: integer, get: func(c Cursor) value { return intValue(sweeps.VersionAt(c.Index, edits)) }})
}

// lookup resolves a name as a user types it for a column or a sort key: bare, or qualified as params.x or params["x"].
func (f *Fields) lookup(name string) (field, error) {
	for _, ns := range namespaces {
		rest, ok := strings.CutPrefix(name, ns)
		if !ok {
			continue
		}
		if inner, ok := strings.CutPrefix(rest, "."); ok && inner != "" {
			return f.resolveQualifiedName(ns, inner)
		}
		if end := strings.LastIndexByte(rest, ']'); strings.HasPrefix(rest, "[") && end > 0 {
			view := rest[end+1:] // as in metrics["val/loss"].min
			if inner, ok := unquote(rest[1:end]); ok && (view == "" || view[0] == '.') {
				return f.resolveQualifiedName(ns, inner+view)
			}
		}
	}
	return f.resolveBareName(name)
}

// HasColumn reports whether a name is that of a column.
func (f *Fields) HasColumn(name string) bool {
	_, err := f.lookup(name)
	return err == nil
}

// IsShadowable reports whether a name is that of a column, but would mean an unlisted metric if there were one.
func (f *Fields) IsShadowable(name string) bool {
	return name == columns.GPU || (name == columns.Sweep && !f.isMultiSweep) || sweeps.FullName(name, f.params.list) != name
}

// unquote reads a name in double or single quotes.
func unquote(s string) (string, bool) {
	if len(s) >= 2 && s[0] == '\'' && s[len(s)-1] == '\'' {
		return s[1 : len(s)-1], true
	}
	inner, err := strconv.Unquote(s)
	return inner, err == nil
}

// resolveBareName resolves a name without a namespace.
func (f *Fields) resolveBareName(name string) (field, error) {
	if resolved, ok := f.visibleBuiltinField(name); ok {
		switch {
		case f.params.has[name]:
			resolved.typeErrorNote = "; the parameter of that name is " + nsParams + "." + name
		case f.metrics.has[name]:
			resolved.typeErrorNote = "; the metric of that name is " + nsMetrics + "." + name
		}
		if resolved.typeErrorNote != "" {
			resolved.hint = name + " is a column that every row has" + resolved.typeErrorNote
		} else if name == "trial" { // tables have the index under this heading
			resolved.typeErrorNote = "; hint: trial is the ID; a trial's number is index"
		}
		return resolved, nil
	}
	if f.params.has[name] {
		resolved := f.paramField(name)
		if f.metrics.has[name] {
			resolved.typeErrorNote = "; the metric of that name is " + nsMetrics + "." + name
		}
		return resolved, nil
	}
	if f.metrics.has[name] {
		return metricField(name), nil
	}
	if resolved, isView, err := f.resolveMetricView(name); isView {
		return resolved, err
	}
	if slices.Contains(namespaces, name) {
		return field{}, invalidf("%s needs a name: %s.x or %s[%q]", name, name, name, "a-b")
	}
	if members := f.paramsInGroup(name); len(members) > 0 {
		return field{}, invalidf("%s is a group of parameters: %s", name, strings.Join(members, ", "))
	}

	// A short name prefers the parameters without sweeps.ConfigPrefix.
	swept := slices.DeleteFunc(f.Params(), func(p string) bool { return strings.HasPrefix(p, sweeps.ConfigPrefix) })
	for _, params := range [][]string{swept, f.params.list} {
		if full := sweeps.FullName(name, params); full != name { // the summary and the dashboard show short names
			return f.paramField(full), nil
		}
	}
	return field{}, f.unknownNameError(name)
}

// resolveQualifiedName resolves a name inside a namespace.
func (f *Fields) resolveQualifiedName(ns, name string) (field, error) {
	if ns == nsParams {
		if f.params.has[name] {
			resolved := f.paramField(name)
			resolved.name = qualifiedName(ns, name)
			return resolved, nil
		}
		if members := f.paramsInGroup(name); len(members) > 0 {
			return field{}, invalidf("%s is a group of parameters: %s", name, strings.Join(members, ", "))
		}
		return field{}, unknownNamef("unknown parameter %q%s", name, knownNamesHint(name, ns, f.params.list))
	}

	// The other namespaces have metrics.
	if resolved, isView, err := f.resolveMetricView(name); isView && ns == nsMetrics && !f.metrics.has[name] {
		return resolved, err
	}
	// Before the first report of a sweep, a metric cannot be distinguished from a typing mistake. So a
	// qualified name is accepted.
	if len(f.metrics.list) > 0 && !f.metrics.has[name] {
		return field{}, unknownNamef("unknown metric %q%s", name, knownNamesHint(name, ns, f.metrics.list))
	}
	if ns == nsMetrics {
		resolved := metricField(name)
		resolved.name = qualifiedName(ns, name)
		return resolved, nil
	}
	if len(f.metrics.list) > 0 && !f.best.has[name] {
		return field{}, invalidf("%s has no best value, because the sweep specifies no goal for it (known: %s)", name, joinFirstNames(f.best.list))
	}
	if ns == nsBestStep {
		return storedField(qualifiedName(ns, name), integer, styleParam, columns.Key{Space: bestStepSpace, Name: name}), nil
	}
	return bestField(name), nil
}

func (f *Fields) paramField(name string) field {
	valueKind := unknown
	if s := f.stats[name]; s != nil && s.kind != missing {
		valueKind = s.kind
	}
	return storedField(name, valueKind, styleParam, columns.Key{Space: columns.Param, Name: name})
}

func metricField(name string) field {
	return storedField(name, float, styleMetric, columns.Key{Space: columns.Last, Name: name})
}

func bestField(name string) field {
	return storedField(qualifiedName(nsBest, name), float, styleMetric, columns.Key{Space: bestSpace, Name: name})
}

// bestUnlessDivergedField is the best value of a metric; NaN for a trial whose last value is not finite, because a trial that diverged after its
// best step is no good answer.
func bestUnlessDivergedField(name string) field {
	f := bestField(name)
	last := columns.Key{Space: columns.Last, Name: name}
	best := f.get
	f.excludesDiverged = true
	f.get = func(c Cursor) value {
		if v := c.value(last); v.kind == float && sweeps.IsDiverged(v.float()) {
			return floatValue(math.NaN())
		}
		return best(c)
	}
	return f
}

// paramsInGroup returns the parameters inside a group.
func (f *Fields) paramsInGroup(name string) []string {
	var members []string
	for _, p := range f.params.list {
		if strings.HasPrefix(p, name+".") {
			members = append(members, p)
		}
	}
	return members
}

func (f *Fields) unknownNameError(name string) error {
	var all []string
	spelled := make(map[string]string)
	add := func(ns string, list []string) {
		for _, n := range list {
			if _, ok := spelled[n]; !ok {
				all = append(all, n)
				spelled[n] = n
				if !dottedIdentifier.MatchString(n) {
					spelled[n] = qualifiedName(ns, n)
				}
			}
		}
	}
	add(nsParams, f.params.list)
	add(nsMetrics, f.metrics.list)
	if len(f.constraints) > 0 {
		add("", []string{breaksColumn})
	}
	for _, c := range builtinFields {
		if (c.name != columns.Sweep || f.isMultiSweep) && (!c.isAnnotation || f.hasAnnotations) {
			add("", []string{c.name})
		}
	}

	hint := ""
	if near := closestName(name, all); near != "" {
		hint = "; did you mean " + spelled[near] + "?"
	}
	if len(f.metrics.list) == 0 {
		hint += "; no metric has been reported yet: write " + qualifiedName(nsMetrics, name) + " if it is a metric"
	}
	for i, n := range all {
		all[i] = spelled[n]
	}
	return unknownNamef("unknown name %q%s (known: %s)", name, hint, joinFirstNames(all))
}

// knownNamesHint ends a message about an unknown name in a namespace.
func knownNamesHint(name, ns string, list []string) string {
	if len(list) == 0 {
		return "; the sweep has none"
	}
	hint := ""
	if near := closestName(name, list); near != "" {
		hint = "; did you mean " + qualifiedName(ns, near) + "?"
	}
	return hint + " (known: " + joinFirstNames(list) + ")"
}

// joinFirstNames lists names, truncated to a readable number.
func joinFirstNames(list []string) string {
	const maxNames = 24
	if len(list) > maxNames {
		return strings.Join(list[:maxNames], ", ") + ", ..."
	}
	return strings.Join(list, ", ")
}

var dottedIdentifier = regexp.MustCompile(`^[A-Za-z_$][A-Za-z0-9_$]*(\.[A-Za-z_$][A-Za-z0-9_$]*)*$`)

// qualifiedName writes a qualified name so that a filter can parse it.
func qualifiedName(ns, name string) string {
	if dottedIdentifier.MatchString(name) {
		return ns + "." + name
	}
	return ns + "[" + strconv.Quote(name) + "]"
}

// MetricName returns the qualified column name of a metric's last value, such as metrics.loss.
func MetricName(metric string) string { return qualifiedName(nsMetrics, metric) }
