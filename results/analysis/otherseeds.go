package analysis

import (
	"cmp"
	"slices"

	"swath/results"
)

// OtherSeeds returns the trials whose models can stand in for that of a trial, the best first. They have a result, and the same
// configuration, fold and length.
func (r Ranking) OtherSeeds(index int64) (indices []int64) {
	p := r.root
	trial := rowAt(p.rows, index)
	if trial == nil {
		return nil
	}
	configurations, seeds := p.file.Configurations(), changedSeeds(p.file, p.rows)
	foldAndLength := slices.DeleteFunc(slices.Concat(configurations.AveragedParams, configurations.BudgetParams), func(name string) bool {
		return slices.Contains(seeds, name) || slices.Contains(seeds, p.file.RoleOf(name).Follows)
	})
	key := func(row *results.Row) [2]string {
		return [2]string{configurations.Key(row.Params), paramValuesKey(row.Params, foldAndLength...)}
	}
	wanted := key(trial)
	counted := r.TrialOrder()
	costs := map[int64]float64{}
	for i := range p.rows {
		row := &p.rows[i]
		value, contends := row.FeasibleResult(p.metric)
		if !contends || row == trial || key(row) != wanted {
			continue
		}
		if !row.IsStoppedEarly() || slices.Contains(counted, row.Index) {
			costs[row.Index] = p.goal.Cost(value)
			indices = append(indices, row.Index)
		}
	}
	slices.SortStableFunc(indices, func(a, b int64) int { return cmp.Compare(costs[a], costs[b]) })
	return indices
}
