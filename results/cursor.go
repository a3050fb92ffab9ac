package results

import (
	"cmp"
	"slices"
	"time"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Cursor points at a trial in a batch. Filters, orders and columns read the trial's values through it.
type Cursor struct {
	*cells
	place int   // in the batch
	Index int64 // of the trial
}

// cells reads the values of a batch of trials. A column is read when the first trial needs it, so a question
// costs only the columns that it names.
type cells struct {
	batch      *columns.Batch // nil if no trial has values; open then shows which columns were asked for
	source     *Source        // the source of the batch; nil for a gathered batch
	first      int64          // index of the batch's first trial
	dense      bool           // the indices have no gaps
	turn       int            // number of the batch, counted by move
	objectives Objectives
	now        time.Time
	open       []openColumn
	next       int // index in open of the column that is probably read next: all rows are read in the same order of columns
	err        error
}

// openColumn is a column that was read.
type openColumn struct {
	key    columns.Key
	turn   int             // the turn that column belongs to
	column *columns.Column // nil if no trial has a value
	dict   []value         // the values that the column's codes stand for
	memory *columns.Column // an earlier column, whose memory is reused
	// The results of floats and codes. They are valid if hasFloats and hasCodes are set.
	numbers             []float64
	places              []uint32
	hasFloats, hasCodes bool
}

// floats returns the values of all trials of the batch as numbers: NaN for a value that is not a number.
func (o *openColumn) floats() []float64 {
	if !o.hasFloats {
		o.numbers, o.hasFloats = o.column.Floats(o.numbers[:0]), true
	}
	return o.numbers
}

// codes returns the codes of all trials of the batch, as columns.Column.Codes does.
func (o *openColumn) codes() []uint32 {
	if !o.hasCodes {
		o.places, o.hasCodes = o.column.Codes(o.places[:0]), true
	}
	return o.places
}

// measured reports whether the column has numbers that are not all whole.
func (o *openColumn) measured() bool {
	if o.column == nil {
		return false
	}
	numbers, whole := o.column.Numeric()
	return numbers && !whole
}

// move moves to another batch.
func (c *cells) move(source *Source, batch *columns.Batch) {
	c.source, c.batch = source, batch
	first, last := batch.Range()
	c.first, c.dense = first, last-first+1 == int64(batch.Rows())
	c.turn++
	c.next = 0
}

// at returns a cursor at a place in the batch.
func (c *cells) at(place int) Cursor {
	at := Cursor{c, place, c.first + int64(place)}
	if !c.dense {
		at.Index = at.value(columns.Key{Name: columns.Index}).bits
	}
	return at
}

// The spaces of columns that depend on the goal of a metric.
const (
	bestSpace columns.Space = 100 + iota
	bestStepSpace
)

// find returns a column.
func (c *cells) find(k columns.Key) *openColumn {
	if c.next >= len(c.open) || c.open[c.next].key != k {
		c.next = slices.IndexFunc(c.open, func(o openColumn) bool { return o.key == k })
		if c.next < 0 {
			c.next = len(c.open)
			c.open = append(c.open, openColumn{key: k, turn: -1})
		}
	}
	o := &c.open[c.next]
	c.next++
	if o.turn != c.turn {
		c.read(o)
	}
	return o
}

// read reads a column of the batch.
func (c *cells) read(o *openColumn) {
	o.turn = c.turn
	o.column = nil
	o.dict = o.dict[:0]
	o.hasFloats, o.hasCodes = false, false
	if c.batch == nil {
		return
	}
	column, err := c.batch.Column(c.real(o.key), o.memory)
	if err != nil {
		c.err = cmp.Or(c.err, err)
		return
	}
	if column == nil {
		return
	}
	o.column, o.memory = column, column
	for _, v := range column.Dictionary {
		o.dict = append(o.dict, valueOf(v))
	}
}

// real returns the key under which the batch has the column.
func (c *cells) real(k columns.Key) columns.Key {
	if k.Space >= bestSpace {
		k.Space = c.spaceOf(k.Name, k.Space == bestStepSpace)
	}
	return k
}

// spaceOf returns the space of a metric's best values, or of their steps. Without a goal for the metric, it is
// a space without columns.
func (c *cells) spaceOf(metric string, step bool) columns.Space {
	goal, ok := c.objectives.Goals[metric]
	space := columns.Min
	switch {
	case !ok:
		return columns.Space(0xff)
	case goal == sweeps.Maximize:
		space = columns.Max
	}
	if step {
		space++
	}
	return space
}

// value reads a cell; it is missing if the trial has no value.
func (c Cursor) value(k columns.Key) value {
	o := c.find(k)
	if o.column == nil {
		return value{}
	}
	if o.column.Coded() {
		if code := o.column.Code(c.place); code >= 0 && code < len(o.dict) {
			return o.dict[code]
		}
		return value{}
	}
	switch numbers, whole := o.column.Numeric(); {
	case whole:
		if v, ok := o.column.Int(c.place); ok {
			return intValue(v)
		}
	case numbers:
		if v, ok := o.column.Float(c.place); ok {
			return floatValue(v)
		}
	default:
		return textValue(o.column.Text(c.place))
	}
	return value{}
}

// code returns the same code for trials of a batch with the same value, and -1 for trials without a value. It
// reports false for a column without codes.
func (c Cursor) code(k columns.Key) (int, bool) {
	if k == (columns.Key{}) {
		return 0, false
	}
	switch o := c.find(k); {
	case o.column == nil:
		return -1, true
	case o.column.Coded():
		return o.column.Code(c.place), true
	default:
		return 0, false
	}
}

// time reads a time; zero if the trial has none yet.
func (c Cursor) time(name string) time.Time {
	if v := c.value(columns.Key{Name: name}); v.kind == integer {
		return time.Unix(0, v.bits).UTC()
	}
	return time.Time{}
}

// duration is how long the latest attempt ran.
func (c Cursor) duration() time.Duration {
	t := sweeps.Trial{Started: c.time(columns.Started), Ended: c.time(columns.Ended)}
	return max(0, t.Duration(c.now)) // the clocks of worker and coordinator may differ
}

// stopped reports whether the trial was stopped early, and the last step at which it reported a metric with a goal.
func (c Cursor) stopped() (step int64, is bool) {
	for name := range c.objectives.Goals {
		step = max(step, c.value(columns.Key{Space: columns.LastStep, Name: name}).bits)
	}
	state, class := c.value(columns.Key{Name: columns.State}), c.value(columns.Key{Name: columns.Class})
	return step, state.str == string(sweeps.TrialFinished) && class.str == string(sweeps.ClassStopped)
}

// EachRow calls fn with the trials of a batch, in their order, until fn returns false. objectives are those of the
// sweep's file, and now is as in Ask.
func EachRow(objectives Objectives, b *columns.Batch, now time.Time, fn func(Cursor) bool) error {
	return EachRowOf(nil, objectives, b, now, fn)
}

// EachRowOf is EachRow for a batch of a sweep's records. The marks of the trials come from the sweep.
func EachRowOf(sweep *Source, objectives Objectives, b *columns.Batch, now time.Time, fn func(Cursor) bool) error {
	c := &cells{objectives: objectives, now: now}
	c.move(sweep, b)
	for place := range b.Rows() {
		if !fn(c.at(place)) {
			break
		}
	}
	return c.err
}
