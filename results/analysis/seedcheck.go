package analysis

import (
	"cmp"
	"math"
	"slices"

	"swath/results"
	"swath/sweeps"
)

// A check adds seeds to the leading configurations. They were selected for lucky results, so their means get worse, and the next
// configuration, whose one result is nearly as lucky, would take the lead. It therefore stays behind them, unless it is significantly
// better than the winner's added seeds, which no selection has biased. seedcheck_test.go measures the gain.

const (
	// The suggested check repeats checkBest configurations, until each has checkSeeds seeds.
	checkBest  = 3
	checkSeeds = 5
	// minLeaders is how many leaders must be checked. With one, the check has compared nothing.
	minLeaders = 2
	// maxChallengers bounds the number of unchecked configurations for which the test is corrected. Those far behind are no real
	// candidates, and the shortlist of a large sweep must give the same verdict as all trials.
	maxChallengers = 30
)

// SeedCheck is the suggested check of a ranking: `swath extend SWEEP --best Best --seeds Seeds`.
type SeedCheck struct {
	Best    int     `json:"best"`
	Seeds   int     `json:"seeds"`
	Trials  int     `json:"trials"`  // how many it adds
	Indices []int64 `json:"indices"` // the trials of the configurations that it repeats
	// Baseline is true if it repeats the baseline in addition to the best configurations.
	Baseline bool `json:"baseline,omitempty"`
}

// SuggestSeedCheck returns the check that all views suggest, or nil if no winner rests on a single seed, or if seeds cannot help.
func (r Ranking) SuggestSeedCheck() *SeedCheck {
	file := r.root.file
	canCheck := r.root.canAddSeeds() && file.ParetoObjectives() == nil && file.Settle == nil
	if !canCheck || !slices.ContainsFunc(r.parts(), (*partRanking).needsSeedCheck) {
		return nil
	}
	check := &SeedCheck{Seeds: checkSeeds}
	for _, part := range r.parts() {
		check.Best = max(check.Best, min(part.candidateCount(), checkBest))
	}
	check.Indices, check.Baseline = r.WithBaselineTrials(r.TopTrials(check.Best))
	added, err := PlanAddedSeeds(file, r.root.rows, sweeps.SeedRequest{Indices: check.Indices, Total: checkSeeds})
	if err != nil || len(added) == 0 {
		return nil
	}
	check.Trials = len(added)
	return check
}

// WithBaselineTrials adds the baseline of each part to the trials of a check, which otherwise could not tell whether the winner is better.
// It leaves out a baseline that has no result, has diverged or is infeasible.
func (r Ranking) WithBaselineTrials(indices []int64) (_ []int64, isAdded bool) {
	for _, part := range r.parts() {
		s := part.findBaseline(part.configurations)
		canWin := s != nil && s.Count > 0 && s.Diverged == 0 && s.InfeasibleTrials == 0
		if canWin && !slices.Contains(indices, *s.BestTrial) {
			indices, isAdded = append(indices, s.trialIndicesBestFirst()...), true
		}
	}
	return indices, isAdded
}

// findBaseline returns the baseline among some configurations, or nil.
func (p *partRanking) findBaseline(list []*Configuration) (found *Configuration) {
	if p.file.Baseline == nil {
		return nil
	}
	for _, s := range list { // a baseline that was extended is another configuration, with later trials
		if p.file.IsBaseline(s.Params) && (found == nil || s.Trials[0] < found.Trials[0]) {
			found = s
		}
	}
	return found
}

// candidateCount returns how many configurations of a part could be the best one.
func (p *partRanking) candidateCount() int {
	return len(p.feasible) + count(p.configurations, (*Configuration).isPruned)
}

// needsSeedCheck reports whether the winner of a part was selected by a single seed. A user who trained it longer has already chosen it.
func (p *partRanking) needsSeedCheck() bool {
	hasAlternatives := p.candidateCount() > 1 || p.roles.comparedParamNames() != nil
	if len(p.feasible) == 0 || !hasAlternatives || allTied(p.feasible) {
		return false
	}
	winner := p.feasible[0]
	seedNames := changedSeeds(p.file, p.rows)
	first := rowAt(p.rows, winner.Trials[0])
	hasOtherSeed := func(index int64) bool {
		return paramValuesKey(rowAt(p.rows, index).Params, seedNames...) != paramValuesKey(first.Params, seedNames...)
	}
	return !first.Origin.Extends() && !slices.ContainsFunc(winner.Trials, hasOtherSeed)
}

// checkRecord separates the results of a configuration from before a check from those that the check added.
type checkRecord struct {
	*Configuration
	valuesBeforeCheck []float64
	costBefore        float64
	checked           bool
	firstAdded        int64          // the index of the first trial with an added seed
	addedTrials       []*results.Row // those with a result
}

