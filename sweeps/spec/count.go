package spec

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"strings"

	"swath/sweeps"
)

// Count tells how many trials a plan has.
type Count struct {
	// Trials is what will run: at most the run cap, and math.MaxInt64 if the plan is
	// not bounded.
	Trials int64
	// Excluded is how many indices of a grid a constraint excludes; always 0 for the
	// random method, which draws again.
	Excluded int64
	// Exact is false if Trials and Excluded are estimated from a sample, because the constraints connect too many
	// combinations.
	Exact bool
	// Bounded is false for a random sweep without run_cap, which never ends.
	Bounded bool
}

const (
	// maxEnumerated is how many combinations are enumerated to count the allowed ones. Only parameters that
	// constraints connect are combined.
	maxEnumerated = 1_000_000
	// maxChecked is how many of these combinations are computed ahead to find an expression that fails at some point.
	maxChecked = 20_000
	// maxSampled is how many of these combinations are sampled for an estimate.
	maxSampled = 20_000
	// checkedDraws is how many draws are computed ahead.
	checkedDraws = 16
)

// component is a set of dimensions that expressions connect, directly or through derived parameters. What the
// expressions exclude in one component does not depend on another one.
type component struct {
	dims          []dimension
	constraints   []*expression // in the file's order
	derivedParams []int         // in Space.params
	size          int64         // the product of its dimensions
}

// connectedComponents groups the dimensions that the constraints connect. If derived is true, it also groups those that
// derived parameters connect. A dimension that no expression reads is in no component. Expressions of constants are
// in a component without dimensions.
func (p *Plan) connectedComponents(derived bool) []*component {
	parent := make([]int, len(p.dims)) // a union-find forest over the dimensions
	for i := range parent {
		parent[i] = i
	}
	root := func(i int) int {
		for parent[i] != i {
			i = parent[i]
		}
		return i
	}
	connect := func(x *expression) []int {
		dims := p.dimensionsOf(x)
		for _, d := range dims {
			parent[root(d)] = root(dims[0])
		}
		return dims
	}
	type reader struct {
		dims       []int
		constraint *expression
		derived    int
	}
	var readers []reader
	for _, c := range p.spec.Space.constraints {
		readers = append(readers, reader{dims: connect(c), constraint: c})
	}
	if derived {
		for i, q := range p.spec.Space.params {
			if q.dist == Derived {
				readers = append(readers, reader{dims: connect(q.expr), derived: i})
			}
		}
	}

	// All unions are done, so each root now stands for one component.
	var out []*component
	const constant = -1
	byRoot := map[int]*component{}
	for _, u := range readers {
		r := constant
		if len(u.dims) > 0 {
			r = root(u.dims[0])
		}
		c := byRoot[r]
		if c == nil {
			c = &component{size: 1}
			byRoot[r] = c
			out = append(out, c)
			for i, d := range p.dims {
				if r != constant && root(i) == r {
					c.dims = append(c.dims, d)
					c.size *= d.size // divides the size of the grid, so it cannot overflow
				}
			}
		}
		if u.constraint != nil {
			c.constraints = append(c.constraints, u.constraint)
		} else {
			c.derivedParams = append(c.derivedParams, u.derived)
		}
	}
	return out
}

// dimensionsOf returns the dimensions that an expression reads, through derived
// parameters too, as indices into p.dims.
func (p *Plan) dimensionsOf(x *expression) []int {
	needed := make([]bool, len(p.spec.Space.params))
	var need func(x *expression)
	need = func(x *expression) {
		for _, i := range x.inputParams {
			if !needed[i] {
				needed[i] = true
				if q := p.spec.Space.params[i]; q.dist == Derived {
					need(q.expr)
				}
			}
		}
	}
	need(x)
	var out []int
	for i, d := range p.dims {
		if needed[d.param] {
			out = append(out, i)
		}
	}
	return out
}

// forEachCombination sets the evaluator to combinations of c, one after the other, until there were count of them or visit returns
// false. number returns the number of the n-th combination.
func (p *Plan) forEachCombination(c *component, e *evaluator, count int64, number func(n int64) int64, visit func() bool) {
	for n := range count {
		e.invalidateDerived()
		rest := number(n)
		for i := len(c.dims) - 1; i >= 0; i-- {
			d := c.dims[i]
			e.set(d.param, p.spec.Space.params[d.param].gridValue(rest%d.size))
			rest /= d.size
		}
		if !visit() {
			return
		}
	}
}

// sequentialOrder numbers combinations in order.
func sequentialOrder(n int64) int64 { return n }

// checkGrid checks that the constraints leave a point, and looks for expressions that fail.
func (p *Plan) checkGrid() error {
	e := newEvaluator(p.spec.Space)
	for _, c := range p.connectedComponents(false) {
		anyAllowed := false
		var failure error
		if c.size > maxEnumerated {
			w := p.newGridWalker(c.dims, c.constraints, maxEnumerated)
			if w.findNext(0) && w.stepsLeft >= 0 {
				for k, d := range c.dims {
					e.set(d.param, p.spec.Space.params[d.param].gridValue(w.foundDigits[k]))
				}
				e.invalidateDerived()
				if _, err := e.firstViolated(c.constraints); err != nil {
					return p.withFilePosition(err)
				}
				continue
			}
		}
		exclusions := map[*expression]int{}
		checked := min(c.size, maxEnumerated)
		p.forEachCombination(c, e, checked, sequentialOrder, func() bool {
			violated, err := e.firstViolated(c.constraints)
			if err != nil {
				failure = err
				return false
			}
			anyAllowed = violated == nil
			exclusions[violated]++
			return !anyAllowed
		})
		if failure != nil {
			return p.withFilePosition(failure)
		}
		if !anyAllowed {
			return p.allExcludedError(c, exclusions, checked)
		}
	}

	// Compute the derived parameters of the first allowed combinations, so that a failing formula is reported before the sweep runs.
	for _, c := range p.connectedComponents(true) {
		var failure error
		p.forEachCombination(c, e, min(c.size, maxChecked), sequentialOrder, func() bool {
			violated, err := e.firstViolated(c.constraints)
			for i := 0; i < len(c.derivedParams) && err == nil && violated == nil; i++ {
				if !e.isKnown[c.derivedParams[i]] {
					err = e.derive(c.derivedParams[i])
				}
			}
			failure = err
			return err == nil
		})
		if failure != nil {
			return p.withFilePosition(failure)
		}
	}
	return nil
}

