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

// starts makes the plans of the points with which the sweep begins.
func (p *Plan) starts() error {
	if p.spec.Baseline != nil {
		q, err := p.spec.baselinePlan()
		if err != nil {
			return err
		}
		p.more = append(p.more, q)
	}
	for _, block := range p.spec.Include {
		q, err := block.plan()
		if err != nil {
			return err
		}
		p.more = append(p.more, q)
	}
	return nil
}

// checkStarts checks that there are trials at the points with which the sweep begins, and that the search can learn
// from them.
func (p *Plan) checkStarts() error {
	for _, q := range p.more[p.spec.baselines():] {
		at := q.spec.places.keys["include"]
		planned, err := p.begin(q, 0, 0)
		if none := (*exhausted)(nil); errors.As(err, &none) && none.alone {
			return p.spec.errorAt(at, "include: %s excludes the configuration", none.by.owner)
		}
		if err != nil {
			return p.spec.errorAt(at, "include: %v", err)
		}
		if !p.spec.Method.Searches() {
			continue
		}
		axes, space := p.spec.Space.axes()
		if _, inside := p.locate(axes, space, planned.Params); !inside {
			return p.spec.errorAt(at, "include: the configuration has a value outside the search space, which method %s cannot use; hint: add the value to the parameter, or widen its range", p.spec.Method)
		}
	}
	return nil
}

// begin computes the trial with this index at a point of include. A search that promotes gives it a budget, by its rung.
func (p *Plan) begin(q *Plan, index int64, rung int) (sweeps.Planned, error) {
	e := newEvaluator(q.spec.Space)
	if b := q.spec.Budget; b != nil {
		e.set(b.param, b.Rungs[rung])
	}
	if err := q.drawTo(e, 0); err != nil {
		return sweeps.Planned{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	params := q.params(e, index)
	planned := sweeps.Planned{Index: index, ID: p.id(params, index/p.repeat), Params: params, Why: "a configuration from include"}
	if q.baseline {
		planned.Why = whyBaseline
	}
	return planned, nil
}

// nextStart returns the first point of include that none of the trials has; nil if there is none.
func (p *Plan) nextStart(trials []*sweeps.Trial) *Plan {
	for _, q := range p.more {
		if !slices.ContainsFunc(trials, func(t *sweeps.Trial) bool { return q.fixes(t.Params) }) {
			return q
		}
	}
	return nil
}

// fixes reports whether a trial has the values that are fixed in the plan's file.
func (p *Plan) fixes(params sweeps.Params) bool {
	if p.baseline {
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