// recordsBeforeCheck returns the checked configurations, and the others that could win, in their order before any seeds were added.
// owners has the configuration of each row.
func (p *partRanking) recordsBeforeCheck(list []*Configuration, rows []results.Row, owners []*Configuration) (records []*checkRecord) {
	recordOf := make(map[*Configuration]*checkRecord, len(list))
	for _, s := range list {
		recordOf[s] = &checkRecord{Configuration: s, firstAdded: math.MaxInt64}
	}
	for i := range rows {
		r, record := &rows[i], recordOf[owners[i]]
		v, hasResult := p.resultOf(r)
		hasResult = hasResult && !p.isUnpromoted(r)
		switch {
		case r.Origin == sweeps.OriginRepeated:
			record.checked = true
			record.firstAdded = min(record.firstAdded, r.Index)
			if hasResult && !r.IsStoppedEarly() {
				record.addedTrials = append(record.addedTrials, r)
			}
		case hasResult:
			record.valuesBeforeCheck = append(record.valuesBeforeCheck, v)
		}
	}
	for _, s := range list {
		if record := recordOf[s]; len(record.valuesBeforeCheck) > 0 && (record.checked || s.isComparableByMean(list[0])) {
			slices.Sort(record.valuesBeforeCheck) // the order of the rows must not change a rounding error, and with it a tie
			record.costBefore = p.goal.Cost(MeanOf(record.valuesBeforeCheck, "").Value)
			records = append(records, record)
		}
	}
	slices.SortFunc(records, func(a, b *checkRecord) int {
		return cmp.Or(cmp.Compare(a.costBefore, b.costBefore), cmp.Compare(a.Trials[0], b.Trials[0]))
	})
	return records
}

// splitCheckedLeaders returns the checked configurations that no unchecked one was ahead of when they got their seeds, and the unchecked ones that
// were behind enough of them. A configuration that ran after the check is in neither list.
func splitCheckedLeaders(records []*checkRecord) (leaders, behind []*checkRecord) {
	oldestUnchecked, lastCheck := int64(math.MaxInt64), int64(-1)
	for _, record := range records {
		switch {
		case !record.checked:
			oldestUnchecked = min(oldestUnchecked, record.Trials[0])
			if len(leaders) >= minLeaders && record.Trials[0] < lastCheck {
				behind = append(behind, record)
			}
		case record.firstAdded < oldestUnchecked:
			leaders = append(leaders, record)
			lastCheck = max(lastCheck, record.firstAdded)
		}
	}
	return leaders, behind
}

// promoteCheckedLeaders moves the checked leaders of an ordered list ahead of the unchecked configurations that were behind them.
func (p *partRanking) promoteCheckedLeaders(list []*Configuration, rows []results.Row, owners []*Configuration) {
	isAdded := func(r results.Row) bool { return r.Origin == sweeps.OriginRepeated }
	ranksOneFinalResult := p.goal != "" && p.valuesAtStep == nil && p.file.ParetoObjectives() == nil
	if !ranksOneFinalResult || !slices.ContainsFunc(rows, isAdded) {
		return
	}
	leaders, behind := splitCheckedLeaders(p.recordsBeforeCheck(list, rows, owners))
	leaders = slices.DeleteFunc(leaders, func(l *checkRecord) bool { return !l.isComparableByMean(list[0]) })
	if len(leaders) == 0 || len(behind) == 0 {
		return
	}

	isLeader := map[*Configuration]bool{}
	for _, l := range leaders {
		isLeader[l.Configuration] = true
	}
	slices.SortFunc(leaders, func(a, b *checkRecord) int {
		return cmp.Or(p.compareMeans(a.Configuration, b.Configuration), cmp.Compare(a.Trials[0], b.Trials[0]))
	})
	winner := leaders[0].Configuration
	added := p.addedSeedResults(leaders)
	for _, record := range behind {
		overtakes := p.compareMeans(record.Configuration, winner) < 0 && p.beatsAddedSeeds(record, added, min(len(behind), maxChallengers))
		record.Unchecked = !overtakes
	}

	var ahead, rest []*Configuration
	winnerAt := slices.Index(list, winner)
	for i, s := range list {
		if isLeader[s] || (i < winnerAt && !s.Unchecked) {
			ahead = append(ahead, s)
		} else {
			rest = append(rest, s)
		}
	}
	copy(list, slices.Concat(ahead, rest))
}

// addedSeedResults returns the results of the first leader's added seeds, with the noise of those of all leaders. It is nil if there are none.
func (p *partRanking) addedSeedResults(leaders []*checkRecord) *Configuration {
	if len(leaders[0].addedTrials) == 0 {
		return nil
	}
	var list []*Configuration
	seeds := map[string]int{}
	for _, l := range leaders {
		s := &Configuration{goals: map[string][]float64{}}
		for _, r := range l.addedTrials {
			p.addTrial(s, r, seeds)
		}
		s.computeMeans()
		list = append(list, s)
	}
	fitNoise(withResult(list), len(seeds))
	return list[0]
}

// beatsAddedSeeds reports whether an unchecked configuration, the luckiest of so many, is significantly better than the winner's added seeds.
func (p *partRanking) beatsAddedSeeds(unchecked *checkRecord, added *Configuration, among int) bool {
	if added == nil {
		return false
	}
	variance, freedom := added.noise.varianceOf(added)
	lead := Estimate{
		Value:    p.goal.Cost(float64(added.Mean)) - unchecked.costBefore,
		variance: variance/float64(added.Count) + variance/float64(len(unchecked.valuesBeforeCheck)),
		freedom:  freedom,
	}
	if b := added.noise.seedShifts; b != nil { // the two ran with different seeds, so their shifts do not cancel
		lead.seedShiftHalfWidth = b.halfWidth
	}
	return lead.Value > lead.HalfWidth(among)
}
