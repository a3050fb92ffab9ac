package results

import (
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"

	"swath/sweeps"
	"swath/sweeps/columns"
)

// scan visits the trials that match a filter, batch by batch, until fn returns false. If top is given, scan may
// leave out trials that have no place in it.
//
// Most trials are filtered by column, not one by one: see Filter.narrow and topK.narrow.
func (s *Selection) scan(where *Filter, top *topK, fn func(c Cursor, p columns.Place) bool) error {
	c := &cells{objectives: s.objectives, now: s.now}
	var places []uint32
	for i, b := range s.batches {
		c.move(s.sources[i], b)
		var judged bool
		places, judged = where.narrow(c, places)
		if judged {
			places = top.narrow(c, places)
		}
		for _, place := range places {
			at := c.at(int(place))
			if !judged {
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

// condition is a part of a filter that reads only one column. So it has the same result for all trials with the same value.
type condition struct {
	test   func(Cursor) value
	key    columns.Key
	within *span // of the numbers for which it is true; nil if it does not compare them with a constant
}

// conditions splits a filter at "and", and returns the leading parts that are conditions. all says that every part is one.
func conditions(n ast.Node, source string, fields *Fields) (list []condition, all bool) {
	if both, ok := n.(*ast.BinaryNode); ok && (both.Operator == "and" || both.Operator == "&&") {
		list, all = conditions(both.Left, source, fields)
		if all { // later parts must not be evaluated for trials that an earlier part excludes
			right, whole := conditions(both.Right, source, fields)
			return append(list, right...), whole
		}
		return list, false
	}
	c := &compiler{source: source, fields: fields}
	part, err := c.truth(n)
	if err != nil || len(c.read) == 0 {
		return nil, false
	}
	for _, f := range c.read {
		if f.key != c.read[0].key || f.key.Name == "" {
			return nil, false
		}
	}
	return []condition{{test: part.eval, key: c.read[0].key, within: comparesNumber(n)}}, true
}

// span is a range of numbers, including its ends.
type span struct{ least, most float64 }

// comparesNumber returns the range that a comparison of a name with a number allows; nil for other nodes.
func comparesNumber(n ast.Node) *span {
	both, ok := n.(*ast.BinaryNode)
	if !ok {
		return nil
	}
	name := both.Left
	number := both.Right
	op := both.Operator
	if segmentsOf(name) == nil {
		name, number = number, name
		op = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "=="}[op]
	}
	if segmentsOf(name) == nil {
		return nil
	}
	var limit float64
	switch v, _ := literal(number); v := v.(type) {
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
	from, to := limit, limit    // the numbers that are near the limit; see near
	if math.Abs(limit) < 1e14 { // beyond that, the range would have other integers
		from, to = limit-sweeps.RoundingError*math.Abs(limit), limit+sweeps.RoundingError*math.Abs(limit)
	}
	switch op {
	case "<":
		return &span{math.Inf(-1), math.Nextafter(from, math.Inf(-1))}
	case "<=":
		return &span{math.Inf(-1), to}
	case ">":
		return &span{math.Nextafter(to, math.Inf(1)), math.Inf(1)}
	case ">=":
		return &span{from, math.Inf(1)}
	case "==":
		return &span{from, to}
	}
	return nil
}

// narrow keeps the places of the trials whose value is in the range.
func (s span) narrow(values []float64, places []uint32) (left []uint32) {
	n := 0
	for _, at := range places {
		places[n] = at
		if v := values[at]; v >= s.least && v <= s.most { // false for NaN, which also stands for a missing value
			n++
		}
	}
	return places[:n]
}

// narrow returns the places of the trials of a batch that may match the filter. judged says that all of them
// match. places is memory to reuse.
func (f *Filter) narrow(c *cells, places []uint32) (left []uint32, judged bool) {
	all := func() []uint32 {
		places = slices.Grow(places[:0], c.batch.Rows())[:c.batch.Rows()]
		for i := range places {
			places[i] = uint32(i)
		}
		return places
	}
	left = all()
	if f == nil {
		return left, true
	}
	for i := range f.first {
		var ok bool
		if left, ok = f.first[i].narrow(c, left); !ok {
			return all(), false
		}
	}
	return left, f.whole
}

// narrow keeps the places of the trials for which the condition is true. ok is false if the condition makes no
// sense for a trial. Then the whole filter has to find the first such trial.
func (cond *condition) narrow(c *cells, places []uint32) (left []uint32, ok bool) {
	o := c.find(cond.key)
	if o.measured() && cond.within != nil {
		return cond.within.narrow(o.floats(), places), true
	}
	test := func(place uint32) value { return cond.test(Cursor{cells: c, place: int(place)}) } // no column is the index
	left = places[:0]
	if o.column != nil && !o.column.Coded() {
		for _, at := range places {
			switch v := test(at); {
			case v.kind == fault:
				return nil, false
			case v.truth():
				left = append(left, at)
			}
		}
		return left, true
	}
	// Trials with the same code have the same value, so the first of them decides for all.
	const unknown, wanted, unwanted = 0, 1, 2
	codes, known := []uint32(nil), make([]uint8, len(o.dict)+1)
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
			if v.truth() {
				known[code] = wanted
			}
		}
		if known[code] == wanted {
			left = append(left, at)
		}
	}
	return left, true
}

// narrow leaves out trials whose first key alone puts them behind all rows in the top.
func (t *topK) narrow(c *cells, places []uint32) []uint32 {
	if t != nil && t.keeping {
		places = narrowToLimits(c, places)
	}
	if t == nil || len(t.list) < t.k {
		return places
	}
	key, last := t.order.keys[0], t.list[0].keys[0]
	if key.field.key.Name == "" || !last.kind.number() || last.nan() {
		return places
	}
	o := c.find(key.field.key)
	if o.column == nil {
		return places[:0] // missing values come last
	}
	if o.column.Coded() {
		behind := []bool{true}
		for _, v := range o.dict {
			behind = append(behind, compareKeys(v, last, key.descending) > 0)
		}
		left, codes := places[:0], o.codes()
		for _, at := range places {
			if !behind[codes[at]] {
				left = append(left, at)
			}
		}
		return left
	}
	if !o.measured() {
		return places
	}
	if key.descending {
		return span{last.float(), math.Inf(1)}.narrow(o.floats(), places)
	}
	return span{math.Inf(-1), last.float()}.narrow(o.floats(), places)
}
