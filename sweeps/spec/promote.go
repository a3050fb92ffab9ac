package spec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"swath/sweeps"
	"swath/sweeps/search"
)

// This file connects trials to the rules of package search that promote. search/promote.go defines rung, run and lineage.

// proposeMultiFidelity computes the next trial of a search that promotes, from its trials so far. It fails with [ErrSearchExhausted] if
// no trial is left. It fails with [sweeps.ErrNotYet] if the choice depends on a trial that has not ended. For leaderRung, see rungOfDueLeaders.
func (p *Plan) proposeMultiFidelity(index int64, trials []*sweeps.Trial, earlier priorTrials, leaderRung int) (sweeps.PlannedTrial, error) {
	runs, trialOfRun, lineageCount := p.runsOf(trials)
	hasUnfinished := slices.ContainsFunc(runs, func(r search.Run) bool { return !r.Ended })
	var stalled error // a search without patience starts no new configurations, but still promotes
	if p.nextInitialPlan(trials) == nil {
		stalled = p.checkPatience(trials)
	}
	decision, ok := p.spec.promoter().Next(runs, stalled == nil)
	if leaderRung != noRung {
		leader, _ := search.Leader(runs, len(p.spec.Budget.Rungs), leaderRung)
		ok = leader >= 0
		decision = search.Decision{Rung: leaderRung + 1, LineageRun: leader, SourceRun: leader, Reason: "it leads, and the rest of run_cap is needed to train a leader to the full length"}
	}
	if ok && decision.SourceRun < 0 { // a new point
		planned, err := p.startLineage(index, decision.Rung, lineageCount, trials, earlier)
		if !errors.Is(err, ErrSearchExhausted) {
			planned.Lineage = &sweeps.Lineage{First: index, Parent: index}
			planned.Why = decision.Reason + planned.Why
			if p.spec.IsBaseline(planned.Params) {
				planned.Why = baselineReason
			}
			return planned, err
		}
		decision, ok = p.spec.promoter().Next(runs, false) // no new point is left, but a promotion may be
	}
	if !ok && hasUnfinished {
		return sweeps.PlannedTrial{}, sweeps.ErrNotYet
	}
	if !ok {
		return sweeps.PlannedTrial{}, cmp.Or(stalled, ErrSearchExhausted)
	}
	return p.continueTrial(index, decision, trialOfRun[decision.LineageRun], trialOfRun[decision.SourceRun], findFailedResume(trials))
}

// runsOf converts trials to runs. It also returns the trial of each run, and how many lineages have begun.
func (p *Plan) runsOf(trials []*sweeps.Trial) (runs []search.Run, trialOfRun []*sweeps.Trial, lineageCount int64) {
	b := p.spec.Budget
	runOfTrial := map[int64]int{} // positions in runs, by the index of the trial
	for _, t := range trials {
		startsLineage := t.Lineage != nil && t.Lineage.First == t.Index
		if startsLineage {
			lineageCount++
		}
		rung, has := b.rungOf(t.Params)
		if t.Lineage == nil || !has || (startsLineage && p.spec.IsBaseline(t.Params)) {
			continue // the trial is from another version of the file, or is the baseline, which has its full budget at once
		}
		first, known := runOfTrial[t.Lineage.First]
		if startsLineage {
			first = len(runs)
			known = true
		}
		if !known {
			continue
		}
		runOfTrial[t.Index] = len(runs)
		value := p.promotionCost(t)
		trialOfRun = append(trialOfRun, t)
		runs = append(runs, search.Run{Rung: rung, First: first, Ended: t.State.Terminal(), Value: value, Violation: p.spec.MetricConstraints.Violation(t.LastValue)})
	}
	return runs, trialOfRun, lineageCount
}

