package analysis

import (
	"cmp"
	"slices"

	"swath/results"
	"swath/sweeps"
)

// MaxContenders is how many models of each part are kept beside the winner's.
const MaxContenders = 5

// Verdict says what should become of a stored model.
type Verdict int

// The verdicts.
const (
	// Undecided is for models that no stored model is known to beat, and for those that can still win.
	Undecided Verdict = iota
	// Leads is for the best stored model of a part.
	Leads
	// Beaten is for models that can be deleted, because a better one is stored.
	Beaten
)

// DecideModelRetention decides which of the stored models of finished trials are kept. For each part, these are the best model of the winner,
// or of each configuration on the Pareto front, and those of a few contenders, in this order:
//
//  1. the best of the configurations that have all their trials;
//  2. the leader by last value, because a trial's model is usually that of its last step;
//  3. the best configuration that a user extended, because its model is what the user asked for;
//  4. configurations that still lack trials;
//  5. configurations that are not significantly worse than the winner, if seeds can be added.
//
// A configuration is represented by its best trial that has a stored model. An added trial without a result is never beaten.
func (r Ranking) DecideModelRetention(stored []int64) map[int64]Verdict {
	verdicts := make(map[int64]Verdict, len(stored))
	for _, index := range stored {
		verdicts[index] = Undecided
	}
	for _, part := range r.parts() {
		part.judgeModels(verdicts)
	}
	return verdicts
}

// Places returns the place of each ranked trial in its part, from 0: by configuration, and then by the trial's own result.
func (r Ranking) Places() map[int64]int {
	places := map[int64]int{}
	for _, part := range r.parts() {
		next := 0
		for _, s := range part.configurations {
			for _, index := range slices.Concat(s.Trials, s.OtherTrials) {
				places[index] = next + len(s.rankedTrials) // unless it has a result
			}
			for i, t := range s.rankedTrials {
				places[t.index] = next + i
			}
			next += len(s.Trials) + len(s.OtherTrials)
		}
	}
	return places
}

// judgeModels sets the verdicts on the models of one part. verdicts has a key for each trial with a stored model.
func (p *partRanking) judgeModels(verdicts map[int64]Verdict) {
	kept := p.modelsToKeep(verdicts)
	if kept == nil { // no stored model can stand in for the others
		return
	}
	// The only reason to delete a model is that the ranking has placed its trial behind a stored one.
	placed := make(map[int64]bool, len(verdicts))
	for _, s := range p.configurations {
		for _, index := range slices.Concat(s.Trials, s.OtherTrials) {
			if _, isStored := verdicts[index]; isStored {
				placed[index] = true
			}
		}
	}
	for i := range p.rows {
		r := &p.rows[i]
		isFinished := r.State == sweeps.TrialFinished // a discarded trial keeps its model for `discard --undo`
		if !placed[r.Index] || !isFinished || p.isAddedWithoutResult(r) {
			continue
		}
		verdict, isKept := kept[r.Index]
		if !isKept {
			verdict = Beaten
		}
		verdicts[r.Index] = verdict
	}
}

// isAddedWithoutResult reports whether a user added a trial that cannot be compared, such as a final fit without a validation set.
func (p *partRanking) isAddedWithoutResult(r *results.Row) bool {
	isAdded := r.Origin.Extends() || r.Origin == sweeps.OriginRepeated
	lacks := func(o sweeps.Objective) bool {
		_, hasResult := r.Result(o.Name)
		return !hasResult
	}
	return isAdded && (lacks(p.file.Objective) || slices.ContainsFunc(p.objectives, lacks))
}

