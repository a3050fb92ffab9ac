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
//
// A digit is the index of a dimension's value. The walk bisects each dimension's digits. When a range fails, its conflicts are the
// dimensions that the failing constraints read; the walk jumps back over all others, because changing them cannot help.

// maxSkipSteps limits the work of [Plan.NextCandidateIndex] to about a millisecond.
const maxSkipSteps = 1000

// NextCandidateIndex returns the lowest index from i on that may have a trial: no index before it has one. Usually the returned
// index has a trial. If the constraints can only be tried point by point, NextCandidateIndex returns how far it looked, and At says
// whether there is a trial. NextCandidateIndex returns Size if no trial is left.
func (p *Plan) NextCandidateIndex(i int64) int64 {
	if p.previousPlan != nil {
		return p.nextCandidateAfterEdit(i)
	}
	return p.nextCandidateInCurrentVersion(i)
}

// nextCandidateInCurrentVersion is NextCandidateIndex for this plan alone, without earlier versions of the file.
func (p *Plan) nextCandidateInCurrentVersion(i int64) int64 {
	if i < p.size {
		i = p.nextCandidateInGrid(i)
	}
	for i >= p.size && i < p.end {
		q := p.subplans[p.subplanIndex(i)]
		if next := q.nextCandidateInGrid(i - q.shift); next < q.size {
			return q.shift + next
		}
		i = q.shift + q.size
	}
	return min(i, p.end)
}

// nextCandidateInGrid is NextCandidateIndex without the points of include.
func (p *Plan) nextCandidateInGrid(i int64) int64 {
	if i >= p.size || len(p.spec.Space.constraints) == 0 || p.isSampled || p.shuffleKey != 0 {
		return min(i, p.size)
	}
	point := i / p.repeat
	if _, err := p.evaluateGridPoint(point); !errors.Is(err, sweeps.ErrExcluded) || point < int64(len(p.pointOrder.points)) {
		return i
	}
	w := p.newGridWalker(p.dims, p.spec.Space.constraints, maxSkipSteps)
	if !w.findNext(p.pointOrder.pointAt(point)) {
		return p.size
	}
	if found := p.pointOrder.nextUnmovedNumber(w.foundPoint()); found > point {
		return found * p.repeat
	}
	return i
}

// gridWalker finds the combinations of some dimensions that constraints allow.
type gridWalker struct {
	gridRegion
	dims             []dimension
	constraints      []*gridConstraint
	constraintsByDim [][]*gridConstraint // by dimension: the constraints that read it
	e                *evaluator
	startDigits      []int64 // the digits at which the walk begins
	foundDigits      []int64 // the digits of the combination that it found
	stepsLeft        int     // how many steps it may still make
}

// gridConstraint is a constraint of a walker.
type gridConstraint struct {
	*expression
	dims dimensionSet // the dimensions that it reads
	last int          // the last of these dimensions; -1 for none
}

// dimensionSet is a set of dimensions. Dimensions from number 63 on share one bit, which only costs time.
type dimensionSet uint64

func setOf(k int) dimensionSet        { return 1 << min(k, 63) }
func (s dimensionSet) has(k int) bool { return s&setOf(k) != 0 }
func (s dimensionSet) without(k int) dimensionSet {
	if k >= 63 {
		return s
	}
	return s &^ setOf(k)
}

// allDimensions is the reason of a failure that says nothing about other digits.
const allDimensions = dimensionSet(math.MaxUint64)

func (p *Plan) newGridWalker(dims []dimension, constraints []*expression, steps int) *gridWalker {
	space := p.spec.Space
	w := &gridWalker{
		gridRegion: gridRegion{space: space, intervals: make([]interval, len(space.params))},
		dims:       dims, constraintsByDim: make([][]*gridConstraint, len(dims)), e: newEvaluator(space),
		startDigits: make([]int64, len(dims)), foundDigits: make([]int64, len(dims)), stepsLeft: steps,
	}
	for i, q := range space.params {
		w.intervals[i] = unknownInterval
		if q.dist == Constant {
			w.intervals[i] = q.valueInterval(0, 0)
		}
	}
	for k := range dims {
		w.resetDimension(k)
	}
	for _, x := range constraints {
		c := &gridConstraint{expression: x, last: -1}
		for _, i := range p.dimensionsOf(x) {
			if k := slices.IndexFunc(dims, func(d dimension) bool { return d.param == p.dims[i].param }); k >= 0 {
				c.dims |= setOf(k)
				c.last = max(c.last, k)
				w.constraintsByDim[k] = append(w.constraintsByDim[k], c)
			}
		}
		w.constraints = append(w.constraints, c)
	}
	return w
}

// valueInterval is the span of the parameter's values from one digit to another.
func (p *param) valueInterval(from, to int64) interval {
	if p.dist == IntUniform {
		return interval{float64(p.intLo + from), float64(p.intLo + to), true}
	}
	values := p.values
	if p.dist == Categorical {
		values = p.distinct[from : to+1]
	}
	s := interval{math.Inf(1), math.Inf(-1), p.kind == kindInt}
	for _, v := range values {
		f := asNumber(toExprValue(v, p.kind))
		if math.IsNaN(f) {
			return unknownInterval
		}
		s.lo = min(s.lo, f)
		s.hi = max(s.hi, f)
	}
	return s
}

