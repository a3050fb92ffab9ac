package results

import (
	"cmp"
	"time"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// Cursor points at a trial in a batch. Filters, orders and columns read the trial's values through it.
type Cursor struct {
	*batchReader
	row   int   // in the batch
	Index int64 // of the trial
}

// batchReader reads the values of a batch of trials. A column is read when the first trial needs it, so a question
// costs only the columns that it names.
type batchReader struct {
	batch       *columns.Batch // nil if no trial has values; openColumns then shows which columns were asked for
	source      *Source        // the source of the batch; nil for a batch from Selection.Gather
	firstIndex  int64          // index of the batch's first trial
	dense       bool           // the indices have no gaps
	batchNumber int            // number of the batch, counted by setBatch
	objectives  Objectives
	now         time.Time
	openColumns []openColumn
	columnIndex map[columns.Key]int // in openColumns
	next        int                 // index in openColumns of the column that is probably read next: all rows are read in the same order of columns
	err         error
}

// openColumn is a column that was read.
type openColumn struct {
	key         columns.Key
	batchNumber int             // the batch that column belongs to
	column      *columns.Column // nil if no trial has a value
	dict        []value         // the values that the column's codes stand for
	buffer      *columns.Column // an earlier column, whose memory is reused
	// The results of floats and codes. They are valid if hasFloats and hasCodes are set.
	numbers             []float64
	rowCodes            []uint32
	hasFloats, hasCodes bool
}

// floats returns the values of all trials of the batch as numbers: NaN for a value that is not a number.
func (o *openColumn) floats() []float64 {
	if !o.hasFloats {
		o.numbers = o.column.Floats(o.numbers[:0])
		o.hasFloats = true
	}
	return o.numbers
}

// codes returns the codes of all trials of the batch, as columns.Column.Codes does.
func (o *openColumn) codes() []uint32 {
	if !o.hasCodes {
		o.rowCodes = o.column.Codes(o.rowCodes[:0])
		o.hasCodes = true
	}
	return o.rowCodes
}

// isFloat reports whether the column has numbers that are not all integers.
func (o *openColumn) isFloat() bool {
	if o.column == nil {
		return false
	}
	numbers, whole := o.column.Numeric()
	return numbers && !whole
}

// setBatch moves to another batch.
func (c *batchReader) setBatch(source *Source, batch *columns.Batch) {
	c.source, c.batch = source, batch
	first, last := batch.Range()
	c.firstIndex = first
	c.dense = last-first+1 == int64(batch.Rows())
	c.batchNumber++
	c.next = 0
}

// cursorAt returns a cursor at a place in the batch.
func (c *batchReader) cursorAt(place int) Cursor {
	at := Cursor{c, place, c.firstIndex + int64(place)}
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

// column returns a column of the current batch, and loads it on first use.
func (c *batchReader) column(k columns.Key) *openColumn {
	if c.next >= len(c.openColumns) || c.openColumns[c.next].key != k {
		c.next = c.indexOf(k)
	}
	o := &c.openColumns[c.next]
	c.next++
	if o.batchNumber != c.batchNumber {
		c.loadColumn(o)
	}
	return o
}

// indexOf returns the index of a column in openColumns, and adds it if it is new.
func (c *batchReader) indexOf(k columns.Key) int {
	const maxScanned = 16 // comparing a few keys is faster than hashing one
	for i := range min(len(c.openColumns), maxScanned) {
		if c.openColumns[i].key == k {
			return i
		}
	}
	if i, has := c.columnIndex[k]; has {
		return i
	}
	if c.columnIndex == nil {
		c.columnIndex = map[columns.Key]int{}
	}
	c.columnIndex[k] = len(c.openColumns)
	c.openColumns = append(c.openColumns, openColumn{key: k, batchNumber: -1})
	return c.columnIndex[k]
}

// loadColumn reads a column of the batch.
func (c *batchReader) loadColumn(o *openColumn) {
	o.batchNumber = c.batchNumber
	o.column = nil
	o.dict = o.dict[:0]
	o.hasFloats, o.hasCodes = false, false
	if c.batch == nil {
		return
	}
	column, err := c.batch.Column(c.storedKey(o.key), o.buffer)
	if err != nil {
		c.err = cmp.Or(c.err, err)
		return
	}
	if column == nil {
		return
	}
	o.column, o.buffer = column, column
	for _, v := range column.Dictionary {
		o.dict = append(o.dict, valueOf(v))
	}
}

// storedKey returns the key under which the batch has the column.
func (c *batchReader) storedKey(k columns.Key) columns.Key {
	if k.Space >= bestSpace {
		k.Space = c.spaceOfBestValues(k.Name, k.Space == bestStepSpace)
	}
	return k
}

// spaceOfBestValues returns the space of a metric's best values, or of their steps. Without a goal for the metric, it is
// a space without columns.
func (c *batchReader) spaceOfBestValues(metric string, step bool) columns.Space {
	goal, ok := c.objectives.Goals[metric]
	space := columns.Min
	switch {
	case !ok:
		return columns.Space(0xff)
	case goal == sweeps.Maximize:
		space = columns.Max
	}
	if step {
		space++ // the space of the steps follows that of the values
	}
	return space
}

// value reads a cell; it is missing if the trial has no value.
func (c Cursor) value(k columns.Key) value {
	o := c.column(k)
	if o.column == nil {
		return value{}
	}
	if o.column.HasDictionary() {
		if code := o.column.Code(c.row); code >= 0 && code < len(o.dict) {
			return o.dict[code]
		}
		return value{}
	}
	switch numbers, whole := o.column.Numeric(); {
	case whole:
		if v, ok := o.column.Int(c.row); ok {
			return intValue(v)
		}
	case numbers:
		if v, ok := o.column.Float(c.row); ok {
			return floatValue(v)
		}
	default:
		return textValue(o.column.Text(c.row))
	}
	return value{}
}

// dictionaryCode returns the same code for trials of a batch with the same value, and -1 for trials without a value. It
// reports false for a column without codes.
func (c Cursor) dictionaryCode(k columns.Key) (int, bool) {
	if k == (columns.Key{}) {
		return 0, false
	}
	switch o := c.column(k); {
	case o.column == nil:
		return -1, true
	case o.column.HasDictionary():
		return o.column.Code(c.row), true
	default:
		return 0, false
	}
}

// timeValue reads a time; zero if the trial has none yet.
func (c Cursor) timeValue(name string) time.Time {
	if v := c.value(columns.Key{Name: name}); v.kind == integer {
		return time.Unix(0, v.bits).UTC()
	}
	return time.Time{}
}

// duration is how long the latest attempt ran.
func (c Cursor) duration() time.Duration {
	t := sweeps.Trial{Started: c.timeValue(columns.Started), Ended: c.timeValue(columns.Ended)}
	return max(0, t.Duration(c.now)) // the clocks of worker and coordinator may differ
}

// earlyStopStep reports whether the trial was stopped early, and the last step at which it reported a metric with a goal.
func (c Cursor) earlyStopStep() (step int64, is bool) {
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

// EachRowOf is EachRow for a batch of a sweep's records. The annotations of the trials come from the sweep.
func EachRowOf(sweep *Source, objectives Objectives, b *columns.Batch, now time.Time, fn func(Cursor) bool) error {
	c := &batchReader{objectives: objectives, now: now}
	c.setBatch(sweep, b)
	for place := range b.Rows() {
		if !fn(c.cursorAt(place)) {
			break
		}
	}
	return c.err
}
