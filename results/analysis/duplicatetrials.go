package analysis

import (
	"cmp"
	"maps"
	"slices"

	"swath/results"
	"swath/sweeps"
)

// failedTransiently is [sweeps.Trial.FailedTransiently] for a row.
func failedTransiently(r *results.Row) bool {
	return r.State == sweeps.TrialFailed && r.Outcome().IsTransient()
}

// findRedundantTrials returns the trials that another trial with identical parameters stands for, so that they do not look like seeds. Those are
// transient failures, added seeds that the script has rejected, and exact copies of a result. If any identical trials disagree, the script is not deterministic, so equal results
// are measurements of their own. keys has the configuration of each row.
func (p *partRanking) findRedundantTrials(rows []results.Row, keys []string) map[*results.Row]bool {
	redundant := map[*results.Row]bool{}
	var copies []*results.Row
	deterministic := true
	for _, twins := range p.identicalTrials(rows, keys, slices.Concat(p.roles.average, p.roles.budgetParams)) {
		var first *results.Row
		var result float64
		for _, r := range twins {
			v, ok := p.resultOf(r)
			switch {
			case failedTransiently(r):
				redundant[r] = true
			case !ok || r.IsStoppedEarly(): // no complete result to compare
			case first == nil:
				first, result = r, v
			default:
				copies = append(copies, r)
				deterministic = deterministic && v == result && r.Violation == first.Violation && maps.Equal(r.Best, first.Best)
			}
		}
		if !slices.ContainsFunc(twins, func(r *results.Row) bool { return !redundant[r] }) {
			delete(redundant, twins[0]) // all failed transiently, so one stands for the rest
		}
	}
	for _, r := range copies {
		redundant[r] = deterministic
	}
	takesSeed := slices.ContainsFunc(rows, func(r results.Row) bool { return r.Origin == sweeps.OriginRepeated && r.State == sweeps.TrialFinished })
	for i := range rows {
		if r := &rows[i]; !takesSeed && r.Origin == sweeps.OriginRepeated && sweeps.MayHaveRejectedSeed(r.State, r.Outcome(), len(r.Metrics)) {
			redundant[r] = true
		}
	}
	for _, r := range p.seedsThatCopyFoldResults(rows, keys) {
		redundant[r] = true
		p.ignoredSeeds = true
	}
	return redundant
}

// seedsThatCopyFoldResults returns the trials with added seeds if each has exactly the result of its fold's first trial, because the script ignores the
// seed. The folds still differ, so the copies would pass for measurements, and narrow the intervals.
func (p *partRanking) seedsThatCopyFoldResults(rows []results.Row, keys []string) (copies []*results.Row) {
	if p.averagedParams == nil || !slices.ContainsFunc(rows, func(r results.Row) bool { return r.Origin == sweeps.OriginRepeated }) {
		return nil
	}
	for _, seeds := range p.identicalTrials(rows, keys, p.roles.foldAndBudgetParams()) {
		seeds = slices.DeleteFunc(seeds, func(r *results.Row) bool { _, ok := p.resultOf(r); return !ok || r.IsStoppedEarly() })
		for i, r := range seeds {
			if !maps.Equal(r.Best, seeds[0].Best) || r.Metrics[p.metric] != seeds[0].Metrics[p.metric] || r.Violation != seeds[0].Violation {
				return nil
			}
			if i > 0 && r.Origin == sweeps.OriginRepeated {
				copies = append(copies, r)
			}
		}
	}
	return copies
}

// identicalTrials returns the groups of two or more trials of a configuration that agree in the other parameters, each in order of index.
func (p *partRanking) identicalTrials(rows []results.Row, keys, others []string) map[int][]*results.Row {
	if p.file.ChangesParametersDuringTraining() { // the result of a member of a population depends on its whole history
		return nil
	}
	first := make(map[[2]string]int, len(rows))
	groups := map[int][]*results.Row{}
	for i := range rows {
		key := [2]string{keys[i], paramValuesKey(rows[i].Params, others...)}
		switch at, seen := first[key]; {
		case !seen:
			first[key] = i
		case groups[at] == nil:
			groups[at] = []*results.Row{&rows[at], &rows[i]}
		default:
			groups[at] = append(groups[at], &rows[i])
		}
	}
	for _, group := range groups {
		slices.SortStableFunc(group, func(a, b *results.Row) int { return cmp.Compare(a.Index, b.Index) })
	}
	return groups
}
