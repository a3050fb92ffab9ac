package analysis

import (
	"cmp"
	"math"
	"slices"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// partRanking ranks the configurations of one part of a sweep, such as one dataset. If a sweep has several parts, the root has only
// the field parts and the counts of trials. A summary names the configurations, but changes no order or result.
type partRanking struct {
	file           *spec.Spec
	rows           []results.Row
	roles          roles
	metric         string
	goal           sweeps.Goal        // empty if the metric has none; there are then only means
	objectives     []sweeps.Objective // nil unless there are several
	averagedParams []string           // the parameters that are averaged over, other than the seed
	valuesAtStep   map[int64]float64  // values at one step, by trial, which count instead of the results

	parts          []*partRanking
	configurations []*Configuration // the best first, then those that violate a metric constraint, then those without a result
	feasible       []*Configuration // those with a result that meet the metric constraints; after settling, only those that can win
	front          []*Configuration // the Pareto front, if there are several objectives
	noise          *noiseModel      // nil without a result

	race       *race            // nil unless settling has added trials
	beforeRace []*Configuration // the configurations before adoptRace replaced them; nil if it has not
	overtaken  bool             // a later extension has beaten the winner of the race

	stoppedCount        int     // trials that were stopped early
	allStopped          bool    // all trials with a result were stopped early, so their values count
	rankedStoppedCount  int     // stopped trials that count, because they had already beaten the complete ones
	commonStep          int64   // the last step that all trials reached, if some were stopped early; else 0
	budget              float64 // the largest budget with which a multi-fidelity search itself has got a result
	bestDiffersFromLast bool    // the best value of some trial is not its last value
	ignoredSeeds        bool    // added seeds only copied the results of folds
}

// rank ranks the trials of a sweep, or of one of its parts, by a metric.
func rank(metric string, file *spec.Spec, rows []results.Row, r roles) *partRanking {
	p := newPartRanking(metric, file, rows, r)
	if parts := r.splitIntoParts(rows); parts != nil {
		for _, part := range parts {
			p.parts = append(p.parts, rank(metric, file, part, r))
		}
		p.orderParts()
		return p
	}

	rankedRows := p.extractRace(p.bestLengths())
	p.configurations = p.rankCandidates(rankedRows)
	valued := withResult(p.configurations)
	if len(valued) == 0 {
		return p
	}
	p.feasible = slices.DeleteFunc(slices.Clone(valued), func(s *Configuration) bool { return s.InfeasibleTrials > 0 })
	if p.goal != "" {
		compareWithLeader(valued, p.goal, len(valued)-1, count(p.configurations, (*Configuration).isPruned))
		p.findFront()
		p.adoptRace()
		p.attachTrialsOutsideMeans()
	}
	return p
}

// newPartRanking returns a ranking that has counted its trials, but has no configurations yet.
func newPartRanking(metric string, file *spec.Spec, rows []results.Row, r roles) *partRanking {
	p := &partRanking{file: file, rows: rows, roles: r, metric: metric, goal: results.GoalsOf(file)[metric], averagedParams: r.namesWithRole(spec.Average)}
	if objectives := file.Objectives(); len(objectives) > 1 {
		p.objectives = objectives
	}
	p.countTrials()
	return p
}

// rerankWithout ranks the trials again, without the configurations that have the given keys.
func (p *partRanking) rerankWithout(keys map[string]bool) *partRanking {
	rest := slices.DeleteFunc(slices.Clone(p.rows), func(r results.Row) bool { return keys[p.roles.configurationKey(r.Params)] })
	return rank(p.metric, p.file, rest, p.roles)
}

// rerankAtStep ranks the configurations by the trials' values at a step that all of them reached, so trials that were stopped early count.
func (p *partRanking) rerankAtStep(values map[int64]float64) *partRanking {
	early := &partRanking{file: p.file, roles: p.roles, metric: p.metric, goal: p.goal, valuesAtStep: values, allStopped: true}
	early.configurations = early.rankConfigurations(p.rows)
	return early
}

// partsOrSelf returns the parts, or p itself if there are none.
func (p *partRanking) partsOrSelf() []*partRanking {
	if p.parts != nil {
		return p.parts
	}
	return []*partRanking{p}
}

// isUnpromoted reports whether a multi-fidelity search gave the trial a smaller budget than its best trials.
func (p *partRanking) isUnpromoted(r *results.Row) bool { return p.roles.budget(r) < p.budget }

// bestLengths drops the trials of a multi-fidelity search that another length of their configuration supersedes. Within the search, the longest
// counts. Beyond it, the best does, so that extend cannot make a configuration or the winner worse.
func (p *partRanking) bestLengths() []results.Row {
	isBeyond := func(r results.Row) bool { return p.roles.budget(&r) > p.budget }
	if p.goal == "" || !slices.ContainsFunc(p.rows, isBeyond) {
		return p.roles.dropSupersededTrials(p.rows)
	}
	var kept []results.Row
	for _, rows := range groupBy(p.rows, func(r results.Row) string { return p.roles.configurationKey(r.Params) }) {
		best, bestCost := p.roles.dropSupersededTrials(rows), math.Inf(1)
		for _, ofLength := range groupBy(rows, func(r results.Row) string { return sweeps.FormatValue(p.roles.budget(&r)) }) {
			var costs []float64
			for i := range ofLength {
				if v, has := ofLength[i].FeasibleResult(p.metric); has && !p.isUnpromoted(&ofLength[i]) && !ofLength[i].IsStoppedEarly() {
					costs = append(costs, p.goal.Cost(v))
				}
			}
			if cost := MeanOf(costs, "").Value; len(costs) > 0 && cost < bestCost {
				best, bestCost = ofLength, cost
			}
		}
		kept = append(kept, best...)
	}
	return kept
}

// countTrials counts the trials that were stopped early, and finds how far the trials trained.
func (p *partRanking) countTrials() {
	complete := false
	longest := map[bool]float64{} // by whether extend has made the trial
	for i := range p.rows {
		r := &p.rows[i]
		_, ok := p.resultOf(r)
		switch {
		case r.HasDiverged(p.metric): // whatever stopped it
		case r.IsStoppedEarly():
			p.stoppedCount++
			isShortest := p.commonStep == 0 || r.LastStep < p.commonStep
			if ok && isShortest {
				p.commonStep = r.LastStep
			}
		case ok:
			complete = true
			longest[r.Origin.Extends()] = max(longest[r.Origin.Extends()], p.roles.budget(r))
		}
	}
	p.budget = cmp.Or(longest[false], longest[true])
	p.allStopped = !complete && p.stoppedCount > 0
}

// resultOf returns the trial's result: the best value of a metric with a goal, the last value of another one.
func (p *partRanking) resultOf(r *results.Row) (float64, bool) {
	if p.valuesAtStep != nil {
		_, ok := r.Result(p.metric)
		v, has := p.valuesAtStep[r.Index]
		return v, ok && has && isFinite(v)
	}
	if p.goal != "" {
		return r.Result(p.metric)
	}
	v, has := r.Metrics[p.metric]
	return v, has && isFinite(v) && r.State == sweeps.TrialFinished
}

// findFront finds the configurations on the Pareto front, in the order of the first goal.
func (p *partRanking) findFront() {
	if len(p.objectives) == 0 {
		return
	}
	costs := make([][]float64, len(p.feasible))
	for i, s := range p.feasible {
		for _, goal := range p.objectives {
			v, has := s.Goals[goal.Name]
			if !has {
				v = NullFloat(math.NaN())
			}
			costs[i] = append(costs[i], goal.Goal.Cost(float64(v)))
		}
	}
	// A mean of surviving seeds may be on the front, but cannot remove a complete configuration from it. Those are ranked first.
	complete := count(p.feasible, func(s *Configuration) bool { return !s.hasSurvivorBias })
	front := slices.Concat(sweeps.ParetoFronts(costs, 1)...)
	if complete < len(costs) {
		front = append(slices.Concat(sweeps.ParetoFronts(costs[:complete], 1)...), slices.DeleteFunc(front, func(i int) bool { return i < complete })...)
		slices.SortStableFunc(front, func(a, b int) int { return cmp.Compare(costs[a][0], costs[b][0]) })
	}
	for _, i := range front {
		p.front = append(p.front, p.feasible[i])
	}
}

// problemKey identifies a part's values of the separate parameters, without the compared ones.
func (p *partRanking) problemKey() string {
	return paramValuesKey(p.rows[0].Params, p.roles.namesWithRole(spec.Separate)...)
}

// orderParts puts the parts of a problem together, the best first.
func (p *partRanking) orderParts() {
	if p.parts == nil || p.roles.comparedParamNames() == nil {
		return
	}
	keys := map[*partRanking][]float64{}
	for _, part := range p.parts {
		keys[part] = part.winner().sortKey
		if keys[part] == nil {
			keys[part] = []float64{math.Inf(1)}
		}
	}
	problems := groupBy(p.parts, (*partRanking).problemKey)
	for _, parts := range problems {
		slices.SortStableFunc(parts, func(a, b *partRanking) int { return slices.Compare(keys[a], keys[b]) })
	}
	separate := p.roles.namesWithRole(spec.Separate)
	slices.SortStableFunc(problems, func(a, b []*partRanking) int {
		return compareParams(a[0].rows[0].Params, b[0].rows[0].Params, separate)
	})
	p.parts = slices.Concat(problems...)
}
