package results

import (
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// In this file, a place is the number of a row within its batch. Each step of filtering narrows a list of places, in the same memory.
// A code stands for a value of a column with a dictionary: 0 for no value, or 1 plus an index in the dictionary.

// scan visits the trials that match a filter, batch by batch, until fn returns false. If top is given, scan may
// leave out trials that have no place in it.
//
// Most trials are filtered by column, not one by one: see Filter.candidateRows and topK.candidateRows.
func (s *Selection) scan(where *Filter, top *topK, fn func(c Cursor, p columns.Place) bool) error {
	c := &batchReader{objectives: s.objectives, now: s.now}
	var places []uint32
	for i, b := range s.batches {
		c.setBatch(s.sources[i], b)
		var allMatch bool
		places, allMatch = where.candidateRows(c, places)
		if allMatch {
			places = top.candidateRows(c, places)
		}
		for _, place := range places {
			at := c.cursorAt(int(place))
			if !allMatch {
				if ok, err := where.match(at); err != nil {
					return err
				} else if !ok {
					continue
				}
			}
			if !fn(at, columns.Place{Batch: uint32(i), Row: place}) {
				return c.err
			}
		}
		if c.err != nil {
			return c.err
		}
	}
	return nil
}

// columnCondition is a part of a filter that reads only one column. So it has the same result for all trials with the same value.
type columnCondition struct {
	test         func(Cursor) value
	key          columns.Key
	allowedRange *numberRange // of the numbers for which it is true; nil if it does not compare them with a constant
}

// splitColumnConditions splits a filter at "and", and returns the leading parts that are conditions. all says that every part is one.
func splitColumnConditions(n ast.Node, source string, fields *Fields) (list []columnCondition, all bool) {
	if conjunction, ok := n.(*ast.BinaryNode); ok && (conjunction.Operator == "and" || conjunction.Operator == "&&") {
		list, all = splitColumnConditions(conjunction.Left, source, fields)
		if all { // later parts must not be evaluated for trials that an earlier part excludes
			right, whole := splitColumnConditions(conjunction.Right, source, fields)
			return append(list, right...), whole
		}
		return list, false
	}
	c := &compiler{source: source, fields: fields}
	part, err := c.compileBoolean(n)
	if err != nil || len(c.usedFields) == 0 {
		return nil, false
	}
	for _, f := range c.usedFields {
		if f.key != c.usedFields[0].key || f.key.Name == "" {
			return nil, false
		}
	}
	return []columnCondition{{test: part.eval, key: c.usedFields[0].key, allowedRange: rangeOfComparison(n)}}, true
}

// numberRange is a range of numbers, including its ends.
type numberRange struct{ low, high float64 }

// rangeOfComparison returns the range that a comparison of a name with a number allows; nil for other nodes.
func rangeOfComparison(n ast.Node) *numberRange {
	comparison, ok := n.(*ast.BinaryNode)
	if !ok {
		return nil
	}
	name := comparison.Left
	number := comparison.Right
	op := comparison.Operator
	if nameSegments(name) == nil {
		name, number = number, name
		op = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "=="}[op]
	}
	if nameSegments(name) == nil {
		return nil
	}
	var limit float64
	switch v, _ := literalValue(number); v := v.(type) {
	case float64:
		limit = v
	case int64:
		limit = float64(v)
		if math.Abs(limit) >= 1<<53 {
			return nil
		}
	default:
		return nil
	}
	from, to := limit, limit    // the numbers that are near the limit; see nearlyEqual
	if math.Abs(limit) < 1e14 { // beyond that, the range would have other integers
		from, to = limit-sweeps.RoundingError*math.Abs(limit), limit+sweeps.RoundingError*math.Abs(limit)
	}
	switch op {
	case "<":
		return &numberRange{math.Inf(-1), math.Nextafter(from, math.Inf(-1))}
	case "<=":
		return &numberRange{math.Inf(-1), to}
	case ">":
		return &numberRange{math.Nextafter(to, math.Inf(1)), math.Inf(1)}
	case ">=":
		return &numberRange{from, math.Inf(1)}
	case "==":
		return &numberRange{from, to}
	}
	return nil
}

