package spec

import (
	"math"
	"slices"

	"swath/sweeps"
)

// This file finds out which values trials can have. It ignores constraints and never samples, so what it does not find cannot occur.

// enumerates reports whether a parameter gets the values of a grid, instead of drawn ones.
func (p *Plan) enumerates(q *param) bool {
	if g := p.roleGrid; g != nil {
		return slices.Contains(slices.Concat(g.averagedParams, g.separateParams), slices.Index(p.spec.Space.params, q))
	}
	return !p.isSampled || p.spec.Method == Grid
}

// possibleValues returns the values of a parameter that is not derived; nil if there are too many.
func (p *Plan) possibleValues(q *param) (values []any) {
	switch {
	case q.rungs > 0:
		return nil // the method computes budgets
	case q.values != nil:
		return q.values
	case q.isQuantized() && !p.enumerates(q):
		const tail = 1e-15 // a normal distribution has no bounds
		first, last := math.Round(asNumber(q.quantile(tail))/q.q.f), math.Round(asNumber(q.quantile(1-tail))/q.q.f)
		if last-first < maxCounted {
			for k := range int(last-first) + 1 {
				values = append(values, sweeps.IntIfIntegral((first+float64(k))*q.q.f))
			}
		}
	case q.gridSize() <= maxCounted:
		for k := range q.gridSize() {
			values = append(values, q.gridValue(k))
		}
	}
	return values
}

// visitCombinations visits every combination of an expression's inputs. If there are too many, it visits none and reports false.
func (p *Plan) visitCombinations(x *expression, visit func(*evaluator)) bool {
	space := p.spec.Space
	values := make([][]any, len(space.params))
	count := 1
	for _, i := range space.transitiveInputs(x) {
		if space.params[i].dist == Derived || values[i] != nil {
			continue
		}
		values[i] = p.possibleValues(space.params[i])
		count *= len(values[i])
		if count == 0 || count > maxCounted {
			return false
		}
	}
	e := newEvaluator(space)
	for n := range count {
		e.invalidateDerived()
		for i, list := range values {
			if list != nil {
				e.set(i, list[n%len(list)])
				n /= len(list)
			}
		}
		visit(e)
	}
	return true
}

// NeverHas reports whether a parameter's condition is provably false in all trials.
func (p *Plan) NeverHas(name string) bool {
	plans := append([]*Plan{p}, p.subplans...)
	if p.previousPlan != nil { // a grid's baseline
		plans = append(plans, p.previousPlan)
	}
	return !slices.ContainsFunc(plans, func(plan *Plan) bool { return plan.mayHaveParameter(name) })
}

// mayHaveParameter reports whether a parameter's condition may be true at a point of the plan, without its subplans.
func (p *Plan) mayHaveParameter(name string) bool {
	region := gridRegion{space: p.spec.Space}
	var when *expression
	for _, q := range p.spec.Space.params {
		if q.name() == name {
			when = q.when
		}
		bounds := unknownInterval
		if q.dist == Uniform || q.dist == LogUniform {
			bounds = interval{lo: q.lo, hi: q.hi}
		}
		region.intervals = append(region.intervals, bounds)
	}
	if when == nil {
		return true
	}
	mayHold := false
	isComplete := p.visitCombinations(when, func(e *evaluator) {
		if holds, err := e.holds(when); holds || err != nil {
			mayHold = true
		}
	})
	if isComplete {
		return mayHold
	}
	return region.estimateCondition(when.tree).mayBeTrue
}
