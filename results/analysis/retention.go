package analysis

import (
	"cmp"
	"slices"

	"swath/results"
	"swath/sweeps"
)

// mostContenders is how many models of each part are kept beside the winner's.
const mostContenders = 5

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

// JudgeModels decides which of the stored models of finished trials are kept. For each part, these are the best model of the winner,
// or of each configuration on the Pareto front, and those of a few contenders, in this order:
//
//  1. the best of the configurations that have all their trials;
//  2. the leader by last value, because a trial's model is usually that of its last step;
//  3. the best configuration that a user extended, because its model is what the user asked for;
//  4. configurations that still lack trials;
//  5. configurations that are not significantly worse than the winner, if seeds can be added.
//
// A configuration is represented by its best trial that has a stored model.
func (r Ranking) JudgeModels(stored []int64) map[int64]Verdict {
	verdicts := make(map[int64]Verdict, len(stored))
	for _, index := range stored {
		verdicts[index] = Undecided
	}
	for _, part := range r.parts() {
		part.judgeModels(verdicts)
	}
	return verdicts
}

func (c *Conclusion) judgeModels(verdicts map[int64]Verdict) {
	bestStored := func(trials []rankedTrial) (int64, bool) {
		for _, t := range trials {
			if _, is := verdicts[t.index]; is {
				return t.index, true
			}
		}
		return 0, false
	}
	kept, limit := map[int64]Verdict{}, 1
	keep := func(trials []rankedTrial, v Verdict) {
		if index, is := bestStored(trials); is && len(kept) < limit {
			kept[index] = max(kept[index], v)
		}
	}
	for _, s := range c.Settings {
		keep(s.ranked, Leads)
	}
	if len(kept) == 0 {
		return
	}
	// An incomplete configuration may lead by a lucky seed, so the complete ones are also ranked on their own.
	incomplete, complete := c.splitByCompleteness()
	limit += len(c.Tradeoffs) + len(complete.Tradeoffs)
	for _, s := range slices.Concat(c.Tradeoffs, complete.Tradeoffs) {
		keep(s.ranked, Undecided)
	}
	limit = len(kept) + mostContenders
	if len(complete.Settings) > 0 {
		keep(complete.Settings[0].ranked, Undecided)
	}
	for _, ranking := range []*Conclusion{complete, c} {
		if len(ranking.compared) > 0 && c.Goals == nil {
			byLast := slices.Clone(ranking.leaderByLastValue().ranked)
			slices.SortStableFunc(byLast, func(a, b rankedTrial) int { return cmp.Compare(a.lastCost, b.lastCost) })
			keep(byLast, Undecided)
		}
	}
	if s := c.bestExtension(); s != nil {
		keep(s.ranked, Undecided)
	}
	for _, s := range incomplete {
		if s.Over == 0 {
			keep(s.ranked, Undecided)
		}
	}
	if c.Goals == nil && !complete.IdenticalSeeds && c.takesSeeds() {
		for _, s := range complete.compared {
			if s.Rival {
				keep(s.ranked, Undecided)
			}
		}
	}
	// The only reason to delete a model is that the ranking has placed its trial behind a stored one.
	placed := make(map[int64]bool, len(verdicts))
	for _, s := range c.Settings {
		for _, index := range slices.Concat(s.Trials, s.OtherTrials) {
			if _, isStored := verdicts[index]; isStored {
				placed[index] = true
			}
		}
	}
	for i := range c.rows {
		r := &c.rows[i]
		if !placed[r.Index] || r.State != sweeps.TrialFinished { // a discarded trial keeps its model for `discard --undo`
			continue
		}
		verdict, isKept := kept[r.Index]
		if !isKept {
			verdict = Beaten
		}
		verdicts[r.Index] = verdict
	}
}

// bestExtension returns the best configuration that a user added by changing parameters, or nil.
func (c *Conclusion) bestExtension() *Setting {
	extended := map[int64]bool{}
	for i := range c.rows {
		if r := &c.rows[i]; r.Origin.Extends() {
			extended[r.Index] = true
		}
	}
	if at := slices.IndexFunc(c.Settings, func(s *Setting) bool { return extended[s.Trials[0]] }); at >= 0 {
		return c.Settings[at]
	}
	return nil
}

// splitByCompleteness returns the configurations with a result that may get more, the best first, and the ranking without them.
func (c *Conclusion) splitByCompleteness() (incomplete []*Setting, complete *Conclusion) {
	open := map[int64]bool{} // a failed or cancelled trial may be rerun
	for i := range c.rows {
		if r := &c.rows[i]; r.State != sweeps.TrialFinished && !r.Discarded() {
			open[r.Index] = true
		}
	}
	planned, keys := int(c.file.PlannedTrials()), map[string]bool{}
	for _, s := range withResult(c.Settings) {
		trials := slices.Concat(s.Trials, s.OtherTrials)
		lacksTrials := len(s.Trials) < planned && (c.race == nil || !c.file.SettlesFinalists())
		if lacksTrials || slices.ContainsFunc(trials, func(index int64) bool { return open[index] }) {
			incomplete, keys[c.roles.key(s.Params)] = append(incomplete, s), true
		}
	}
	if incomplete == nil {
		return nil, c
	}
	rest := slices.DeleteFunc(slices.Clone(c.rows), func(r results.Row) bool { return keys[c.roles.key(r.Params)] })
	return incomplete, rank(c.Metric, c.file, rest, c.roles, c.For)
}

// takesSeeds reports whether extend or settle can repeat the sweep's configurations with other seeds.
func (c *Conclusion) takesSeeds() bool {
	return !c.file.Method.Promotes() && c.file.SeedParameters() != nil && c.file.CannotAddSeeds() == ""
}
