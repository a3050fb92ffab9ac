package analysis

import (
	"math"
	"slices"
	"strconv"

	"swath/results"
	"swath/sweeps/spec"
)

// Settling is a race with a tolerance. A configuration is a contender while the interval of its gap to the leader allows that it is better
// by more than the tolerance. Each round gives more seeds to the leader and the contenders. When none is left, or none may
// have more seeds, fresh seeds measure the leader; they take no part in the selection, so their mean is unbiased.
//
// No configuration is dropped for good, so a round is a function of the trials, and needs no stored state. The intervals are not
// corrected for the repeated looks: the error rate is measured by a simulation (settle_test.go), not proved.

const (
	// maxFinalists is how many configurations of a search enter the race. They were selected for lucky results, so only new seeds count.
	maxFinalists = 8
	// freshSeeds is how many results measure the winner.
	freshSeeds = 3
	// maxLostSeeds is how many added seeds of a configuration may end without a result before it gets no more.
	maxLostSeeds = 3
)

// race is the state of settling for one combination of separate parameters.
type race struct {
	*seedTable
	extensions     []int64 // the first trial of each configuration that a user added after settling began
	hasAddedTrials bool    // settling has added a trial

	standings     []*candidate // those that can win, the leader first
	divergedCount int          // configurations that cannot win, because a seed diverged
	contenders    []*candidate
	tolerance     float64
	obstacle      obstacle
	nextRound     []spec.Repetition
}

// obstacle is a reason why more seeds cannot help.
type obstacle int

const (
	noObstacle obstacle = iota
	addedSeedsFail
	seedsHaveNoEffect
)

// NextSettleRound returns the trials that a sweep with the key settle needs next, once all of its trials have ended. If there are none, the
// sweep is over.
func NextSettleRound(file *spec.Spec, rows []results.Row) (next []spec.Repetition) {
	if file.Settle == nil || file.Objective.Name == "" {
		return nil
	}
	roles := rolesOf(file, rows)
	for _, part := range roles.partsOrAll(rows) {
		next = append(next, newRace(file, part, roles).nextRound...)
	}
	return next
}

// newRace groups the trials of one problem by configuration and seed, and decides the race.
func newRace(file *spec.Spec, rows []results.Row, roles roles) *race {
	r := &race{seedTable: newSeedTable(file, rows, roles, nil)}
	began := int64(math.MaxInt64) // the index of the first trial that settling added
	for _, e := range r.candidates {
		for _, run := range e.seedsIn(spec.Race, spec.Fresh) {
			began = min(began, run.rows[0].Index)
		}
	}
	r.hasAddedTrials = began != math.MaxInt64
	// A user who trains the settled winner longer asks for one trial, and not for another race at that length.
	r.candidates = slices.DeleteFunc(r.candidates, func(e *candidate) bool {
		isLateExtension := e.firstTrial.Origin.Extends() && e.firstTrial.Index > began && len(e.seedsIn(spec.Race, spec.Fresh)) == 0
		if isLateExtension {
			r.extensions = append(r.extensions, e.firstTrial.Index)
		}
		return isLateExtension
	})
	r.rankAndPlanRound()
	return r
}

// hasTooManyLostSeeds reports whether so many added seeds ended without a result that the configuration gets no more.
func (e *candidate) hasTooManyLostSeeds() bool {
	return count(e.seedsIn(spec.Race), (*seedRun).endedWithoutResult) >= maxLostSeeds
}

// seedMeans returns the results of the seeds that have one.
func seedMeans(seeds []*seedRun) (means []float64) {
	for _, s := range seeds {
		if !math.IsNaN(s.mean) {
			means = append(means, s.mean)
		}
	}
	return means
}

// decidingPhases returns the phases whose results decide the race.
func (r *race) decidingPhases() []spec.Phase {
	if !r.file.SettlesOnlyFinalists() {
		return []spec.Phase{spec.Planned, spec.Race}
	}
	return []spec.Phase{spec.Race}
}

// rankAndPlanRound ranks the configurations, and plans the next round.
func (r *race) rankAndPlanRound() {
	candidates := r.candidates
	if r.file.SettlesOnlyFinalists() {
		candidates = r.finalists()
	}
	candidates = r.eligibleCandidates(candidates, spec.Planned, spec.Race)
	r.standings = r.rank(candidates, func(e *candidate) []*seedRun { return e.seedsIn(r.decidingPhases()...) })
	r.obstacle = r.findObstacle()
	if r.obstacle != noObstacle {
		return
	}

	// Finalists are compared only on new seeds, so each first needs two.
	if r.file.SettlesOnlyFinalists() {
		for _, e := range candidates {
			r.addSeeds(e, spec.Race, min(2-len(seedMeans(e.seedsIn(spec.Race))), r.remainingSeeds(e)))
		}
	}
	if len(r.nextRound) > 0 || len(r.standings) == 0 {
		r.contenders = r.standings[min(1, len(r.standings)):]
		return
	}

	// The leader and its contenders get more seeds.
	leader := r.standings[0]
	r.tolerance = r.computeTolerance()
	var racing []*candidate
	for i, e := range r.standings[1:] {
		largestPossibleLead := float64(e.configuration.GapCI - e.configuration.Gap)
		if largestPossibleLead <= r.tolerance {
			continue
		}
		r.contenders = append(r.contenders, e)
		if !math.IsNaN(largestPossibleLead+r.tolerance) || i+1 < maxFinalists { // while the noise is unknown, the best few measure it for all
			racing = append(racing, e)
		}
	}
	if len(r.contenders) > 0 || r.seedCount(leader) < spec.MinSeeds {
		for _, e := range append(racing, leader) {
			// Larger steps for long races keep more workers busy.
			r.addSeeds(e, spec.Race, min(max(1, r.seedCount(e)/5), r.remainingSeeds(e)))
		}
	}

	// If the race needs no more seeds, fresh ones measure the winner.
	if len(r.nextRound) == 0 {
		fresh := leader.seedsIn(spec.Fresh)
		done := count(fresh, func(s *seedRun) bool { return !math.IsNaN(s.mean) || s.diverged })
		if count(fresh, (*seedRun).endedWithoutResult) < maxLostSeeds {
			r.addSeeds(leader, spec.Fresh, freshSeeds-done)
		}
	}
}

