package results

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"swath/sweeps"
	"swath/sweeps/columns"
	"swath/sweeps/spec"
)

// Data is a column of the trials of a sweep as numbers, with all that a program needs to draw it, to name it, and to filter by it.
type Data struct {
	Name  string `json:"name"`           // as in a sort key or a list of columns
	Label string `json:"label"`          // the name of its parameter or metric
	Title string `json:"title"`          // for readers
	Expr  string `json:"expr,omitempty"` // its spelling in a filter; empty if a filter cannot compare it with its values
	Kind  string `json:"of"`
	Type  string `json:"type"`           // number, boolean, text, list or mixed, apart from null
	Role  string `json:"role,omitempty"` // a [spec.Role], or one such as [RoleBudget]
	// Factor multiplies the values where they are shown.
	Factor float64 `json:"factor,omitempty"`
	// Goal is the goal of the metric, for a column of best values. IsPeaked says that they are not all last values.
	Goal     sweeps.Goal `json:"goal,omitempty"`
	IsPeaked bool        `json:"peaked,omitempty"`
	// Scale is that on which a parameter's range is searched. HasChoices says that its values are from a list instead.
	Scale      spec.Scale `json:"scale,omitempty"`
	HasChoices bool       `json:"choices,omitempty"`
	// Texts are the distinct values of a column that is not numeric, in their order. Values are then indices in this list. The value null
	// of a parameter is the last text, "null". Literals has the same values as a filter spells them.
	Texts    []string `json:"texts,omitempty"`
	Literals []string `json:"literals,omitempty"`
	// ErrorKinds has the [sweeps.ErrorKind] of each text of the column of errors.
	ErrorKinds []string `json:"error_kinds,omitempty"`
	// Values has a number for each row; NaN where the row has none.
	Values []float64 `json:"-"`
}

// The values of Data.Kind.
const (
	OfParam  = "parameter"
	OfMetric = "metric"
	OfBest   = "best"
	OfTrial  = "trial"
	OfAtBest = "at_best" // a metric at the step where the objective was best

	OfLastStep = "last_step" // the step of the objective's last value
	OfStart    = "start"     // when the latest attempt started, in nanoseconds since 1970

	OfKind          = "kind"          // how the trial has ended
	OfEligible      = "eligible"      // 0 if the trial cannot be the best, whatever its value
	OfConfiguration = "configuration" // equal for the trials of a configuration
)

// The values of Data.Type that code names.
const (
	typeNumber = "number"
	typeText   = "text"
)

func typeOf(k kind) string {
	return cmp.Or(map[kind]string{integer: typeNumber, float: typeNumber, boolean: "boolean", text: typeText, list: "list"}[k], "mixed")
}

// maxCurvesAtBestStep is how many curves are read for the columns of metrics at the best step.
const maxCurvesAtBestStep = 4000

// Data returns the columns in which trials may differ: parameters that vary, metrics, their best values, and
// the columns that every trial has.
func (d *Dataset) Data() ([]Data, error) { return d.DataWith(d.Fields.VaryingParams()) }

