package analysis

import (
	"math"
	"slices"

	"swath/results"
	"swath/sweeps/spec"
)

// With `settle`, a sweep adds seeds to its leading configurations until one wins. That is the race (settle.go). The winner then runs with
// fresh seeds, which only measure it. This file merges the order of the race into the ranking of all configurations.

// extractRace sets p.race if settling has added trials, and returns the rows from which the configurations and effects are estimated.
// Fresh seeds must not affect the ranking, and the repeated finalists of a search would distort its effects.
func (p *partRanking) extractRace(rows []results.Row) []results.Row {
	if p.file.Settle == nil || p.metric != p.file.Objective.Name {
		return rows
	}
	seeds := changedSeeds(p.file, rows)
	phaseOf := p.file.PhaseClassifier()
	kept := slices.DeleteFunc(slices.Clone(rows), func(row results.Row) bool {
		phase := phaseOf(row.Origin, row.Params)
		return phase == spec.Fresh || (phase == spec.Race && p.file.SettlesOnlyFinalists())
	})
	onlyAddedTrials := len(kept) == 0 // because of a filter
	groupedBySeed := slices.ContainsFunc(seeds, func(name string) bool { return !slices.Contains(p.roles.average, name) })
	if onlyAddedTrials || groupedBySeed {
		return rows
	}
	if r := newRace(p.file, rows, p.roles); r.hasAddedTrials {
		p.race = r
	}
	return kept
}

// isRankedByRace reports whether the ranking is that of a race.
func (p *partRanking) isRankedByRace() bool {
	return p.race != nil && p.race.obstacle == noObstacle && len(p.race.standings) > 0
}

// adoptRace puts the ranking of the race first. The configurations that took no part in it follow, without a comparison. Only an
// extension that a user added afterward, such as a longer run of the winner, can beat the settled winner.
func (p *partRanking) adoptRace() {
	if !p.isRankedByRace() {
		return
	}
	p.feasible = configurationsOf(p.race.standings)
	inRace := map[string]bool{}
	for _, s := range p.feasible {
		inRace[p.roles.configurationKey(s.Params)] = true
	}
	p.beforeRace = p.configurations

	var better, rest []*Configuration
	for _, s := range p.configurations {
		if inRace[p.roles.configurationKey(s.Params)] {
			continue
		}
		isLateExtension := slices.Contains(p.race.extensions, s.Trials[0])
		wins := isLateExtension && s.isComparableByMean(p.feasible[0]) && p.beatsSettledWinner(s)
		if wins {
			better = append(better, s)
		} else {
			rest = append(rest, s)
		}
	}

	uncompared := rest
	if better != nil {
		p.overtaken = true
		p.feasible = slices.Concat(better, p.feasible)
		uncompared = slices.Concat(p.feasible[1:], rest)
		compareWithLeader(p.feasible[:1], p.goal, 0, 0)
	}
	for _, s := range uncompared {
		s.Gap = NullFloat(p.goal.Cost(float64(s.Mean)) - p.goal.Cost(float64(p.feasible[0].Mean)))
		s.GapCI = NullFloat(math.NaN())
		s.IsContender = false
		s.isLeader = false
	}
	p.feasible[0].fresh = p.freshScore()
	p.configurations = slices.Concat(p.feasible, rest)
	for _, s := range p.configurations { // those outside the race are not compared
		s.IsDistantContender = s.IsDistantContender && s.IsContender
	}
}

// beatsSettledWinner reports whether an extension has a better mean than the winner of the race, or better results with the seeds and folds
// that both ran. The race selected its winner for lucky seeds, so that mean alone could hide a real gain.
func (p *partRanking) beatsSettledWinner(extension *Configuration) bool {
	winner := p.race.standings[0].configuration
	seedOf := func(t rankedTrial) string { return paramValuesKey(rowAt(p.rows, t.index).Params, p.roles.average...) }
	costs := map[string]float64{}
	for _, t := range winner.rankedTrials {
		costs[seedOf(t)] = t.cost
	}
	gain, pairs := 0.0, 0
	for _, t := range extension.rankedTrials {
		if cost, shared := costs[seedOf(t)]; shared {
			gain += cost - t.cost
			pairs++
		}
	}
	winsOnSharedSeeds := pairs >= spec.MinSeeds && gain > 0
	return p.compareMeans(extension, winner) < 0 || winsOnSharedSeeds
}

// hasPendingTrials reports whether trials of the race have not ended.
func (r *race) hasPendingTrials() bool {
	for _, e := range r.candidates {
		if count(e.seedsIn(spec.Planned, spec.Race), func(s *seedRun) bool { return s.pending }) > 0 {
			return true
		}
	}
	return false
}