// finalists returns the configurations that lead the ranking without settling's seeds. One that has entered the race stays in it. The
// baseline enters too, because the summary compares the winner with it.
func (r *race) finalists() (finalists []*candidate) {
	var planned []results.Row
	owners := map[int64]*candidate{}
	for _, e := range r.eligibleCandidates(r.candidates, spec.Planned) {
		for _, run := range e.seedsIn(spec.Planned) {
			for _, row := range run.rows {
				planned = append(planned, *row)
				owners[row.Index] = e
			}
		}
	}
	search := newPartRanking(r.file.Objective.Name, r.file, planned, r.roles)
	for _, s := range search.rankConfigurations(planned) {
		e := owners[s.Trials[0]]
		qualifies := s.Count > 0 && (len(finalists) < maxFinalists || r.file.IsBaseline(e.firstTrial.Params))
		if qualifies || len(seedMeans(e.seedsIn(spec.Race))) > 0 {
			finalists = append(finalists, e)
		}
	}
	return finalists
}

// seedCount returns how many results of a configuration decide the race.
func (r *race) seedCount(e *candidate) int { return len(seedMeans(e.seedsIn(r.decidingPhases()...))) }

// remainingSeeds returns how many more seeds a configuration may have.
func (r *race) remainingSeeds(e *candidate) int {
	if e.hasTooManyLostSeeds() {
		return 0
	}
	return r.file.Settle.MaxSeeds - count(e.seedsIn(r.decidingPhases()...), func(s *seedRun) bool { return !s.interrupted })
}

// eligibleCandidates returns the configurations that can win, according to the seeds of some phases. They keep the metric constraints, and none of
// their seeds diverged, unless that is so for all.
func (r *race) eligibleCandidates(candidates []*candidate, phases ...spec.Phase) []*candidate {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(e *candidate) bool {
		var trials []*results.Row
		for _, s := range e.seedsIn(phases...) {
			trials = append(trials, s.rows...)
		}
		return anyViolates(feasibilityOf(trials, r.file.Objective.Name), trials, r.file.Objective.Name)
	})
	stable := slices.DeleteFunc(slices.Clone(candidates), func(e *candidate) bool {
		return slices.ContainsFunc(e.seedsIn(phases...), func(s *seedRun) bool { return s.diverged })
	})
	if !slices.ContainsFunc(stable, func(e *candidate) bool { return len(seedMeans(e.seeds)) > 0 }) {
		return candidates
	}
	r.divergedCount += len(candidates) - len(stable)
	return stable
}

// findObstacle returns why more seeds cannot help.
func (r *race) findObstacle() obstacle {
	failed, worked := 0, 0
	for _, e := range r.candidates {
		added := e.seedsIn(spec.Race, spec.Fresh)
		failed += count(added, func(s *seedRun) bool { return s.endedWithoutResult() && !s.diverged })
		worked += count(added, func(s *seedRun) bool { return (!s.endedWithoutResult() && !s.interrupted) || s.diverged })
	}
	if failed >= 2 && worked == 0 {
		return addedSeedsFail
	}
	varies := func(e *candidate) bool {
		means := seedMeans(e.seedsIn(r.decidingPhases()...))
		return slices.Max(means)-slices.Min(means) > 1e-12*math.Abs(means[0])
	}
	if len(r.standings) > 0 && r.seedCount(r.standings[0]) >= spec.MinSeeds && !slices.ContainsFunc(r.standings, varies) {
		return seedsHaveNoEffect
	}
	return noObstacle
}

// computeTolerance returns the difference that does not matter. By default it is the standard deviation between the seeds of the best
// configurations, rounded to two digits; NaN while that is unknown.
func (r *race) computeTolerance() float64 {
	if within := r.file.Settle.Within; within > 0 {
		return within
	}
	var deviations []float64
	for _, e := range r.standings {
		if _, sd, _ := results.MeanWithInterval(seedMeans(e.seedsIn(r.decidingPhases()...))); sd > 0 && len(deviations) < maxFinalists {
			deviations = append(deviations, sd)
		}
	}
	if len(deviations) == 0 {
		return math.NaN()
	}
	// The median, because one unstable configuration must not make every difference negligible.
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(results.Quantile(deviations, 0.5), 'g', 2, 64), 64) // FormatFloat wrote it
	return rounded
}

// addSeeds plans n more seeds of a configuration.
func (r *race) addSeeds(e *candidate, phase spec.Phase, n int) {
	r.nextRound = append(r.nextRound, r.planSeeds(e, phase, n)...)
}
