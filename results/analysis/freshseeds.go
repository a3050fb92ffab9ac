package analysis

import (
	"math"
	"slices"

	"swath/sweeps/spec"
)

// freshSeedRuns returns the fresh seeds of the winner once settling has ended, if at least one has a result.
func (p *partRanking) freshSeedRuns() []*seedRun {
	if !p.isRankedByRace() || p.overtaken || len(p.race.nextRound) > 0 {
		return nil
	}
	runs := p.race.standings[0].seedsIn(spec.Fresh)
	if slices.ContainsFunc(runs, func(s *seedRun) bool { return s.pending }) || len(seedMeans(runs)) == 0 {
		return nil
	}
	return runs
}

// freshScore measures the winner by its fresh seeds; nil if it has none.
func (p *partRanking) freshScore() *Score {
	runs := p.freshSeedRuns()
	if runs == nil {
		return nil
	}
	// Three seeds may agree by chance. Selection biases the mean of the winner's other seeds, but hardly their spread, so they help to
	// measure the noise. They can only raise the variance, because a winner may have been selected for missing its bad runs.
	fresh := MeanOf(seedMeans(runs), "")
	raceSeeds := MeanOf(seedMeans(p.race.standings[0].seedsIn(p.race.decidingPhases()...)), "")
	if raceSeeds.freedom > 0 {
		freshVariance := 0.0
		if fresh.freedom > 0 {
			freshVariance = fresh.variance * float64(fresh.N)
		}
		pooled := (fresh.freedom*freshVariance + raceSeeds.freedom*raceSeeds.variance*float64(raceSeeds.N)) / (fresh.freedom + raceSeeds.freedom)
		fresh.variance = max(freshVariance, pooled) / float64(fresh.N)
		fresh.freedom += raceSeeds.freedom
	}
	out := &Score{
		Value: NullFloat(fresh.Value), CI: NullFloat(fresh.HalfWidth(1)), Count: fresh.N, Basis: BasisFreshSeeds,
		Lost: count(runs, (*seedRun).endedWithoutResult), freedom: fresh.freedom,
	}
	if slices.ContainsFunc(runs, func(s *seedRun) bool { return s.diverged }) {
		out.CI = NullFloat(math.NaN())
	}
	return out
}
