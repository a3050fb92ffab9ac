package spec

import (
	"errors"
	"fmt"
	"slices"

	"swath/sweeps"
)

// A method that chooses its points itself begins with the baseline and the points of include. A point need not have all parameters: the
// others are drawn at random. Each item of include is a file of its own, in which the given parameters are fixed, as
// for a grid. Its first draw is the point.

// planInitialTrials makes the plans of the points with which the sweep begins.
func (p *Plan) planInitialTrials() error {
	if p.spec.Baseline != nil {
		q, err := p.spec.baselinePlan()
		if err != nil {
			return err
		}
		p.subplans = append(p.subplans, q)
	}
	for _, itemSpec := range p.spec.Include {
		q, err := itemSpec.uncheckedPlan()
		if err != nil {
			return err
		}
		p.subplans = append(p.subplans, q)
	}
	return nil
}

// checkInitialTrials checks that there are trials at the points with which the sweep begins, and that the search can learn
// from them.
func (p *Plan) checkInitialTrials() error {
	for _, q := range p.subplans[p.spec.baselineCount():] {
		at := q.spec.positions.keys["include"]
		planned, err := p.initialTrial(q, 0, 0)
		if exhausted := (*drawsExhaustedError)(nil); errors.As(err, &exhausted) && exhausted.excludesAll {
			return p.spec.errorAt(at, "include: %s excludes the configuration", exhausted.constraint.subject)
		}
		if err != nil {
			return p.spec.errorAt(at, "include: %v", err)
		}
		if !p.spec.Method.IsAdaptive() {
			continue
		}
		axes, space := p.spec.Space.searchAxes()
		if _, inside := p.pointOf(axes, space, planned.Params); !inside {
			return p.spec.errorAt(at, "include: the configuration has a value outside the search space, which method %s cannot use; hint: add the value to the parameter, or widen its range", p.spec.Method)
		}
	}
	return nil
}

// initialTrial computes the trial with this index at a point of include. A search that promotes gives it a budget, by its rung.
func (p *Plan) initialTrial(q *Plan, index int64, rung int) (sweeps.PlannedTrial, error) {
	e := newEvaluator(q.spec.Space)
	if b := q.spec.Budget; b != nil {
		e.set(b.param, b.Rungs[rung])
	}
	if err := q.drawInto(e, 0); err != nil {
		return sweeps.PlannedTrial{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	params := q.trialParams(e, index)
	planned := sweeps.PlannedTrial{Index: index, ID: p.trialID(params, index/p.repeat), Params: params, Why: "a configuration from include"}
	if q.isBaseline {
		planned.Why = baselineReason
	}
	return planned, nil
}

// nextInitialPlan returns the first point of include that none of the trials has; nil if there is none.
func (p *Plan) nextInitialPlan(trials []*sweeps.Trial) *Plan {
	for _, q := range p.subplans {
		if !slices.ContainsFunc(trials, func(t *sweeps.Trial) bool { return q.matchesConstants(t.Params) }) {
			return q
		}
	}
	return nil
}

// matchesConstants reports whether a trial has the values that are fixed in the plan's file.
func (p *Plan) matchesConstants(params sweeps.Params) bool {
	if p.isBaseline {
		return p.spec.IsBaseline(params)
	}
	for i, q := range p.spec.Space.params {
		isBudget := p.spec.Budget != nil && p.spec.Budget.param == i
		if q.dist != Constant || isBudget {
			continue
		}
		if v, has := params.Get(q.name()); has && !equalValues(v, q.values[0]) {
			return false
		}
	}
	return true
}