// allExcludedError is the error for constraints that exclude every combination that was looked at.
func (p *Plan) allExcludedError(c *component, exclusions map[*expression]int, checked int64) error {
	strictest := mostRestrictiveConstraint(c.constraints, exclusions)
	which := "every configuration, so no trial is left"
	if checked < c.size {
		which = fmt.Sprintf("each of the first %d combinations of %s, which is as many as swath tries", checked, p.dimensionNames(c))
	}
	if int64(exclusions[strictest]) == checked {
		return p.spec.errorAt(strictest.at, "%s excludes %s; hint: loosen it, or add values that satisfy it", strictest.subject, which)
	}
	return p.spec.errorAt(strictest.at, "the constraints together exclude %s; hint: loosen one of them, or add values that satisfy them all (%s excludes the most)",
		which, strictest.subject)
}

// dimensionNames lists the names of a component's dimensions.
func (p *Plan) dimensionNames(c *component) string {
	var names []string
	for _, d := range c.dims {
		q := p.spec.Space.params[d.param]
		if q.zipMembers == nil {
			names = append(names, q.name())
		}
		for _, member := range q.zipMembers {
			names = append(names, member.name())
		}
	}
	return strings.Join(names, ", ")
}

// checkDraws computes the first draws, to find expressions that fail.
func (p *Plan) checkDraws() error {
	if len(p.spec.Space.constraints)+len(p.spec.Space.derivedParams)+len(p.spec.Space.conditional) == 0 {
		return nil
	}
	for n := range min(p.size, checkedDraws) {
		_, err := p.At(n)
		if errors.Is(err, sweeps.ErrExcluded) {
			return nil // a search has fewer points
		}
		if err != nil {
			return p.withFilePosition(err)
		}
	}
	return nil
}

// withFilePosition adds the place in the file to an error of an expression.
func (p *Plan) withFilePosition(err error) error {
	var failed *evaluationError
	var exhausted *drawsExhaustedError
	switch {
	case errors.As(err, &failed):
		return p.spec.errorAt(failed.x.at, "%v; hint: exclude such configurations with a constraint, or change the values", failed)
	case errors.Is(err, errNoneAllowed):
		return p.spec.errorAt(p.spec.positions.keys["method"], "%v", errNoneAllowed)
	case errors.As(err, &exhausted):
		return p.spec.errorAt(exhausted.constraint.at, "%v", exhausted)
	default:
		return err
	}
}

// Count counts the plan's trials without visiting its points one by one. It enumerates only the parameters that
// constraints connect, and multiplies. The first call may take a second; its result is kept.
func (p *Plan) Count() Count {
	p.countOnce.Do(func() {
		if p.isSampled {
			p.count = Count{Trials: p.size, Exact: true, Bounded: p.size < math.MaxInt64}
			return
		}
		p.count = p.countGrid()
	})
	return p.count
}

func (p *Plan) countGrid() Count {
	e := newEvaluator(p.spec.Space)
	exact := true
	allowedPoints := p.pointCount
	for _, c := range p.connectedComponents(false) {
		visited, number := c.size, sequentialOrder
		if c.size > maxEnumerated {
			if n, ok := p.newGridWalker(c.dims, c.constraints, maxEnumerated).countAllowed(); ok {
				allowedPoints = scaleByRatio(allowedPoints, n, c.size)
				continue
			}
			exact = false
			visited = maxSampled
			key := drawKey(0, nil)
			number = func(n int64) int64 {
				return min(int64(uniform01(key, n, 0)*float64(c.size)), c.size-1)
			}
		}
		allowed := int64(0)
		p.forEachCombination(c, e, visited, number, func() bool {
			// A point where a constraint cannot be computed is not excluded: it is a trial that At will refuse.
			if by, err := e.firstViolated(c.constraints); by == nil || err != nil {
				allowed++
			}
			return true
		})
		allowedPoints = scaleByRatio(allowedPoints, allowed, visited)
	}
	n := Count{Trials: allowedPoints * p.repeat, Excluded: (p.pointCount - allowedPoints) * p.repeat, Exact: exact, Bounded: true}
	p.countIncluded(&n)
	if p.previousPlan != nil {
		n = p.countAfterEdit(n)
	}
	if p.spec.RunCap > 0 {
		n.Trials = min(n.Trials, p.spec.RunCap)
	}
	return n
}

// scaleByRatio returns total·part/whole, rounded down, without overflow; part ≤ whole.
func scaleByRatio(total, part, whole int64) int64 {
	hi, lo := bits.Mul64(uint64(total), uint64(part))
	q, _ := bits.Div64(hi, lo, uint64(whole))
	return int64(min(q, math.MaxInt64))
}
