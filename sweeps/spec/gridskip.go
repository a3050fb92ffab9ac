package spec

import (
	"errors"
	"math"
	"slices"

	"swath/sweeps"
)

// A grid is walked like a counter, the last dimension fastest. Each constraint is evaluated as soon as the dimensions
// that it reads are fixed, and estimated even before. So whole blocks of points are skipped, and a few points among
// 2^32 are found at once.

// searchSteps limits the work of [Plan.Skip] to about a millisecond.
const searchSteps = 1000

// Skip returns the lowest index from i on that may have a trial: no index before it has one. Usually the returned
// index has a trial. If the constraints can only be tried point by point, Skip returns how far it looked, and At says
// whether there is a trial. Skip returns Size if no trial is left.
func (p *Plan) Skip(i int64) int64 {
	if p.before != nil {
		return p.skipEdited(i)
	}
	return p.skipAll(i)
}

// skipAll is Skip for this plan alone, without earlier versions of the file.
func (p *Plan) skipAll(i int64) int64 {
	if i < p.size {
		i = p.skip(i)
	}
	for i >= p.size && i < p.end {
		q := p.more[p.block(i)]
		if next := q.skip(i - q.shift); next < q.size {
			return q.shift + next
		}
		i = q.shift + q.size
	}
	return min(i, p.end)
}

// skip is Skip without the points of include.
func (p *Plan) skip(i int64) int64 {
	if i >= p.size || len(p.spec.Space.constraints) == 0 || p.draws || p.order != 0 {
		return min(i, p.size)
	}
	point := i / p.repeat
	if _, err := p.combine(point); !errors.Is(err, sweeps.ErrExcluded) || point < int64(len(p.first.points)) {
		return i
	}
	w := p.walker(p.dims, p.spec.Space.constraints, searchSteps)
	if !w.next(p.first.point(point)) {
		return p.size
	}
	if found := p.first.from(w.point()); found > point {
		return found * p.repeat
	}
	return i
}

// walker finds the combinations of some dimensions that constraints allow.
type walker struct {
	block
	dims        []dimension
	constraints []*condition
	reads       [][]*condition // by dimension: the constraints that read it
	e           *evaluator
	from        []int64 // the digits at which the walk begins
	at          []int64 // the digits of the combination that it found
	steps       int     // how many steps it may still make
}

// condition is a constraint of a walker.
type condition struct {
	*expression
	dims set // the dimensions that it reads
	last int // the last of these dimensions; -1 for none
}

// set is a set of dimensions. Dimensions from number 63 on share one bit, which only costs time.
type set uint64

func setOf(k int) set        { return 1 << min(k, 63) }
func (s set) has(k int) bool { return s&setOf(k) != 0 }
func (s set) without(k int) set {
	if k >= 63 {
		return s
	}
	return s &^ setOf(k)
}

// all is the reason of a failure that says nothing about other digits.
const all = set(math.MaxUint64)

func (p *Plan) walker(dims []dimension, constraints []*expression, steps int) *walker {
	space := p.spec.Space
	w := &walker{
		block: block{space: space, spans: make([]span, len(space.params))},
		dims:  dims, reads: make([][]*condition, len(dims)), e: newEvaluator(space),
		from: make([]int64, len(dims)), at: make([]int64, len(dims)), steps: steps,
	}
	for i, q := range space.params {
		w.spans[i] = unknown
		if q.dist == Constant {
			w.spans[i] = q.between(0, 0)
		}
	}
	for k := range dims {
		w.open(k)
	}
	for _, x := range constraints {
		c := &condition{expression: x, last: -1}
		for _, i := range p.dimensionsOf(x) {
			if k := slices.IndexFunc(dims, func(d dimension) bool { return d.param == p.dims[i].param }); k >= 0 {
				c.dims |= setOf(k)
				c.last = max(c.last, k)
				w.reads[k] = append(w.reads[k], c)
			}
		}
		w.constraints = append(w.constraints, c)
	}
	return w
}

// between is the span of the parameter's values from one digit to another.
func (p *param) between(from, to int64) span {
	if p.dist == IntUniform {
		return span{float64(p.ilo + from), float64(p.ilo + to), true}
	}
	values := p.values
	if p.dist == Categorical {
		values = p.distinct[from : to+1]
	}
	s := span{math.Inf(1), math.Inf(-1), p.kind == kindInt}
	for _, v := range values {
		f := asReal(toExpr(v, p.kind))
		if f != f {
			return unknown
		}
		s.lo, s.hi = min(s.lo, f), max(s.hi, f)
	}
	return s
}