// findFailedResume returns the promoted trial which showed that the script cannot continue from a checkpoint; nil for none. A failure may have
// other causes, so it counts only if the trial works from the beginning, and if no other promotion has resumed.
func findFailedResume(trials []*sweeps.Trial) (failed *sweeps.Trial) {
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

// promotionCost returns the result by which a trial is ranked; smaller is better. For a population it is the last value,
// since the best one may belong to a state that was discarded. A trial that did not complete its budget has NaN, so it is not promoted.
func (p *Plan) promotionCost(t *sweeps.Trial) float64 {
	o := p.spec.Objective
	switch {
	case t.Completion(o.Name) != sweeps.CompletionFull:
		return math.NaN()
	case p.spec.Method == PBT:
		return o.Goal.Cost(t.Metrics[o.Name].Last)
	}
	return p.cost(t)
}

// startLineage computes the trial with this index at a new point. number counts the new points. It fails with [ErrSearchExhausted]
// if no new point is left.
func (p *Plan) startLineage(index int64, rung int, number int64, trials []*sweeps.Trial, earlier priorTrials) (sweeps.PlannedTrial, error) {
	if p.spec.DefineByRun {
		return p.proposeDefineByRun(index, number, rung, trials, earlier)
	}
	if q := p.nextInitialPlan(trials); q != nil {
		planned, err := p.initialTrial(q, index, rung)
		planned.Why = ": " + planned.Why
		return planned, err
	}
	b := p.spec.Budget
	e := newEvaluator(p.spec.Space)
	e.set(b.param, b.Rungs[rung])
	failed := func(err error) (sweeps.PlannedTrial, error) {
		return sweeps.PlannedTrial{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}

	// The point is an estimate of another sweep, else the sampler's proposal, else a random draw. It stays nil if the draw in e is used as it is.
	why := ", sampled at random"
	var point search.Point
	var axes []axis
	var space search.Space
	var h search.History
	propose := adaptiveMethods[b.Sampler]
	if propose != nil || len(earlier.estimates) > 0 {
		axes, space = p.axesWithBudget(trials)
		h = p.searchHistory(axes, space, trials, noBlock)
		h.TriedPoints = p.firstPointOfEachLineage(axes, space, trials)
		point = p.addPriorToHistory(&h, space, earlier, p.trialLocator(axes, space))
	}
	if point != nil {
		why = ": " + estimateReason
	} else if propose != nil {
		proposal := propose(space, h, p.spec.Seed)
		point = proposal.Point
		if point == nil {
			return failed(ErrSearchExhausted)
		}
		why = ": " + proposal.Reason
	} else if err := p.drawInto(e, number); err != nil {
		return failed(err)
	} else if p.spec.Space.isEnumerable(1) { // in an infinite space no two draws are equal
		axes, space = p.spec.Space.searchAxes()
		h = p.searchHistory(axes, space, nil, noBlock)
		h.TriedPoints = p.firstPointOfEachLineage(axes, space, trials)
		drawn, _ := p.pointOf(axes, space, p.trialParams(e, index))
		point = space.UntriedPoint(drawn, h, p.spec.Seed)
		if point == nil {
			return failed(ErrSearchExhausted)
		}
	}
	if point != nil {
		p.setEvaluatorToPoint(e, axes, point)
		if err := e.deriveAll(); err != nil {
			return failed(err)
		}
	}
	params := p.trialParams(e, index)
	return sweeps.PlannedTrial{Index: index, ID: p.trialID(params, index), Params: params, Why: why}, nil
}

// firstPointOfEachLineage returns the points at which a lineage begins.
func (p *Plan) firstPointOfEachLineage(axes []axis, space search.Space, trials []*sweeps.Trial) (points []search.Point) {
	for _, t := range trials {
		if t.Lineage == nil || t.Lineage.First != t.Index {
			continue
		}
		if point, inside := p.pointOf(axes, space, t.Params); inside {
			points = append(points, point)
		}
	}
	return points
}

// axesWithBudget returns the dimensions of the space, with the budget as the last one. So a model learns from training runs of
// all lengths. It aims at the largest budget that several trials have had.
func (p *Plan) axesWithBudget(trials []*sweeps.Trial) ([]axis, search.Space) {
	const several = 2
	b := p.spec.Budget
	ended := make([]int, len(b.Rungs))
	for _, t := range trials {
		if rung, ok := b.rungOf(t.Params); ok && t.State.Terminal() {
			ended[rung]++
		}
	}
	top := len(b.Rungs) - 1
	for top > 0 && ended[top] < several {
		top--
	}
	axes, space := p.spec.Space.searchAxes()
	return append(axes, axis{param: b.param, budget: b.Rungs}), append(space, search.Dimension{
		Name: b.Parameter, Low: asNumber(b.Rungs[0]), High: asNumber(b.Rungs[len(b.Rungs)-1]), Log: true, Aim: asNumber(b.Rungs[top]),
	})
}

// previewLineageStart computes the trial with this index as if no trial before it were promoted.
func (p *Plan) previewLineageStart(index int64) (sweeps.PlannedTrial, error) {
	rung, ok := p.spec.Budget.startingRung(p.spec.Method, max(index-p.spec.baselineCount(), 0))
	if !ok {
		return sweeps.PlannedTrial{}, fmt.Errorf("trial %d of sweep %s: %w: it continues an earlier trial", index, p.spec.Name, sweeps.ErrExcluded)
	}
	var before []*sweeps.Trial
	for i := int64(0); i < index && index < maxKnownInAdvance; i++ {
		planned, err := p.startLineage(i, rung, i, before, priorTrials{})
		if err != nil {
			return sweeps.PlannedTrial{}, err
		}
		before = append(before, &sweeps.Trial{TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, Lineage: &sweeps.Lineage{First: i, Parent: i}})
	}
	planned, err := p.startLineage(index, rung, index, before, priorTrials{})
	if errors.Is(err, ErrSearchExhausted) && index == 0 {
		return planned, fmt.Errorf("sweep %s: %w", p.spec.Name, errNoneAllowed)
	}
	return planned, err
}

// maxKnownInAdvance limits how many new points are known before there are results. Further points are examples.
const maxKnownInAdvance = 100

// continueTrial computes the trial with this index that continues another one with a larger budget. It joins the lineage of predecessor,
// and takes the parameters and the checkpoint of from. The two differ only in population-based training.
func (p *Plan) continueTrial(index int64, decision search.Decision, predecessor, from, failedResume *sweeps.Trial) (sweeps.PlannedTrial, error) {
	b := p.spec.Budget
	e := newEvaluator(p.spec.Space)
	e.set(b.param, b.Rungs[decision.Rung])
	for i, q := range p.spec.Space.params {
		if !q.isChosenByMethod() {
			continue
		}
		if q.zipMembers != nil {
			row, _ := q.findZipRow(from.Params)
			e.set(i, int64(row))
		} else if v, has := from.Params.Get(q.name()); has {
			e.set(i, v)
		}
	}
	if decision.Explore {
		p.perturbParameters(e, index, from.Params)
	}
	if err := e.deriveAll(); err != nil {
		return sweeps.PlannedTrial{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	params := p.trialParams(e, index)
	p.inheritSuggestions(params, from, decision.Explore, index)
	planned := sweeps.PlannedTrial{
		Index: index, ID: p.trialID(params, index), Params: params,
		Lineage: &sweeps.Lineage{First: predecessor.Lineage.First, Parent: from.Index},
	}
	how := fmt.Sprintf("it starts from scratch, because trial %d left no checkpoint", from.Index)
	switch {
	case !p.spec.promotionResumes(params):
		how = "it starts from scratch"
	case failedResume != nil:
		how = fmt.Sprintf("it starts from scratch, because trial %d could not continue from its checkpoint", failedResume.Index)
	case from.ResumePoint() >= 0:
		if p.spec.Method != PBT { // a population's history of parameters cannot be repeated from the beginning
			planned.Lineage.Resume = sweeps.ResumeExpected
		}
		c := from.Checkpoints[from.ResumePoint()]
		c.Attempt = 0
		planned.Checkpoint = &c
		how = fmt.Sprintf("it resumes from the checkpoint of step %d", c.Step)
	}
	value, _ := b.formatValueOf(predecessor)
	planned.Why = fmt.Sprintf("trial %d, with %s %s, was %s; ", predecessor.Index, b.Parameter, value, decision.Reason)
	if decision.Explore {
		planned.Why += fmt.Sprintf("trial %d, one of the best, takes its place%s; ", from.Index, p.describeChanges(from.Params, params))
	}
	planned.Why += how
	return planned, nil
}

// perturbParameters sets an evaluator to a point near the point of a trial.
func (p *Plan) perturbParameters(e *evaluator, index int64, params sweeps.Params) {
	const tries = 100
	axes, space := p.spec.Space.searchAxes()
	point, inside := p.pointOf(axes, space, params)
	if !inside {
		return // the trial is from another version of the file
	}
	excluded := p.searchHistory(axes, space, nil, noBlock).IsExcluded
	for try := range tries {
		if neighbor := space.Perturb(point, p.spec.Seed, int(index)+try<<32); excluded == nil || !excluded(neighbor) {
			p.setEvaluatorToPoint(e, axes, neighbor)
			return
		}
	}
}

// describeChanges describes the differences between two trials in the parameters that the file varies.
func (p *Plan) describeChanges(from, to sweeps.Params) string {
	var list []string
	for _, q := range p.spec.Space.params {
		if q.dist == Constant || q.zipMembers != nil || q.isComputed() {
			continue
		}
		before, had := from.Get(q.name())
		after, has := to.Get(q.name())
		switch {
		case had && has && !identicalValues(before, after):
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

// formatValueOf is the budget that a trial had, as text.
func (b *Budget) formatValueOf(t *sweeps.Trial) (string, bool) {
	v, has := t.Params.Get(b.Parameter)
	return sweeps.FormatValue(v), has
}