// DataWith is [Dataset.Data] with the named parameters.
func (d *Dataset) DataWith(params []string) ([]Data, error) {
	var out []Data
	var err error
	add := func(of, label string, f field) {
		if err == nil {
			out = append(out, Data{Name: f.name, Label: label, Kind: of, Expr: f.spelling()})
			err = d.readColumn(&out[len(out)-1], f)
		}
	}
	addBuiltin := func(list []Column) {
		for _, c := range list {
			add(OfTrial, c.Name(), c.field)
		}
	}
	addBuiltin(builtinColumns(columns.Index, columns.State))
	if d.Fields.isMultiSweep {
		addBuiltin(builtinColumns(columns.Sweep))
	}
	for _, name := range params {
		add(OfParam, name, d.Fields.paramColumn(name).field)
	}
	metrics, objective := d.Fields.metrics.list, d.Objective.Name
	for _, name := range metrics {
		add(OfMetric, name, d.Fields.metricColumn(name).field)
	}
	for _, name := range d.Fields.best.list {
		add(OfBest, name, bestField(name))
	}
	if d.sweep.Points != nil && d.Fields.bestDiffersFromLast[objective] && d.TotalTrials()*(len(metrics)-1) <= maxCurvesAtBestStep {
		for _, name := range metrics {
			if f, is, viewErr := d.Fields.resolveMetricView(name + ".at(" + nsBest + ")"); name != objective && is && viewErr == nil {
				add(OfAtBest, name, f)
			}
		}
	}
	addBuiltin(builtinColumns(columns.Attempts, columns.Worker, "duration_s", columns.Class, columns.Error))
	if f, is, viewErr := d.Fields.resolveMetricView(objective + ".last_step"); is && viewErr == nil {
		add(OfLastStep, objective, f)
	}
	add(OfStart, columns.Started, storedField(columns.Started, integer, styleParam, columns.Key{Name: columns.Started}))
	if f, is := d.Fields.visibleBuiltinField(breaksColumn); is {
		add(OfTrial, f.name, f)
	}
	addBuiltin(d.Fields.annotationColumns())
	names := slices.Concat(params, metrics)
	for i := range out {
		d.describeColumn(&out[i], names)
	}
	facts, factsErr := d.trialFacts()
	return append(out, facts...), cmp.Or(err, factsErr)
}

// describeColumn adds what the sweep files say about a column. Its title differs from those of the other names.
func (d *Dataset) describeColumn(c *Data, names []string) {
	files := d.objectives.files
	labelled := files[max(0, slices.IndexFunc(files, func(file *spec.Spec) bool { _, has := file.Labels[c.Label]; return has }))]
	title, factor := labelled.Labels.Of(c.Label)
	isPeaked := d.Fields.bestDiffersFromLast[c.Label]
	c.Title = title
	switch c.Kind {
	case OfParam:
		if title == c.Label {
			c.Title = sweeps.ShortName(c.Label, names)
		}
		var example any
		if stat := d.Fields.stats[c.Label]; stat != nil {
			example = stat.first
		}
		c.Role = paramRole(d.sweep.File, c.Label, example)
	case OfMetric:
		c.Factor = factor
		if isPeaked || c.Name != c.Label { // the bare name could mean another column
			c.Title = "last " + title
		}
		if slices.ContainsFunc(d.Fields.constraints, func(l sweeps.MetricConstraint) bool { return l.Metric == c.Label }) {
			c.Role = RoleConstrained
		}
	case OfBest:
		c.Factor, c.Goal, c.IsPeaked = factor, d.objectives.Goals[c.Label], isPeaked
		if isPeaked && title == c.Label {
			c.Title = "best " + title
		}
	case OfAtBest:
		c.Factor = factor
	case OfStart: // a filter compares it as a text
		c.Expr = ""
	case OfTrial:
		c.Title = cmp.Or(map[string]string{columns.Index: "trial", "duration_s": "duration"}[c.Name], c.Name)
		if c.Name == columns.Tags { // a filter reads them as a list
			c.Expr = ""
		}
		if c.Name == columns.Error {
			for _, message := range c.Texts {
				c.ErrorKinds = append(c.ErrorKinds, sweeps.ErrorKind(message))
			}
		}
	}
}

// ObjectiveAtStep returns the values that the objective had at a step, in the order of Data.
func (d *Dataset) ObjectiveAtStep(step int64) (Data, error) {
	f, _, err := d.Fields.resolveMetricView(fmt.Sprintf("%s.at(%d)", d.Objective.Name, step))
	if err != nil {
		return Data{}, err
	}
	if f.get == nil {
		return Data{}, invalidf("no trial has a value of the objective yet")
	}
	out := Data{Name: f.name, Expr: f.name, Label: fmt.Sprintf("%s at step %d", d.Objective.Name, step), Kind: OfTrial, Goal: d.Objective.Goal}
	out.Title, out.Factor = d.sweep.File.Labels.Of(d.Objective.Name)
	return out, d.readColumn(&out, f)
}

