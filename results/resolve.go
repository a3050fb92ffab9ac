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
	// note is added to an error about the field's kind, because another field of the same name may have been meant.
	note string
	// hint is for a column that every row has: it says which other field has the same name.
	hint string
	// points is set if the value is computed from the points of a series.
	points *pointsView
	// steady says that the field is the best value of a trial that did not diverge. Then the column has more values than get returns.
	steady bool
	// mark says that the value is a part of the trial's mark. No batch of the store has it.
	mark bool
	// duration says that the value is the duration of the latest attempt.
	duration bool
	// words says that a filter reads the text as a list of words.
	words bool
	// operands are the fields that an expression reads; nil for a name.
	operands []field
	// yields says that a parameter or metric of the same name takes precedence. Such columns are newer than
	// sweeps that use their names.
	yields bool
}

// metric returns the name of the metric whose value the field has, if it has one.
func (f *field) metric() string {
	switch f.key.Space {
	case columns.Last, columns.Min, columns.Max, bestSpace:
		return f.key.Name
	}
	if f.points != nil {
		return f.points.metric
	}
	return ""
}

// stored returns a field whose values are in a column.
func stored(name string, kind kind, look style, key columns.Key) field {
	return field{name: name, kind: kind, style: look, key: key, get: func(c Cursor) value { return c.value(key) }}
}

// fixed are the columns that every trial has.
var fixed = []field{
	fixedText(columns.Trial, styleID),
	{name: columns.Index, kind: integer, get: func(c Cursor) value { return intValue(c.Index) }},
	fixedText(columns.State, styleID),
	stored(columns.Attempts, integer, styleParam, columns.Key{Name: columns.Attempts}),
	fixedText(columns.Worker, styleParam),
	{name: "duration_s", kind: float, get: durationOf, duration: true},
	{name: "duration", kind: float, style: styleDuration, get: durationOf, duration: true},
	fixedText(columns.Error, styleParam),
	fixedText(columns.Class, styleParam),
	fixedTime(columns.Started),
	fixedTime(columns.Ended),
	fixedText(columns.ReusedFrom, styleID),
	yielding(fixedText(columns.Code, styleID)),
	yielding(fixedText(columns.GPU, styleID)),
	yielding(fixedText(columns.Sweep, styleID)),
	tagsField, noteField,
}

// fixedText returns a column of texts. A trial without a value has the empty text.
func fixedText(name string, look style) field {
	key := columns.Key{Name: name}
	return field{name: name, kind: text, style: look, key: key, get: func(c Cursor) value {
		if name == columns.Sweep && c.source != nil {
			return textValue(c.source.Name)
		}
		return textValue(c.value(key).str)
	}}
}

// fixedTime returns a column of times with a fixed width, so that they sort as texts.
func fixedTime(name string) field {
	return field{name: name, kind: text, style: styleID, get: func(c Cursor) value {
		if t := c.time(name); !t.IsZero() {
			return textValue(t.Format(timeLayout))
		}
		return value{}
	}}
}

func durationOf(c Cursor) value { return floatValue(seconds(c.duration())) }

func yielding(f field) field {
	f.yields = true
	return f
}

func fixedField(name string) (field, bool) {
	for _, f := range fixed {
		if f.name == name {
			return f, true
		}
	}
	return field{}, false
}

// fixedField returns a column that every row has, unless the column yields to a parameter or metric.
func (f *Fields) fixedField(name string) (field, bool) {
	got, ok := fixedField(name)
	if name == fileVersion && len(f.edits) > 0 {
		got, ok = f.versionField(), true
	}
	if (name == breaks || name == violations) && len(f.limits) > 0 {
		got, ok = breaksField, true
		got.name = name
	}
	if name == trialID {
		got, ok = fixedField("trial")
		got.name, got.yields = name, true
	}
	isShadowed := got.yields && (f.params.has[name] || f.metrics.has[name])
	applies := name != columns.Sweep || f.sweeps
	return got, ok && applies && !isShadowed
}

// fileVersion is a column of sweeps whose file was edited: the version of the file that made the trial.
const fileVersion = "version"

