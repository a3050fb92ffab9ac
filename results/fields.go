package results

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Fields has the names in the trials of a sweep. The zero Fields knows only the columns that every trial has. Add
// the names from the sweep's file first, then observe the trials. Do not change a Fields while it is being read.
type Fields struct {
	params              orderedSet
	metrics             orderedSet
	best                orderedSet // the metrics whose goal is known
	stats               map[string]*paramStat
	rows                int
	hasReusedTrials     bool                     // some rows are results of other sweeps
	bestDiffersFromLast map[string]bool          // the metrics whose best value counts, and differs from the last one in some row
	informativeMetrics  orderedSet               // the metrics that a table shows: a file names them, or they differ between rows
	constantValues      map[string]constantValue // of the metrics that have been the same in all rows so far
	codeVersions        string                   // all that the rows have, until two differ
	hasMixedCode        bool                     // the rows have codes that differ, see sweeps.SameCode
	isMultiSweep        bool                     // the rows are of several sweeps
	edits               []int64                  // see Source
	constraints         sweeps.MetricConstraints // the metric constraints
	constraintsDiffer   bool                     // among several sweeps, so that only a filter that names the violations applies them
	hasAnnotations      bool                     // some trials have tags or notes
}

// constantValue is the value that a number of rows have.
type constantValue struct {
	bits uint64
	rows int
}

// paramStat is what the rows showed about one parameter.
type paramStat struct {
	first    any
	rowCount int
	varies   bool
	kind     kind
}

// orderedSet is a set that keeps the order in which names were added.
type orderedSet struct {
	list []string
	has  map[string]bool
}

func (n *orderedSet) add(name string) {
	if n.has[name] {
		return
	}
	if n.has == nil {
		n.has = make(map[string]bool)
	}
	n.has[name] = true
	n.list = append(n.list, name)
}

// addLeaves adds the paths of parameters, sorted.
func (n *orderedSet) addLeaves(p sweeps.Params) {
	known := true // most trials have the same parameters, and need no sorting
	for name, v := range p {
		if _, group := v.(map[string]any); group || !n.has[name] {
			known = false
			break
		}
	}
	if known {
		return
	}
	for _, l := range p.Leaves() {
		n.add(l.Path)
	}
}

// AddParam adds parameters that the sweep's file names, in the order in which columns should show them. A
// nested parameter is group.name.
func (f *Fields) AddParam(names ...string) {
	for _, n := range names {
		f.params.add(n)
	}
}

// observeCodeVersions notes whether the trials ran different versions of the program.
func (f *Fields) observeCodeVersions(b *columns.Batch, h columns.Head) {
	versions := []any{h.First}
	if h.Distinct > 1 {
		c, err := b.Column(h.Key, nil)
		if err != nil || !c.HasDictionary() {
			f.hasMixedCode = true // they may differ
			return
		}
		versions = c.Dictionary
	}
	for _, v := range versions {
		version := fmt.Sprint(v)
		f.hasMixedCode = f.hasMixedCode || !sweeps.SameCode(f.codeVersions, version)
		f.codeVersions += " " + version
	}
}

// AddMetric adds metrics that are expected, whether or not a row has them.
func (f *Fields) AddMetric(names ...string) {
	for _, n := range names {
		f.metrics.add(n)
		f.informativeMetrics.add(n)
	}
}

// AddAnnotations adds the columns of tags and notes.
func (f *Fields) AddAnnotations() { f.hasAnnotations = true }

// AddObjective adds the sweep's objective: a metric that has a best value.
func (f *Fields) AddObjective(o sweeps.Objective) {
	if o.Name != "" {
		f.metrics.add(o.Name)
		f.best.add(o.Name)
	}
}

// Observe adds the names that the trials of a batch have, and remembers which parameters vary. objectives are those of the
// sweep's file.
func (f *Fields) Observe(b *columns.Batch, objectives Objectives) {
	f.rows += b.Rows()
	f.constraints = objectives.MetricConstraints
	for _, h := range b.Heads() {
		switch {
		case h.Key == columns.Key{Name: columns.ReusedFrom}:
			f.hasReusedTrials = true
		case h.Key == columns.Key{Name: columns.Code}:
			f.observeCodeVersions(b, h)
		case h.Space == columns.Param:
			f.observeParam(h)
		case h.Space == columns.Last:
			f.observeMetric(h)
			goal, ok := objectives.Goals[h.Name]
			if !ok {
				break
			}
			f.best.add(h.Name)
			space := columns.Min
			if goal == sweeps.Maximize {
				space = columns.Max
			}
			best, _ := b.Head(columns.Key{Space: space, Name: h.Name})
			if !best.AsLast && !f.bestDiffersFromLast[h.Name] && objectives.bestValueCounts(b, h.Name) {
				if f.bestDiffersFromLast == nil {
					f.bestDiffersFromLast = make(map[string]bool)
				}
				f.bestDiffersFromLast[h.Name] = true
			}
		}
	}
}

