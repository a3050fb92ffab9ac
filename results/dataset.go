package results

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Data is a column of the trials of a sweep as numbers, for programs that draw it.
type Data struct {
	Name  string `json:"name"`  // as a filter spells it
	Label string `json:"label"` // the name alone
	Kind  string `json:"of"`    // parameter, metric, best, at_best, last_step, start or trial
	// Goal is the goal of the metric, for a column of best values.
	Goal sweeps.Goal `json:"goal,omitempty"`
	// Texts are the distinct values of a column that is not numeric, in their order. Values are then indices in this list. The value null
	// of a parameter is the last text, "null".
	Texts []string `json:"texts,omitempty"`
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
)

// maxCurvesAtBestStep is how many curves are read for the columns of metrics at the best step.
const maxCurvesAtBestStep = 4000

// Dataset has the trials of a sweep or of several, for a program that draws them. It answers repeated questions, about any
// number of trials.
type Dataset struct {
	Selection        // without chosen trials
	sweep     Source // the first
}

// NewDataset returns the dataset of a sweep. now bounds the duration of trials that still run.
func NewDataset(sweep Source, now time.Time) *Dataset {
	return JointDataset([]Source{sweep}, now)
}

// JointDataset returns the dataset of one sweep or more. It observes every batch, so make one dataset for all steps of a query.
func JointDataset(list []Source, now time.Time) *Dataset {
	return &Dataset{selectionOf(list, now), list[0]}
}

// Source returns the dataset's sweep, or the first sweep of a joint dataset.
func (d *Dataset) Source() Source { return d.sweep }

// HasCurves reports whether the dataset is a single sweep whose metric values can be read at any step.
func (d *Dataset) HasCurves() bool { return d.sweep.Points != nil && !d.Fields.isMultiSweep }

// Data returns the columns in which trials may differ: parameters that vary, metrics, their best values, and
// the columns that every trial has.
func (d *Dataset) Data() ([]Data, error) {
	var out []Data
	var err error
	add := func(of, label string, c Column) {
		if err == nil {
			out = append(out, Data{Name: c.Name(), Label: label, Kind: of})
			err = d.readColumn(&out[len(out)-1], c.field)
		}
	}
	for _, c := range builtinColumns("index", "state") {
		add(OfTrial, c.Name(), c)
	}
	if d.Fields.isMultiSweep {
		add(OfTrial, columns.Sweep, builtinColumns(columns.Sweep)[0])
	}
	for _, name := range d.Fields.VaryingParams() {
		add(OfParam, name, d.Fields.paramColumn(name))
	}
	for _, name := range d.Fields.metrics.list {
		add(OfMetric, name, d.Fields.metricColumn(name))
	}
	for _, name := range d.Fields.best.list {
		add(OfBest, name, Column{field: bestField(name)})
		out[len(out)-1].Goal = d.objectives.Goals[name]
	}
	if metrics, objective := d.Fields.metrics.list, d.Objective.Name; d.sweep.Points != nil && d.Fields.bestDiffersFromLast[objective] && d.TotalTrials()*(len(metrics)-1) <= maxCurvesAtBestStep {
		for _, name := range metrics {
			f, is, viewErr := d.Fields.resolveMetricView(name + ".at(" + nsBest + ")")
			if name == objective || !is || viewErr != nil {
				continue
			}
			add(OfAtBest, name, Column{field: f})
		}
	}
	for _, c := range builtinColumns("attempts", "worker", "duration_s", "class", "error") {
		add(OfTrial, c.Name(), c)
	}
	errorColumn := &out[len(out)-1]
	for _, message := range errorColumn.Texts {
		errorColumn.ErrorKinds = append(errorColumn.ErrorKinds, sweeps.ErrorKind(message))
	}
	if f, is, viewErr := d.Fields.resolveMetricView(d.Objective.Name + ".last_step"); is && viewErr == nil {
		add(OfLastStep, d.Objective.Name, Column{field: f})
	}
	add(OfStart, columns.Started, Column{field: storedField(columns.Started, integer, styleParam, columns.Key{Name: columns.Started})})
	if f, is := d.Fields.visibleBuiltinField(breaksColumn); is {
		add(OfTrial, f.name, Column{field: f})
	}
	for _, c := range d.Fields.annotationColumns() {
		add(OfTrial, c.Name(), c)
	}
	return out, err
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
	out := Data{Name: f.name, Label: fmt.Sprintf("%s at step %d", d.Objective.Name, step), Kind: OfTrial}
	return out, d.readColumn(&out, f)
}