func (f *Fields) versionField() field {
	edits := f.edits
	return yielding(field{name: fileVersion, kind: integer, get: func(c Cursor) value { return intValue(sweeps.VersionAt(c.Index, edits)) }})
}

// lookup resolves a name as a user types it for a column or a sort key: bare, or qualified as params.x or params["x"].
func (f *Fields) lookup(name string) (field, error) {
	for _, ns := range namespaces {
		rest, ok := strings.CutPrefix(name, ns)
		if !ok {
			continue
		}
		if inner, ok := strings.CutPrefix(rest, "."); ok && inner != "" {
			return f.qualified(ns, inner)
		}
		if end := strings.LastIndexByte(rest, ']'); strings.HasPrefix(rest, "[") && end > 0 {
			view := rest[end+1:] // as in metrics["val/loss"].min
			if inner, ok := unquote(rest[1:end]); ok && (view == "" || view[0] == '.') {
				return f.qualified(ns, inner+view)
			}
		}
	}
	return f.bare(name)
}

// Knows reports whether a name is that of a column.
func (f *Fields) Knows(name string) bool {
	_, err := f.lookup(name)
	return err == nil
}

// Yields reports whether a name is that of a column, but would mean an unlisted metric if there were one, as in released versions.
func (f *Fields) Yields(name string) bool {
	return name == columns.GPU || sweeps.FullName(name, f.params.list) != name
}

// unquote reads a name in double or single quotes.
func unquote(s string) (string, bool) {
	if len(s) >= 2 && s[0] == '\'' && s[len(s)-1] == '\'' {
		return s[1 : len(s)-1], true
	}
	inner, err := strconv.Unquote(s)
	return inner, err == nil
}

// bare resolves a name without a namespace.
func (f *Fields) bare(name string) (field, error) {
	if got, ok := f.fixedField(name); ok {
		switch {
		case f.params.has[name]:
			got.note = "; the parameter of that name is " + nsParams + "." + name
		case f.metrics.has[name]:
			got.note = "; the metric of that name is " + nsMetrics + "." + name
		}
		if got.note != "" {
			got.hint = name + " is a column that every row has" + got.note
		} else if name == "trial" { // tables have the index under this heading
			got.note = "; hint: trial is the ID; a trial's number is index"
		}
		return got, nil
	}
	if f.params.has[name] {
		got := f.paramField(name)
		if f.metrics.has[name] {
			got.note = "; the metric of that name is " + nsMetrics + "." + name
		}
		return got, nil
	}
	if f.metrics.has[name] {
		return metricField(name), nil
	}
	if got, is, err := f.view(name); is {
		return got, err
	}
	if slices.Contains(namespaces, name) {
		return field{}, invalidf("%s needs a name: %s.x or %s[%q]", name, name, name, "a-b")
	}
	if members := f.group(name); len(members) > 0 {
		return field{}, invalidf("%s is a group of parameters: %s", name, strings.Join(members, ", "))
	}
	swept := slices.DeleteFunc(f.Params(), func(p string) bool { return strings.HasPrefix(p, sweeps.ConfigPrefix) })
	for _, params := range [][]string{swept, f.params.list} {
		if full := sweeps.FullName(name, params); full != name { // the summary and the dashboard show short names
			return f.paramField(full), nil
		}
	}
	return field{}, f.unknownName(name)
}

// qualified resolves a name inside a namespace.
func (f *Fields) qualified(ns, name string) (field, error) {
	if ns == nsParams {
		if f.params.has[name] {
			got := f.paramField(name)
			got.name = spell(ns, name)
			return got, nil
		}
		if members := f.group(name); len(members) > 0 {
			return field{}, invalidf("%s is a group of parameters: %s", name, strings.Join(members, ", "))
		}
		return field{}, invalidf("unknown parameter %q%s", name, known(name, ns, f.params.list))
	}
	if got, is, err := f.view(name); is && ns == nsMetrics && !f.metrics.has[name] {
		return got, err
	}
	// Before the first report of a sweep, a metric cannot be distinguished from a typing mistake. So a
	// qualified name is accepted.
	if len(f.metrics.list) > 0 && !f.metrics.has[name] {
		return field{}, invalidf("unknown metric %q%s", name, known(name, ns, f.metrics.list))
	}
	if ns == nsMetrics {
		got := metricField(name)
		got.name = spell(ns, name)
		return got, nil
	}
	if len(f.metrics.list) > 0 && !f.best.has[name] {
		return field{}, invalidf("%s has no best value, because the sweep specifies no goal for it (known: %s)", name, enumerate(f.best.list))
	}
	if ns == nsBestStep {
		return stored(spell(ns, name), integer, styleParam, columns.Key{Space: bestStepSpace, Name: name}), nil
	}
	return bestField(name), nil
}

