package results

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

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