// readColumn reads a field of all trials: as numbers, or else as indices in the list of its texts.
func (d *Dataset) readColumn(to *Data, f field) error {
	to.Type, to.Values = typeNumber, make([]float64, 0, d.TotalTrials())
	if f.key != (columns.Key{}) && f.kind != text {
		if numbers, err := d.readNumbers(to, f.key); numbers || err != nil {
			return err
		}
	}
	if f.key != (columns.Key{}) || f.kind == text {
		return d.readTexts(to, f)
	}
	return d.scan(nil, nil, func(c Cursor, _ columns.Place) bool { // computed fields are numbers
		to.Values = append(to.Values, f.get(c).floatOrNaN())
		return true
	})
}

// readNumbers reads a column as it was recorded. It reports false if some trials have a value that is not a number.
func (d *Dataset) readNumbers(to *Data, key columns.Key) (allNumeric bool, err error) {
	c := &batchReader{objectives: d.objectives, now: d.now}
	for i, b := range d.batches {
		c.setBatch(d.sources[i], b)
		o := c.column(key)
		if c.err != nil {
			return false, c.err
		}
		if o.column == nil {
			for range b.Rows() {
				to.Values = append(to.Values, math.NaN())
			}
			continue
		}
		numbers, _ := o.column.Numeric()
		if !numbers && (!o.column.HasDictionary() || slices.ContainsFunc(o.dict, func(v value) bool { return !v.kind.isNumber() })) {
			return false, nil
		}
		to.Values = o.column.Floats(to.Values)
	}
	return true, nil
}

// readTexts sets to.Texts to the sorted distinct values of a field, and to.Values to the index of each trial's value among them.
func (d *Dataset) readTexts(to *Data, f field) error {
	to.Values = to.Values[:0]
	indexOfLiteral := map[string]int{}
	var distinct []value
	isNullParam := func(c Cursor) bool {
		o := c.column(f.key)
		return f.key.Space == columns.Param && o.column != nil && o.column.Has(c.row)
	}
	textIndexAt := func(c Cursor) float64 {
		v := f.get(c)
		if v.kind == missing && !isNullParam(c) {
			return math.NaN()
		}
		literal := v.literal()
		at, known := indexOfLiteral[literal]
		if !known {
			at = len(distinct)
			indexOfLiteral[literal] = at
			distinct = append(distinct, v)
		}
		return float64(at)
	}
	indexOfCode := map[int]float64{} // trials of a batch with the same code have the same value, so it is read once
	var batch uint32
	err := d.scan(nil, nil, func(c Cursor, p columns.Place) bool {
		code, coded := c.dictionaryCode(f.key)
		if !coded {
			to.Values = append(to.Values, textIndexAt(c))
			return true
		}
		if p.Batch != batch {
			clear(indexOfCode)
			batch = p.Batch
		}
		at, known := indexOfCode[code]
		if !known {
			at = textIndexAt(c)
			indexOfCode[code] = at
		}
		to.Values = append(to.Values, at)
		return true
	})

	// The texts are numbered in order of appearance so far. Renumber them in sorted order.
	slices.SortStableFunc(distinct, func(a, b value) int { return compareSortValues(a, b, false) })
	sorted := make([]float64, len(distinct))
	for i, v := range distinct {
		text := v.plainText()
		if v.kind == missing {
			text = "null"
		}
		to.Texts, to.Literals = append(to.Texts, text), append(to.Literals, v.literal())
		sorted[indexOfLiteral[v.literal()]] = float64(i)
	}
	to.Type = typeOf(f.kind)
	for i, v := range to.Values {
		if !math.IsNaN(v) {
			to.Values[i] = sorted[int(v)]
		}
	}
	return err
}
