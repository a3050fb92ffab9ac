package coordinator

import (
	"slices"

	"swath/internal/memo"
	"swath/results/analysis"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// noBest stands for the index of the best trial if no configuration is feasible.
const noBest int64 = -1

// winnerSet has the trials that a ranking singles out. The ranking itself is too large to keep.
type winnerSet struct {
	file *spec.Spec // by which the trials were ranked
	best int64      // the best trial of the overall winner, or noBest
	all  []int64    // see [Coordinator.winningTrials]
}

// winnerCache keeps the winners of ended sweeps. One command asks for them in several calls: for the warnings, the catalog and SWEEP/best.
type winnerCache struct {
	memo.Lazy[sweeps.SweepID, winnerSet]
}

// ranker is the type of [Coordinator.rankTrials].
type ranker func(sw *sweeps.Sweep, file *spec.Spec, include ...int64) (analysis.Ranking, error)

// get returns the winners of a sweep by a file.
func (c *winnerCache) get(sw *sweeps.Sweep, file *spec.Spec, rank ranker) (winnerSet, error) {
	find := func() (winnerSet, error) {
		ranking, err := rank(sw, file)
		if err != nil {
			return winnerSet{}, err
		}
		return winnersOf(ranking, file), nil
	}
	if !sw.State.Terminal() || sw.Counts.Running > 0 { // the metrics of running trials change without a commit
		return find()
	}
	winners, err := c.Load(sw.ID, find)
	if err == nil && winners.file != file { // a query that began before an edit may have left it
		c.Forget(sw.ID)
		return find()
	}
	return winners, err
}

func winnersOf(ranking analysis.Ranking, file *spec.Spec) winnerSet {
	winners := winnerSet{file: file, best: bestTrialOf(ranking.Winner())}
	for _, s := range ranking.Front() {
		winners.all = append(winners.all, *s.BestTrial)
	}
	for _, w := range ranking.Winners() {
		if w.Feasible && file.ParetoObjectives() == nil && !slices.Contains(winners.all, w.Trial.Index) {
			winners.all = append(winners.all, w.Trial.Index)
		}
	}
	return winners
}

func bestTrialOf(w analysis.Winner) int64 {
	if !w.Feasible {
		return noBest
	}
	return w.Trial.Index
}
