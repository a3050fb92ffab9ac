package analysis

import (
	"cmp"
	"math"
	"slices"

	"swath/sweeps"
)

// This file ranks configurations by some of their seeds, for settling and for the comparison with the baseline.

// rank orders configurations by their complete seeds among seedsOf, the best first, and sets their standing. It leaves out those without
// such a seed. The folds are the same for all, so they are no noise: a seed counts once, with its mean over the folds.
func (t *seedTable) rank(candidates []*candidate, seedsOf func(*candidate) []*seedRun) (ranked []*candidate) {
	seeds := map[string]int{}
	objective := t.file.Objective
	for _, e := range candidates {
		s := &Configuration{Params: e.firstTrial.Params.Without(t.roles.average...)}
		for _, run := range seedsOf(e) {
			complete := !math.IsNaN(run.mean)
			for _, row := range run.rows {
				s.Trials = append(s.Trials, row.Index)
				switch {
				case complete:
					s.Count++
					s.Time += row.Duration
					s.lastMean += row.Metrics[objective.Name] / float64(len(run.rows))
				case row.Completion(objective.Name) == sweeps.CompletionDiverged:
					s.Diverged++
				case row.State == sweeps.TrialFailed:
					s.Failed++
				}
			}
			if complete {
				if _, known := seeds[run.key]; !known {
					seeds[run.key] = len(seeds)
				}
				s.values = append(s.values, run.mean)
				s.seeds = append(s.seeds, seeds[run.key])
			}
		}
		if s.Count > 0 {
			s.rankedTrials = e.trialsWithResult(objective)
			s.computeMeans()
			e.configuration = s
			ranked = append(ranked, e)
		}
	}
	if len(ranked) == 0 {
		return nil
	}
	byMean := func(a, b *candidate) int {
		return cmp.Compare(objective.Goal.Cost(float64(a.configuration.Mean)), objective.Goal.Cost(float64(b.configuration.Mean)))
	}
	slices.SortStableFunc(ranked, byMean)
	fitNoise(configurationsOf(ranked), len(seeds)) // may adjust the means
	slices.SortStableFunc(ranked, byMean)
	compareWithLeader(configurationsOf(ranked), objective.Goal, len(ranked)-1, 0)
	return ranked
}

// trialsWithResult returns the candidate's trials that have a result, of all phases: any of them may have the best model.
func (e *candidate) trialsWithResult(o sweeps.Objective) (list []rankedTrial) {
	for _, run := range e.seeds {
		for _, row := range run.rows {
			if v, ok := row.FeasibleResult(o.Name); ok && !row.IsStoppedEarly() {
				list = append(list, rankedTrial{row.Index, o.Goal.Cost(v), o.Goal.Cost(row.Metrics[o.Name])})
			}
		}
	}
	return list
}

func configurationsOf(ranked []*candidate) []*Configuration {
	list := make([]*Configuration, len(ranked))
	for i, e := range ranked {
		list[i] = e.configuration
	}
	return list
}

// rankByAddedSeeds ranks configurations by the seeds that a check or settling has added, because the first seed has selected the winner for
// its luck. It is nil if the ranking itself gives the better comparison: if the winner had several seeds to begin with, all of them are
// more precise than a few added ones.
func (p *partRanking) rankByAddedSeeds(winner *Configuration) []*Configuration {
	if p.isRankedByRace() {
		if p.overtaken || !p.file.SettlesOnlyFinalists() {
			return nil
		}
		return configurationsOf(p.race.standings)
	}
	if winner.addedSeedCount == 0 || winner.hasSurvivorBias || p.ignoredSeeds || p.metric != p.file.Objective.Name {
		return nil
	}
	checked := map[int64]bool{}
	for _, r := range p.rows {
		if r.Origin.AddsSeed() {
			checked[r.Index] = true
		}
	}
	table := newSeedTable(p.file, p.rows, p.roles, checked)
	for _, e := range table.candidates {
		if slices.Contains(winner.Trials, e.firstTrial.Index) && len(e.seeds)-len(e.addedSeeds()) > 1 {
			return nil
		}
	}
	return configurationsOf(table.rank(table.candidates, (*candidate).addedSeeds))
}
