package spec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"

	"swath/sweeps"
	"swath/sweeps/search"
)

// This file connects trials to the rules of package search that promote.

// promote computes the next trial of a search that promotes, from its trials so far. It fails with [ErrSearched] if
// no trial is left. It fails with [sweeps.ErrNotYet] if the choice depends on a trial that has not ended.
func (p *Plan) promote(index int64, trials []*sweeps.Trial, earlier prior) (sweeps.Planned, error) {
	b := p.spec.Budget
	var rows []*sweeps.Trial
	var runs []search.Run
	at := map[int64]int{} // positions in runs, by the index of the trial
	outstanding, number := false, int64(0)
	for _, t := range trials {
		startsLineage := t.Lineage != nil && t.Lineage.First == t.Index
		if startsLineage {
			number++
		}
		rung, has := b.rung(t.Params)
		if t.Lineage == nil || !has || (startsLineage && p.spec.IsBaseline(t.Params)) {
			continue // the trial is from another version of the file, or is the baseline, which has its full budget at once
		}
		first, known := at[t.Lineage.First]
		if startsLineage {
			first, known = len(runs), true
		}
		if !known {
			continue
		}
		at[t.Index] = len(runs)
		value, ended := p.reached(t), t.State.Terminal()
		outstanding = outstanding || !ended
		rows, runs = append(rows, t), append(runs, search.Run{Rung: rung, First: first, Ended: ended, Value: value, Violation: p.spec.Limits.Violation(t.LastValue)})
	}
	var stalled error // a search without patience starts no new configurations, but still promotes
	if p.nextStart(trials) == nil {
		stalled = p.stalled(trials)
	}
	turn, is := p.spec.promoter().Next(runs, stalled == nil)
	if is && turn.From < 0 {
		planned, err := p.entry(index, turn.Rung, number, trials, earlier)
		if !errors.Is(err, ErrSearched) {
			planned.Lineage = &sweeps.Lineage{First: index, Parent: index}
			planned.Why = turn.Why + planned.Why
			if p.spec.IsBaseline(planned.Params) {
				planned.Why = whyBaseline
			}
			return planned, err
		}
		turn, is = p.spec.promoter().Next(runs, false)
	}
	if !is && outstanding {
		return sweeps.Planned{}, sweeps.ErrNotYet
	}
	if !is {
		return sweeps.Planned{}, cmp.Or(stalled, ErrSearched)
	}
	return p.continueTrial(index, turn, rows[turn.Of], rows[turn.From], unresumable(trials))
}

// unresumable returns the promoted trial which showed that the script cannot continue from a checkpoint; nil for none. A failure may have
// other causes, so it counts only if the trial works from the beginning, and if no other promotion has resumed.
func unresumable(trials []*sweeps.Trial) (failed *sweeps.Trial) {
	resumed := false
	for _, t := range trials {
		if t.Lineage == nil {
			continue
		}
		switch state := t.Lineage.Resume; {
		case state == sweeps.ResumeIgnored:
			return t
		case state == sweeps.ResumeFailed && t.State != sweeps.TrialFailed:
			failed = cmp.Or(failed, t)
		case state == sweeps.ResumeExpected && t.State == sweeps.TrialFinished:
			resumed = true
		}
	}
	if resumed {
		return nil
	}
	return failed
}

// reached returns the result by which a trial is ranked; smaller is better. For a population it is the last value,
// since the best one may belong to a state that was discarded. A trial that did not complete its budget has NaN, so it is not promoted.
func (p *Plan) reached(t *sweeps.Trial) float64 {
	o := p.spec.Objective
	switch {
	case t.Completion(o.Name) != sweeps.CompletionFull:
		return math.NaN()
	case p.spec.Method == PBT:
		return o.Goal.Cost(t.Metrics[o.Name].Last)
	}
	return p.cost(t)
}