// observeMetric notes whether a metric differs between the rows.
func (f *Fields) observeMetric(h columns.Head) {
	f.metrics.add(h.Name)
	value, same := h.Constant()
	first, known := f.constantValues[h.Name]
	if !same || (known && value != first.bits) {
		f.informativeMetrics.add(h.Name)
		return
	}
	if f.constantValues == nil {
		f.constantValues = make(map[string]constantValue)
	}
	f.constantValues[h.Name] = constantValue{value, first.rows + h.Present}
}

// constantMetrics returns the metrics that a table leaves out, because they are equal in all rows.
func (f *Fields) constantMetrics() (list []string) {
	for _, name := range f.metrics.list {
		if f.rows > 1 && !f.informativeMetrics.has[name] && f.constantValues[name].rows == f.rows {
			list = append(list, name)
		}
	}
	return list
}

func (f *Fields) observeParam(h columns.Head) {
	s := f.stats[h.Name]
	if s == nil {
		if f.stats == nil {
			f.stats = make(map[string]*paramStat)
		}
		s = &paramStat{first: h.FirstValue()}
		f.stats[h.Name] = s
		f.params.add(h.Name)
	}
	s.rowCount += h.Present
	s.varies = s.varies || h.Distinct > 1 || !reflect.DeepEqual(s.first, h.FirstValue())
	for _, k := range []struct {
		in columns.Kinds
		is kind
	}{
		{columns.Null, missing}, {columns.Bool, boolean}, {columns.Int, integer}, {columns.Float, float}, {columns.Text, text},
		{columns.List, list}, {columns.Group, text},
	} {
		if h.Kinds&k.in != 0 {
			s.observeKind(k.is)
		}
	}
}

// observeKind records that a value is of a kind.
func (s *paramStat) observeKind(k kind) {
	switch {
	case k == missing || k == s.kind: // nothing new
	case s.kind == missing:
		s.kind = k
	case s.kind.isNumber() && k.isNumber():
		s.kind = float
	default:
		s.kind = unknown
	}
}

// Params returns the names of the parameters; a nested parameter is group.name.
func (f *Fields) Params() []string { return slices.Clone(f.params.list) }

// Metrics returns the names of the metrics.
func (f *Fields) Metrics() []string { return slices.Clone(f.metrics.list) }

// Edits returns the indices at which the versions of the sweep's file begin, as in sweeps.Sweep.EditIndices.
func (f *Fields) Edits() []int64 { return f.edits }

// TrialNames returns the names in the fields, for a program that has not seen the rows.
func (f *Fields) TrialNames() sweeps.TrialNames {
	return sweeps.TrialNames{
		Params: f.params.list, VaryingParams: f.VaryingParams(), Metrics: f.metrics.list, Best: f.best.list,
		PeakedMetrics: slices.Sorted(maps.Keys(f.bestDiffersFromLast)), Constant: f.constantMetrics(), Reused: f.hasReusedTrials, Versions: f.hasMixedCode, Sweeps: f.isMultiSweep, Edits: f.edits, HasAnnotations: f.hasAnnotations,
	}
}

// FieldsFromNames restores Fields from the names that TrialNames returned. They know what a column is and which columns to
// show, but not the kinds of the values. So questions must be compiled where the rows were seen.
// objectives are those of the sweeps' files.
func FieldsFromNames(n sweeps.TrialNames, objectives Objectives) Fields {
	// With one row, every parameter would count as varying and no metric as constant.
	f := Fields{
		rows: 2, hasReusedTrials: n.Reused, hasMixedCode: n.Versions, isMultiSweep: n.Sweeps, edits: n.Edits,
		stats: map[string]*paramStat{}, bestDiffersFromLast: map[string]bool{}, constantValues: map[string]constantValue{},
		constraints: objectives.MetricConstraints, hasAnnotations: n.HasAnnotations,
	}
	for _, name := range n.Params {
		f.params.add(name)
		f.stats[name] = &paramStat{rowCount: f.rows, varies: slices.Contains(n.VaryingParams, name), kind: unknown}
	}
	for _, name := range n.Metrics {
		f.metrics.add(name)
		if slices.Contains(n.Constant, name) {
			f.constantValues[name] = constantValue{rows: f.rows}
		}
	}
	for _, name := range n.Best {
		f.best.add(name)
	}
	for _, name := range n.PeakedMetrics {
		f.bestDiffersFromLast[name] = true
	}
	return f
}

// Names returns the names that a question may use, as it has to spell them.
func (f *Fields) Names() []string {
	var list []string
	for _, c := range AllColumns(*f) {
		list = append(list, c.Name())
	}
	return list
}

// VaryingParams returns the parameters whose value is not the same in all observed rows. For a single row, it returns
// all parameters.
func (f *Fields) VaryingParams() []string {
	if f.rows == 1 {
		return f.Params()
	}
	var varying []string
	for _, name := range f.params.list {
		if s := f.stats[name]; s != nil && (s.varies || s.rowCount < f.rows) {
			varying = append(varying, name)
		}
	}
	return varying
}