// modelsToKeep selects among the stored models of one part. It returns nil if none of their trials is ranked.
func (p *partRanking) modelsToKeep(stored map[int64]Verdict) map[int64]Verdict {
	bestStored := func(trials []rankedTrial) (int64, bool) {
		for _, t := range trials {
			if _, isStored := stored[t.index]; isStored {
				return t.index, true
			}
		}
		return 0, false
	}
	kept := map[int64]Verdict{}
	limit := 1 // keep does nothing once so many are kept; raised below for the Pareto front, and then for the contenders
	keep := func(trials []rankedTrial, v Verdict) {
		if index, hasModel := bestStored(trials); hasModel && len(kept) < limit {
			kept[index] = max(kept[index], v)
		}
	}
	for _, s := range p.configurations {
		keep(s.rankedTrials, Leads)
	}
	if len(kept) == 0 {
		return nil
	}

	// An incomplete configuration may lead by a lucky seed, so the complete ones are also ranked on their own.
	incomplete, complete := p.splitByCompleteness()
	limit += len(p.front) + len(complete.front)
	for _, s := range slices.Concat(p.front, complete.front) {
		keep(s.rankedTrials, Undecided)
	}

	// The contenders, in the order that DecideModelRetention lists.
	limit = len(kept) + MaxContenders
	if len(complete.configurations) > 0 {
		keep(complete.configurations[0].rankedTrials, Undecided)
	}
	hasOneObjective := p.objectives == nil
	for _, ranking := range []*partRanking{complete, p} {
		if hasOneObjective && len(ranking.feasible) > 0 {
			byLast := slices.Clone(leaderByLastValue(ranking.feasible, p.goal).rankedTrials)
			slices.SortStableFunc(byLast, func(a, b rankedTrial) int { return cmp.Compare(a.lastCost, b.lastCost) })
			keep(byLast, Undecided)
		}
	}
	if s := p.bestExtension(); s != nil {
		keep(s.rankedTrials, Undecided)
	}
	for _, s := range incomplete {
		if meetsConstraints := s.InfeasibleTrials == 0; meetsConstraints {
			keep(s.rankedTrials, Undecided)
		}
	}
	seedsCanChangeWinner := hasOneObjective && !complete.noise.hasIdenticalSeeds() && p.canAddSeeds()
	if seedsCanChangeWinner {
		for _, s := range complete.feasible {
			if s.IsContender {
				keep(s.rankedTrials, Undecided)
			}
		}
	}
	return kept
}

// bestExtension returns the best configuration that a user added by changing parameters, or nil.
func (p *partRanking) bestExtension() *Configuration {
	extended := map[int64]bool{}
	for i := range p.rows {
		if r := &p.rows[i]; r.Origin.Extends() {
			extended[r.Index] = true
		}
	}
	if at := slices.IndexFunc(p.configurations, func(s *Configuration) bool { return extended[s.Trials[0]] }); at >= 0 {
		return p.configurations[at]
	}
	return nil
}

// splitByCompleteness returns the configurations with a result that may get more, the best first, and the ranking without them.
func (p *partRanking) splitByCompleteness() (incomplete []*Configuration, complete *partRanking) {
	open := map[int64]bool{} // a failed or cancelled trial may be rerun
	for i := range p.rows {
		if r := &p.rows[i]; r.State != sweeps.TrialFinished && !r.IsDiscarded() {
			open[r.Index] = true
		}
	}
	planned := int(p.file.TrialsPerConfiguration())
	keys := map[string]bool{}
	onlyAddedSeedsCount := p.race != nil && p.file.SettlesOnlyFinalists()
	for _, s := range withResult(p.configurations) {
		trials := slices.Concat(s.Trials, s.OtherTrials)
		lacksTrials := len(s.Trials) < planned && !onlyAddedSeedsCount
		hasOpenTrial := slices.ContainsFunc(trials, func(index int64) bool { return open[index] })
		if lacksTrials || hasOpenTrial {
			incomplete = append(incomplete, s)
			keys[p.roles.configurationKey(s.Params)] = true
		}
	}
	if incomplete == nil {
		return nil, p
	}
	return incomplete, p.rerankWithout(keys)
}

// canAddSeeds reports whether extend or settle can repeat the sweep's configurations with other seeds.
func (p *partRanking) canAddSeeds() bool {
	return !p.file.Method.Promotes() && p.file.SeedParameters() != nil && p.file.WhyCannotAddSeeds() == ""
}