// entry computes the trial with this index at a new point. number counts the new points. It fails with [ErrSearched]
// if no new point is left.
func (p *Plan) entry(index int64, rung int, number int64, trials []*sweeps.Trial, earlier prior) (sweeps.Planned, error) {
	if p.spec.DefineByRun {
		return p.proposeByRun(index, number, rung, trials, earlier)
	}
	if q := p.nextStart(trials); q != nil {
		planned, err := p.begin(q, index, rung)
		planned.Why = ": " + planned.Why
		return planned, err
	}
	b := p.spec.Budget
	e := newEvaluator(p.spec.Space)
	e.set(b.param, b.Rungs[rung])
	failed := func(err error) (sweeps.Planned, error) {
		return sweeps.Planned{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	why := ", sampled at random"
	var point search.Point
	var axes []axis
	var space search.Space
	var h search.History
	propose := searches[b.Sampler]
	if propose != nil || len(earlier.estimates) > 0 {
		axes, space = p.lengths(trials)
		h = p.history(axes, space, trials, noBlock)
		h.Tried = p.entries(axes, space, trials)
		point = p.inform(&h, space, earlier, p.locator(axes, space))
	}
	if point != nil {
		why = ": " + whyEstimate
	} else if propose != nil {
		proposal := propose(space, h, p.spec.Seed)
		point = proposal.Point
		if point == nil {
			return failed(ErrSearched)
		}
		why = ": " + proposal.Why
	} else if err := p.drawTo(e, number); err != nil {
		return failed(err)
	} else if p.spec.Space.countable(1) { // in an infinite space no two draws are equal
		axes, space = p.spec.Space.axes()
		h = p.history(axes, space, nil, noBlock)
		h.Tried = p.entries(axes, space, trials)
		drawn, _ := p.locate(axes, space, p.params(e, index))
		point = space.Fresh(drawn, h, p.spec.Seed)
		if point == nil {
			return failed(ErrSearched)
		}
	}
	if point != nil {
		p.place(e, axes, point)
		if err := e.deriveAll(); err != nil {
			return failed(err)
		}
	}
	params := p.params(e, index)
	return sweeps.Planned{Index: index, ID: p.id(params, index), Params: params, Why: why}, nil
}

// entries returns the points at which a line of trials begins.
func (p *Plan) entries(axes []axis, space search.Space, trials []*sweeps.Trial) (points []search.Point) {
	for _, t := range trials {
		if t.Lineage == nil || t.Lineage.First != t.Index {
			continue
		}
		if point, inside := p.locate(axes, space, t.Params); inside {
			points = append(points, point)
		}
	}
	return points
}

// lengths returns the dimensions of the space, with the budget as the last one. So a model learns from training runs of
// all lengths. It aims at the largest budget that several trials have had.
func (p *Plan) lengths(trials []*sweeps.Trial) ([]axis, search.Space) {
	const several = 2
	b := p.spec.Budget
	ended := make([]int, len(b.Rungs))
	for _, t := range trials {
		if rung, is := b.rung(t.Params); is && t.State.Terminal() {
			ended[rung]++
		}
	}
	top := len(b.Rungs) - 1
	for top > 0 && ended[top] < several {
		top--
	}
	axes, space := p.spec.Space.axes()
	return append(axes, axis{param: b.param, budget: b.Rungs}), append(space, search.Dimension{
		Name: b.Parameter, Low: asNumber(b.Rungs[0]), High: asNumber(b.Rungs[len(b.Rungs)-1]), Log: true, Aim: asNumber(b.Rungs[top]),
	})
}

// expectEntry computes the trial with this index as if no trial before it were promoted.
func (p *Plan) expectEntry(index int64) (sweeps.Planned, error) {
	rung, is := p.spec.Budget.entry(p.spec.Method, max(index-p.spec.baselines(), 0))
	if !is {
		return sweeps.Planned{}, fmt.Errorf("trial %d of sweep %s: %w: it continues an earlier trial", index, p.spec.Name, sweeps.ErrExcluded)
	}
	var before []*sweeps.Trial
	for i := int64(0); i < index && index < mostExpected; i++ {
		planned, err := p.entry(i, rung, i, before, prior{})
		if err != nil {
			return sweeps.Planned{}, err
		}
		before = append(before, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, Lineage: &sweeps.Lineage{First: i, Parent: i}})
	}
	planned, err := p.entry(index, rung, index, before, prior{})
	if errors.Is(err, ErrSearched) && index == 0 {
		return planned, fmt.Errorf("sweep %s: %w", p.spec.Name, errNoneAllowed)
	}
	return planned, err
}

// mostExpected limits how many new points are known before there are results. Further points are examples.
const mostExpected = 100

// continueTrial computes the trial with this index that continues another one with a larger budget.
func (p *Plan) continueTrial(index int64, turn search.Turn, of, from, unresumed *sweeps.Trial) (sweeps.Planned, error) {
	b := p.spec.Budget
	e := newEvaluator(p.spec.Space)
	e.set(b.param, b.Rungs[turn.Rung])
	for i, q := range p.spec.Space.params {
		if !q.isChosenByMethod() {
			continue
		}
		if q.couples != nil {
			row, _ := q.rowOf(from.Params)
			e.set(i, int64(row))
		} else if v, has := from.Params.Get(q.name()); has {
			e.set(i, v)
		}
	}
	if turn.Explore {
		p.explore(e, index, from.Params)
	}
	if err := e.deriveAll(); err != nil {
		return sweeps.Planned{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	params := p.params(e, index)
	p.inherit(params, from, turn.Explore, index)
	planned := sweeps.Planned{
		Index: index, ID: p.id(params, index), Params: params,
		Lineage: &sweeps.Lineage{First: of.Lineage.First, Parent: from.Index},
	}
	how := fmt.Sprintf("it starts from scratch, because trial %d left no checkpoint", from.Index)
	switch {
	case !b.Resume:
		how = "it starts from scratch"
	case unresumed != nil:
		how = fmt.Sprintf("it starts from scratch, because trial %d could not continue from its checkpoint", unresumed.Index)
	case from.ResumePoint() >= 0:
		if p.spec.Method != PBT { // a population's history of parameters cannot be repeated from the beginning
			planned.Lineage.Resume = sweeps.ResumeExpected
		}
		c := from.Checkpoints[from.ResumePoint()]
		c.Attempt = 0
		planned.Checkpoint, how = &c, fmt.Sprintf("it resumes from the checkpoint of step %d", c.Step)
	}
	value, _ := b.value(of)
	planned.Why = fmt.Sprintf("trial %d, with %s %s, was %s; ", of.Index, b.Parameter, value, turn.Why)
	if turn.Explore {
		planned.Why += fmt.Sprintf("trial %d, one of the best, takes its place%s; ", from.Index, p.changed(from.Params, params))
	}
	planned.Why += how
	return planned, nil
}

// explore sets an evaluator to a point near the point of a trial.
func (p *Plan) explore(e *evaluator, index int64, params sweeps.Params) {
	const tries = 100
	axes, space := p.spec.Space.axes()
	point, inside := p.locate(axes, space, params)
	if !inside {
		return // the trial is from another version of the file
	}
	excluded := p.history(axes, space, nil, noBlock).Excluded
	for try := range tries {
		if beside := space.Perturb(point, p.spec.Seed, int(index)+try<<32); excluded == nil || !excluded(beside) {
			p.place(e, axes, beside)
			return
		}
	}
}

// changed describes the differences between two trials in the parameters that the file varies.
func (p *Plan) changed(from, to sweeps.Params) string {
	var list []string
	for _, q := range p.spec.Space.params {
		if q.dist == Constant || q.couples != nil || q.isComputed() {
			continue
		}
		before, had := from.Get(q.name())
		after, has := to.Get(q.name())
		switch {
		case had && has && !same(before, after):
			list = append(list, q.name()+"="+sweeps.ValueText(after, before)+" instead of "+sweeps.ValueText(before, after))
		case has && !had:
			list = append(list, sweeps.ParamText(q.name(), after))
		case had && !has:
			list = append(list, "no "+q.name())
		}
	}
	if len(list) == 0 {
		return ""
	}
	return ", with " + strings.Join(list, ", ")
}

// value is the budget that a trial had, as text.
func (b *Budget) value(t *sweeps.Trial) (string, bool) {
	v, has := t.Params.Get(b.Parameter)
	return sweeps.FormatValue(v), has
}