// resetDimension resets a dimension to all of its values.
func (w *gridWalker) resetDimension(k int) {
	d := w.dims[k]
	w.intervals[d.param] = w.space.params[d.param].valueInterval(0, d.size-1)
}

// foundPoint is the number of the combination that was found.
func (w *gridWalker) foundPoint() int64 {
	n := int64(0)
	for k, d := range w.dims {
		n = n*d.size + w.foundDigits[k]
	}
	return n
}

// findNext finds the first allowed combination from a number on; false if there is none. If the steps run out, it returns
// the combination that it has come to.
func (w *gridWalker) findNext(number int64) bool {
	for k := len(w.dims) - 1; k >= 0; k-- {
		w.startDigits[k] = number % w.dims[k].size
		number /= w.dims[k].size
	}
	found, _ := w.searchFrom(0, true)
	return found
}

// searchFrom looks for digits of the dimensions from k on; the dimensions before k have theirs. If atStart, it begins at
// w.startDigits. If there are no such digits, conflicts has the dimensions that have to change first.
func (w *gridWalker) searchFrom(k int, atStart bool) (found bool, conflicts dimensionSet) {
	if k == len(w.dims) {
		return true, 0
	}
	from := int64(0)
	if atStart {
		from = w.startDigits[k]
	}
	found, conflicts = w.searchRange(k, from, w.dims[k].size-1, atStart)
	if found {
		return true, 0
	}
	w.resetDimension(k)
	if atStart {
		return false, allDimensions
	}
	return false, conflicts.without(k)
}

// searchRange looks for a digit of dimension k from one digit to another, and for digits of the dimensions after it.
func (w *gridWalker) searchRange(k int, from, to int64, atStart bool) (found bool, conflicts dimensionSet) {
	atStart = atStart && from == w.startDigits[k]
	w.stepsLeft--
	if w.stepsLeft < 0 {
		w.foundDigits[k] = from
		for j := k + 1; j < len(w.dims); j++ {
			w.foundDigits[j] = 0
			if atStart {
				w.foundDigits[j] = w.startDigits[j]
			}
		}
		return true, 0
	}
	w.narrowDimension(k, from, to)
	for _, c := range w.constraintsByDim[k] {
		if w.evaluateConstraint(c, k, from == to).isAlwaysFalse() {
			return false, c.dims
		}
	}
	if from == to {
		w.foundDigits[k] = from
		return w.searchFrom(k+1, atStart)
	}
	middle := from + (to-from)/2
	found, conflicts = w.searchRange(k, from, middle, atStart)
	if found || !conflicts.has(k) {
		return found, conflicts
	}
	found, upperConflicts := w.searchRange(k, middle+1, to, false)
	return found, conflicts | upperConflicts
}

// narrowDimension limits a dimension to the values between two digits.
func (w *gridWalker) narrowDimension(k int, from, to int64) {
	d := w.dims[k]
	q := w.space.params[d.param]
	w.intervals[d.param] = q.valueInterval(from, to)
	if from == to {
		w.e.invalidateDerived()
		w.e.set(d.param, q.gridValue(from))
	}
}

// evaluateConstraint returns what a constraint gives. The result is exact if k is the last dimension that the constraint reads,
// and has one value. Otherwise it is an estimate.
func (w *gridWalker) evaluateConstraint(c *gridConstraint, k int, fixed bool) possibleResults {
	if !fixed || c.last != k {
		return w.estimateCondition(c.tree)
	}
	v, err := w.e.run(c.expression)
	holds, ok := v.(bool)
	return possibleResults{mayBeTrue: holds, mayBeFalse: err == nil && ok && !holds, mayFail: err != nil || !ok}
}

// countAllowed returns how many combinations are allowed. It includes combinations for which a constraint cannot be
// computed, because their trials are refused later. It is false if that takes too many steps.
func (w *gridWalker) countAllowed() (n int64, ok bool) {
	n = w.countFrom(0)
	return n, w.stepsLeft >= 0
}

func (w *gridWalker) countFrom(k int) int64 {
	if k == len(w.dims) {
		return 1
	}
	n := w.countWithin(k, 0, w.dims[k].size-1)
	w.resetDimension(k)
	return n
}

func (w *gridWalker) countWithin(k int, from, to int64) int64 {
	w.stepsLeft--
	if w.stepsLeft < 0 {
		return 0
	}
	w.narrowDimension(k, from, to)
	mayExcludeSome := false
	for _, c := range w.constraints {
		if c.last < k {
			continue // it is true: it was checked at an earlier dimension
		}
		v := w.evaluateConstraint(c, k, from == to)
		if v.isAlwaysFalse() {
			return 0
		}
		mayExcludeSome = mayExcludeSome || v.mayBeFalse
	}
	if !mayExcludeSome {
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
