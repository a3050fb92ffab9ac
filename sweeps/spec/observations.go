package spec

import (
	"math"

	"swath/sweeps"
	"swath/sweeps/search"
)

// This file turns trials into the results that a search learns from.

// locate finds the point of a trial; false if it lies outside of the space.
func (p *Plan) locate(axes []axis, space search.Space, params sweeps.Params) (search.Point, bool) {
	point := make(search.Point, len(space))
	for i, a := range axes {
		if a.progress != nil {
			point[i] = 1
			continue
		}
		x, ok := a.coordinate(p.spec.Space.params[a.param], params)
		if !ok || space[i].Choices == 0 && (x < space[i].Low || x > space[i].High) {
			return nil, false
		}
		point[i] = x
	}
	if !space.Has(point) { // a trial of another sweep may lack a parameter that exists here
		return nil, false
	}
	return point, true
}

// history returns what the search can learn from the trials so far, without the trials of point `but`. The trials of
// a point that is repeated count as one, with the mean of their results.
func (p *Plan) history(axes []axis, space search.Space, trials []*sweeps.Trial, but int64) search.History {
	type group struct {
		point   search.Point
		ended   []search.Result
		running bool
	}
	var order []int64
	groups := map[int64]*group{}
	for _, t := range trials {
		number := t.Index / p.repeat
		if number == but {
			continue
		}
		g := groups[number]
		if g == nil {
			point, inside := p.locate(axes, space, t.Params)
			if !inside {
				continue // the trial is from another version of the file
			}
			if last := len(axes) - 1; last >= 0 && axes[last].progress != nil {
				point[last] = axes[last].progress(t)
			}
			g = &group{point: point}
			groups[number] = g
			order = append(order, number)
		}
		value, ended := p.result(t)
		g.running = g.running || !ended
		if ended && !missing(t) { // else the model expects what the other trials say
			g.ended = append(g.ended, search.Result{Value: value, Costs: p.costs(t), Over: p.over(t)})
		}
	}
	e := newEvaluator(p.spec.Space)
	h := search.History{Excluded: func(point search.Point) bool {
		p.place(e, axes, point)
		by, err := e.firstFalse(p.spec.Space.constraints)
		return by != nil || err != nil
	}}
	if len(p.spec.Space.constraints) == 0 {
		h.Excluded = nil
	}
	for _, number := range order {
		if g := groups[number]; len(g.ended) > 0 && !g.running {
			h.Finished = append(h.Finished, search.Mean(g.point, g.ended))
		} else {
			h.Running = append(h.Running, g.point)
		}
	}
	return h
}

// missing reports whether a trial has ended without saying anything about its parameters.
func missing(t *sweeps.Trial) bool { return t.Discarded() || t.FailedTransiently() }

// costs returns, for a search with several goals, the best value that a trial reported for each goal; smaller is
// better. The costs of a failed trial are NaN.
func (p *Plan) costs(t *sweeps.Trial) (costs []float64) {
	for _, goal := range p.spec.Front() {
		cost := math.NaN()
		if summary, has := t.Metrics[goal.Name]; has && t.State != sweeps.TrialFailed {
			best, _ := summary.Best(goal.Goal)
			cost = goal.Goal.Cost(best)
		}
		costs = append(costs, cost)
	}
	return costs
}

// over returns, for each metric constraint, how far a trial lies beyond it.
func (p *Plan) over(t *sweeps.Trial) []float64 {
	out := make([]float64, len(p.spec.Limits))
	for i, l := range p.spec.Limits {
		out[i] = l.Over(t.LastValue(l.Metric))
	}
	return out
}

// result returns the best value of the objective that a trial reported; smaller is better. The result of a failed
// trial is NaN, as of a training that diverged, so the search keeps away from its point.
func (p *Plan) result(t *sweeps.Trial) (value float64, ended bool) {
	if !t.State.Terminal() {
		return 0, false
	}
	o := p.spec.Objective
	summary, has := t.Metrics[o.Name]
	if !has || t.State == sweeps.TrialFailed {
		return math.NaN(), true
	}
	best, _ := summary.Best(o.Goal)
	if o.Goal == sweeps.Maximize {
		best = -best
	}
	return best, true
}