// readColumn reads a field of all trials: as numbers, or else as indices in the list of its texts.
func (d *Dataset) readColumn(to *Data, f field) error {
	to.Values = make([]float64, 0, d.TotalTrials())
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
	indexOfText := map[string]int{}
	var distinct []value
	isNullParam := func(c Cursor) bool {
		o := c.column(f.key)
		return f.key.Space == columns.Param && o.column != nil && o.column.Has(c.row)
	}
	textIndexAt := func(c Cursor) float64 {
		v := f.get(c)
		text := v.plainText()
		switch {
		case v.kind == missing && !isNullParam(c):
			return math.NaN()
		case v.kind == missing:
			text = "null"
		}
		at, known := indexOfText[text]
		if !known {
			at = len(distinct)
			indexOfText[text] = at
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
		to.Texts = append(to.Texts, text)
		sorted[indexOfText[text]] = float64(i)
	}
	for i, v := range to.Values {
		if !math.IsNaN(v) {
			to.Values[i] = sorted[int(v)]
		}
	}
	return err
}

func (v value) floatOrNaN() float64 {
	if v.kind.isNumber() {
		return v.float()
	}
	return math.NaN()
}

// Where selects the trials that match a filter expression, in index order. An empty expression selects all trials.
func (d *Dataset) Where(where string) (*Selection, error) {
	s := d.Selection
	query, _, err := Question{Where: where}.compile(&s.Answer)
	if err != nil {
		return nil, err
	}
	query.order = Order{}
	return &s, s.findTrials(query)
}

// Select answers a question about trials.
func (d *Dataset) Select(q Question) (*Selection, error) {
	isWholeSweep := !d.Fields.isMultiSweep && q.Where == "" && q.Pareto == "" && !q.IsGrouped()
	if q.Shortlist && isWholeSweep {
		return d.shortlist(nil)
	}
	return d.answer(q)
}

// Rows returns all trials in order of index.
func (d *Dataset) Rows() ([]Row, error) {
	s, err := d.Where("")
	if err != nil {
		return nil, err
	}
	return s.Read()
}

// observedFields returns the names that the trials have, after some of the names in the sweep's file.
func (d *Dataset) observedFields(params ...string) (f Fields) {
	f.AddParam(params...)
	for _, b := range d.batches {
		f.Observe(b, d.objectives)
	}
	return f
}

// MatchingTrials returns the trials for which an expression is true: the index of each, and the name of its sweep.
func (d *Dataset) MatchingTrials(where string) (indices []int64, sweeps []string, err error) {
	s, err := d.Where(where)
	if err != nil {
		return nil, nil, err
	}
	indices, sweeps = make([]int64, len(s.places)), make([]string, len(s.places))
	err = s.forEachTrial(func(at int, c Cursor) { indices[at], sweeps[at] = c.Index, c.source.Name })
	return indices, sweeps, err
}

// Sample returns the trials for which an expression is true, and their number. Of more than limit, it chooses at random, the same ones each time: the
// trials of a grid at even distances may all have the same value of a parameter.
func (d *Dataset) Sample(where string, limit int) (rows []Row, total int, err error) {
	s, err := d.Where(where)
	if err != nil {
		return nil, 0, err
	}
	total = len(s.places)
	if total > limit {
		positions := rand.New(rand.NewPCG(uint64(total), 0)).Perm(total)[:limit] //nolint:gosec // a sample keeps no secret
		slices.Sort(positions)
		for i, at := range positions {
			s.places[i] = s.places[at]
		}
		s.places = s.places[:limit]
	}
	rows, err = s.Read()
	return rows, total, err
}

// fieldsInFileOrder returns the fields of the trials, with all parameters in the order of the sweep's file.
func (d *Dataset) fieldsInFileOrder() Fields {
	var params []string
	for _, p := range d.sweep.File.Space.Parameters() {
		params = append(params, p.Name)
	}
	f := d.observedFields(params...)
	for _, m := range d.sweep.File.MetricRules() {
		f.informativeMetrics.add(m.Name)
	}
	return f
}