// open resets a dimension to all of its values.
func (w *walker) open(k int) {
	d := w.dims[k]
	w.spans[d.param] = w.space.params[d.param].between(0, d.size-1)
}

// point is the number of the combination that was found.
func (w *walker) point() int64 {
	n := int64(0)
	for k, d := range w.dims {
		n = n*d.size + w.at[k]
	}
	return n
}

// next finds the first allowed combination from a number on; false if there is none. If the steps run out, it returns
// the combination that it has come to.
func (w *walker) next(number int64) bool {
	for k := len(w.dims) - 1; k >= 0; k-- {
		w.from[k] = number % w.dims[k].size
		number /= w.dims[k].size
	}
	found, _ := w.first(0, true)
	return found
}

// first looks for digits of the dimensions from k on; the dimensions before k have theirs. If late, it begins at
// w.from. If there are no such digits, why has the dimensions that have to change first.
func (w *walker) first(k int, late bool) (found bool, why set) {
	if k == len(w.dims) {
		return true, 0
	}
	from := int64(0)
	if late {
		from = w.from[k]
	}
	found, why = w.within(k, from, w.dims[k].size-1, late)
	if found {
		return true, 0
	}
	w.open(k)
	if late {
		return false, all
	}
	return false, why.without(k)
}

// within looks for a digit of dimension k from one digit to another, and for digits of the dimensions after it.
func (w *walker) within(k int, from, to int64, late bool) (found bool, why set) {
	late = late && from == w.from[k]
	w.steps--
	if w.steps < 0 {
		w.at[k] = from
		for j := k + 1; j < len(w.dims); j++ {
			w.at[j] = 0
			if late {
				w.at[j] = w.from[j]
			}
		}
		return true, 0
	}
	w.narrow(k, from, to)
	for _, c := range w.reads[k] {
		if w.judge(c, k, from == to).excludes() {
			return false, c.dims
		}
	}
	if from == to {
		w.at[k] = from
		return w.first(k+1, late)
	}
	middle := from + (to-from)/2
	found, why = w.within(k, from, middle, late)
	if found || !why.has(k) {
		return found, why
	}
	found, also := w.within(k, middle+1, to, false)
	return found, why | also
}

// narrow limits a dimension to the values between two digits.
func (w *walker) narrow(k int, from, to int64) {
	d := w.dims[k]
	q := w.space.params[d.param]
	w.spans[d.param] = q.between(from, to)
	if from == to {
		w.e.invalidate()
		w.e.set(d.param, q.gridValue(from))
	}
}

// judge returns what a constraint gives. The result is exact if k is the last dimension that the constraint reads,
// and has one value. Otherwise it is an estimate.
func (w *walker) judge(c *condition, k int, fixed bool) verdict {
	if !fixed || c.last != k {
		return w.condition(c.tree)
	}
	v, err := w.e.run(c.expression)
	holds, ok := v.(bool)
	return verdict{yes: holds, no: err == nil && ok && !holds, fails: err != nil || !ok}
}

// count returns how many combinations are allowed. It includes combinations for which a constraint cannot be
// computed, because their trials are refused later. It is false if that takes too many steps.
func (w *walker) count() (n int64, ok bool) {
	n = w.countFrom(0)
	return n, w.steps >= 0
}

func (w *walker) countFrom(k int) int64 {
	if k == len(w.dims) {
		return 1
	}
	n := w.countWithin(k, 0, w.dims[k].size-1)
	w.open(k)
	return n
}

func (w *walker) countWithin(k int, from, to int64) int64 {
	w.steps--
	if w.steps < 0 {
		return 0
	}
	w.narrow(k, from, to)
	open := false // whether a constraint may exclude some
	for _, c := range w.constraints {
		if c.last < k {
			continue // it is true: it was checked at an earlier dimension
		}
		v := w.judge(c, k, from == to)
		if v.excludes() {
			return 0
		}
		open = open || v.no
	}
	if !open {
		n := to - from + 1
		for _, d := range w.dims[k+1:] {
			n *= d.size // at most the size of the component, so it cannot overflow
		}
		return n
	}
	if from == to {
		return w.countFrom(k + 1)
	}
	middle := from + (to-from)/2
	return w.countWithin(k, from, middle) + w.countWithin(k, middle+1, to)
}