// filterRows keeps the places of the trials whose value is in the range.
func (s numberRange) filterRows(values []float64, places []uint32) (left []uint32) {
	n := 0
	for _, at := range places {
		places[n] = at
		if v := values[at]; v >= s.low && v <= s.high { // false for NaN, which also stands for a missing value
			n++
		}
	}
	return places[:n]
}

// candidateRows returns the places of the trials of a batch that may match the filter. allMatch says that all of them
// match. places is memory to reuse.
func (f *Filter) candidateRows(c *batchReader, places []uint32) (kept []uint32, allMatch bool) {
	all := func() []uint32 {
		places = slices.Grow(places[:0], c.batch.Rows())[:c.batch.Rows()]
		for i := range places {
			places[i] = uint32(i)
		}
		return places
	}
	kept = all()
	if f == nil {
		return kept, true
	}
	for i := range f.columnConditions {
		var ok bool
		kept, ok = f.columnConditions[i].filterRows(c, kept)
		if !ok {
			return all(), false
		}
	}
	return kept, f.isFullyColumnar
}

// filterRows keeps the places of the trials for which the condition is true. ok is false if the condition makes no
// sense for a trial. Then the whole filter has to find the first such trial.
func (cond *columnCondition) filterRows(c *batchReader, places []uint32) (left []uint32, ok bool) {
	o := c.column(cond.key)
	if o.isFloat() && cond.allowedRange != nil {
		return cond.allowedRange.filterRows(o.floats(), places), true
	}
	test := func(place uint32) value { return cond.test(Cursor{batchReader: c, row: int(place)}) } // no column is the index
	left = places[:0]
	if o.column != nil && !o.column.HasDictionary() {
		for _, at := range places {
			switch v := test(at); {
			case v.kind == fault:
				return nil, false
			case v.isTrue():
				left = append(left, at)
			}
		}
		return left, true
	}
	// Trials with the same code have the same value, so the first of them decides for all.
	const unknown, wanted, unwanted = 0, 1, 2
	codes := []uint32(nil)
	known := make([]uint8, len(o.dict)+1)
	if o.column != nil {
		codes = o.codes()
	}
	for _, at := range places {
		code := uint32(0)
		if codes != nil {
			code = codes[at]
		}
		if known[code] == unknown {
			v := test(at)
			if v.kind == fault {
				return nil, false
			}
			known[code] = unwanted
			if v.isTrue() {
				known[code] = wanted
			}
		}
		if known[code] == wanted {
			left = append(left, at)
		}
	}
	return left, true
}

// candidateRows leaves out trials whose first key alone puts them behind all rows in the top.
func (t *topK) candidateRows(c *batchReader, places []uint32) []uint32 {
	if t != nil && t.feasibleOnly {
		places = narrowToFeasible(c, places)
	}
	if t == nil || len(t.list) < t.k {
		return places
	}
	key, last := t.order.keys[0], t.list[0].keys[0]
	if key.field.key.Name == "" || !last.kind.isNumber() || last.isNaN() {
		return places
	}
	o := c.column(key.field.key)
	if o.column == nil {
		return places[:0] // missing values come last
	}
	if o.column.HasDictionary() {
		behind := []bool{true} // by code; missing values come last
		for _, v := range o.dict {
			behind = append(behind, compareSortValues(v, last, key.descending) > 0)
		}
		left := places[:0]
		codes := o.codes()
		for _, at := range places {
			if !behind[codes[at]] {
				left = append(left, at)
			}
		}
		return left
	}
	if !o.isFloat() {
		return places
	}
	if key.descending {
		return numberRange{last.float(), math.Inf(1)}.filterRows(o.floats(), places)
	}
	return numberRange{math.Inf(-1), last.float()}.filterRows(o.floats(), places)
}