func (f *Fields) paramField(name string) field {
	of := unknown
	if s := f.stats[name]; s != nil && s.kind != missing {
		of = s.kind
	}
	return stored(name, of, styleParam, columns.Key{Space: columns.Param, Name: name})
}

func metricField(name string) field {
	return stored(name, float, styleMetric, columns.Key{Space: columns.Last, Name: name})
}

func bestField(name string) field {
	return stored(spell(nsBest, name), float, styleMetric, columns.Key{Space: bestSpace, Name: name})
}

// steadyField is the best value of a metric; NaN for a trial whose last value is not finite, because a trial that diverged after its
// best step is no good answer.
func steadyField(name string) field {
	f, last := bestField(name), columns.Key{Space: columns.Last, Name: name}
	best := f.get
	f.steady = true
	f.get = func(c Cursor) value {
		if v := c.value(last); v.kind == float && sweeps.Diverged(v.float()) {
			return floatValue(math.NaN())
		}
		return best(c)
	}
	return f
}

// group returns the parameters inside a group.
func (f *Fields) group(name string) []string {
	var members []string
	for _, p := range f.params.list {
		if strings.HasPrefix(p, name+".") {
			members = append(members, p)
		}
	}
	return members
}

func (f *Fields) unknownName(name string) error {
	var all []string
	spelled := make(map[string]string)
	add := func(ns string, list []string) {
		for _, n := range list {
			if _, ok := spelled[n]; !ok {
				all = append(all, n)
				spelled[n] = n
				if !path.MatchString(n) {
					spelled[n] = spell(ns, n)
				}
			}
		}
	}
	add(nsParams, f.params.list)
	add(nsMetrics, f.metrics.list)
	if len(f.limits) > 0 {
		add("", []string{breaks})
	}
	for _, c := range fixed {
		if (c.name != columns.Sweep || f.sweeps) && (!c.mark || f.marked) {
			add("", []string{c.name})
		}
	}
	hint := ""
	if near := closestName(name, all); near != "" {
		hint = "; did you mean " + spelled[near] + "?"
	}
	if len(f.metrics.list) == 0 {
		hint += "; no metric has been reported yet: write " + spell(nsMetrics, name) + " if it is a metric"
	}
	for i, n := range all {
		all[i] = spelled[n]
	}
	return invalidf("unknown name %q%s (known: %s)", name, hint, enumerate(all))
}

// known ends a message about an unknown name in a namespace.
func known(name, ns string, list []string) string {
	if len(list) == 0 {
		return "; the sweep has none"
	}
	hint := ""
	if near := closestName(name, list); near != "" {
		hint = "; did you mean " + spell(ns, near) + "?"
	}
	return hint + " (known: " + enumerate(list) + ")"
}

// enumerate lists names, truncated to a readable number.
func enumerate(list []string) string {
	const most = 24
	if len(list) > most {
		return strings.Join(list[:most], ", ") + ", ..."
	}
	return strings.Join(list, ", ")
}

var path = regexp.MustCompile(`^[A-Za-z_$][A-Za-z0-9_$]*(\.[A-Za-z_$][A-Za-z0-9_$]*)*$`)

// spell writes a qualified name so that a filter can parse it.
func spell(ns, name string) string {
	if path.MatchString(name) {
		return ns + "." + name
	}
	return ns + "[" + strconv.Quote(name) + "]"
}

// MetricName returns the qualified column name of a metric's last value, such as metrics.loss.
func MetricName(metric string) string { return spell(nsMetrics, metric) }
