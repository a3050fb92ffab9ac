package analysis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"swath/results"
	"swath/sweeps"
)

// Configuration has the values of the tuned parameters and the results of its trials, which differ only in averaged parameters such as the seed.
type Configuration struct {
	Label  string        `json:"label"`  // the values of the parameters that vary: "lr=0.1, width=64"
	Name   string        `json:"name"`   // the same in the released form, for programs: "lr 0.1, width 64"
	Params sweeps.Params `json:"params"` // without the averaged parameters
	Trials []int64       `json:"trials"` // the indices of its trials
	// OtherTrials also belong to it, but the mean and the counts do not consider them: seeds outside settling's race, and smaller budgets.
	OtherTrials []int64 `json:"other_trials,omitempty"`
	// BestTrial is the index of the trial with the best result among them; nil if none has a result.
	BestTrial *int64 `json:"best_trial,omitempty"`
	// Count is the number of trials in the mean. The others are running, were stopped early, diverged or failed.
	Count        int `json:"count"`
	StoppedEarly int `json:"stopped,omitempty"`
	Diverged     int `json:"diverged,omitempty"`
	Failed       int `json:"failed,omitempty"`
	// TransientFailures counts transient failures, such as rate limits. They say nothing about the configuration, so they are not in Failed.
	TransientFailures int `json:"missing,omitempty"`
	// Redundant counts the trials that another one with identical parameters stands for. They are in no other count.
	Redundant int `json:"redundant,omitempty"`
	// Mean is the mean by which it is ranked, and CI half of its 95% confidence interval. The leader's interval allows for its selection.
	// There is no interval if some seeds diverged or were stopped early, because the mean of the others is biased.
	Mean NullFloat `json:"mean"`
	CI   NullFloat `json:"ci"`
	// Gap is the gap to the leader, and GapCI half of its interval, corrected for the number of configurations. Both are NaN for
	// the leader. IsContender is true if the gap is not significant. With separate parameters, each of their values has its own leader.
	Gap         NullFloat `json:"behind"`
	GapCI       NullFloat `json:"behind_ci"`
	IsContender bool      `json:"rival"`
	// IsDistantContender marks a contender that is far behind, and too noisy for that to be significant. It is not evidence of a tie.
	IsDistantContender bool `json:"undecided,omitempty"`
	InfeasibleTrials   int  `json:"over,omitempty"` // trials that violate a metric constraint
	Baseline           bool `json:"baseline,omitempty"`
	// Unchecked marks a configuration that stays behind the checked leaders, whatever its mean; see seedcheck.go.
	Unchecked bool `json:"unchecked,omitempty"`
	// Goals has the mean of each objective of a multi-objective sweep.
	Goals map[string]NullFloat `json:"goals,omitempty"`
	Time  time.Duration        `json:"-"` // the mean duration of the trials in the mean

	values          []float64            // of the trials in the mean
	trialsInMean    []int64              // their indices
	seeds           []int                // for each value, the index of its combination of averaged parameters
	lastMean        float64              // the mean of the trials' last values; their sum until computeMeans
	goals           map[string][]float64 // the values of each metric in Goals
	members         []*Configuration     // the configurations of a group, unless they are a random sample
	rankedTrials    []rankedTrial        // the trials with a result, the best first
	failure         string               // the error of a failed trial
	fresh           *Score               // nil unless settling has measured it as the winner
	violation       float64
	feasibility     sweeps.Feasibility
	addedSeedCount  int // of the trials in the mean, those with an added seed
	isLeader        bool
	hasSurvivorBias bool // the mean lacks seeds that did badly

	noise            *noiseModel
	squares, freedom float64 // of the errors
	prior            float64 // of the variance, if it is moderated
}

// Values returns the numbers behind the mean: those of the trials, or the means of the configurations in a group.
func (s *Configuration) Values() []float64 { return s.values }

// distinctTrialCount returns the number of trials that are not redundant.
func (s *Configuration) distinctTrialCount() int { return len(s.Trials) - s.Redundant }

// hasOnlyStoppedTrials reports whether the mean is that of trials that were stopped early.
func (s *Configuration) hasOnlyStoppedTrials() bool {
	return !s.hasSurvivorBias && s.StoppedEarly >= max(s.Count, 1)
}

// isPruned reports whether early stopping has eliminated the configuration.
func (s *Configuration) isPruned() bool { return s.Count == 0 && s.StoppedEarly > 0 }

// isComparableByMean reports whether only the means decide between a configuration and a better-ranked one.
func (s *Configuration) isComparableByMean(leader *Configuration) bool {
	return s.Count > 0 && s.InfeasibleTrials == 0 && s.hasSurvivorBias == leader.hasSurvivorBias
}

// leadsBySurvivorBias reports whether the mean is better than the winner's, but omits stopped or diverged seeds.
func (s *Configuration) leadsBySurvivorBias() bool { return s.hasSurvivorBias && s.Gap < 0 }

// IsBestOrContender reports whether the configuration is the best, or not significantly worse. That includes distant contenders.
func (s *Configuration) IsBestOrContender() bool { return s.isLeader || s.IsContender }

// NullFloat is a float that is NaN if it is unknown, and then encodes as null in JSON.
type NullFloat float64

// MarshalJSON returns the number, or null for NaN and infinities.
func (f NullFloat) MarshalJSON() ([]byte, error) {
	if !isFinite(float64(f)) {
		return []byte("null"), nil
	}
	return sweeps.AppendFloat(nil, float64(f)), nil
}

func isFinite(f float64) bool { return !math.IsNaN(f) && !math.IsInf(f, 0) }

// rankedTrial is a trial with a result. The costs are smaller if the value is better.
type rankedTrial struct {
	index          int64
	cost, lastCost float64
}

// rankConfigurations groups the trials by configuration, ranks the configurations, and fits the noise.
func (p *partRanking) rankConfigurations(rows []results.Row) (list []*Configuration) {
	byKey := make(map[string]*Configuration, len(rows))
	seeds := map[string]int{}
	stopped := map[*Configuration][]*results.Row{}
	keys := make([]string, len(rows))
	for i := range rows {
		keys[i] = p.roles.configurationKey(rows[i].Params)
	}
	redundant := p.findRedundantTrials(rows, keys)
	owners := make([]*Configuration, len(rows))
	for i, key := range keys {
		r := &rows[i]
		s := byKey[key]
		if s == nil {
			s = &Configuration{Params: r.Params.Without(p.roles.average...), goals: map[string][]float64{}}
			byKey[key] = s
			list = append(list, s)
		}
		s.Trials = append(s.Trials, r.Index)
		owners[i] = s
		s.feasibility.Add(r.Completion(p.metric), r.ConstraintCheck)
		switch {
		case redundant[r]:
			s.Redundant++
			if v, ok := p.resultOf(r); ok && !p.isUnpromoted(r) { // a copy is still listed beside its original
				s.rankedTrials = append(s.rankedTrials, rankedTrial{r.Index, p.goal.Cost(v), p.goal.Cost(p.lastValue(r, v))})
			}
		case r.Completion(p.metric) == sweeps.CompletionDiverged:
			s.Diverged++
			s.hasSurvivorBias = true
		case failedTransiently(r):
			s.TransientFailures++
		case r.State == sweeps.TrialFailed:
			s.Failed++
			s.failure = r.Error
		case r.IsStoppedEarly() && !p.allStopped:
			s.StoppedEarly++
			s.hasSurvivorBias = true
			stopped[s] = append(stopped[s], r)
		default:
			if r.IsStoppedEarly() {
				s.StoppedEarly++
			}
			p.addTrial(s, r, seeds)
		}
	}

	// Stopped trials are in no mean so far. They can still violate a constraint, or count because they are already ahead.
	for s, trials := range stopped {
		for _, r := range trials {
			if s.Count > 0 && s.feasibility.ViolatedBy(sweeps.CompletionStopped, r.ConstraintCheck) {
				s.addViolation(r)
			}
		}
	}
	for _, s := range p.stoppedButLeading(list, stopped) {
		s.hasSurvivorBias = s.Diverged > 0
		p.rankedStoppedCount += s.StoppedEarly
		for _, r := range stopped[s] {
			p.addTrial(s, r, seeds)
		}
	}
	for s, trials := range stopped {
		// Added seeds are not pruned, so a mean of them alone is unbiased.
		onlyAdded := s.Count > 0 && s.addedSeedCount == s.Count && !slices.ContainsFunc(trials, func(r *results.Row) bool { return r.Origin.AddsSeed() })
		if onlyAdded && s.Diverged == 0 {
			s.hasSurvivorBias = false
		}
	}

	for _, s := range list {
		s.computeMeans()
	}
	p.sortBestFirst(list)
	if valued := withResult(list); len(valued) > 0 {
		p.noise = fitNoise(valued, len(seeds))
		if p.noise.seedShifts != nil { // the fit may have adjusted the means
			p.sortBestFirst(list)
		}
		p.promoteCheckedLeaders(list, rows, owners)
	}
	return list
}

// addTrial adds a trial to the means of its configuration, if it has a result. seeds numbers the combinations of averaged parameters.
func (p *partRanking) addTrial(s *Configuration, r *results.Row, seeds map[string]int) {
	v, ok := p.resultOf(r)
	if !ok || p.isUnpromoted(r) {
		return
	}
	seed := paramValuesKey(r.Params, p.roles.average...)
	if _, known := seeds[seed]; !known {
		seeds[seed] = len(seeds)
	}
	s.values = append(s.values, v)
	s.seeds = append(s.seeds, seeds[seed])
	s.Count++
	s.trialsInMean = append(s.trialsInMean, r.Index)
	last := p.lastValue(r, v)
	p.bestDiffersFromLast = p.bestDiffersFromLast || last != v
	s.lastMean += last
	s.rankedTrials = append(s.rankedTrials, rankedTrial{r.Index, p.goal.Cost(v), p.goal.Cost(last)})
	if r.Violation > 0 {
		s.addViolation(r)
	}
	if r.Origin.AddsSeed() {
		s.addedSeedCount++
	}
	s.Time += r.Duration
	for _, goal := range p.objectives {
		if v, has := r.Best[goal.Name]; has && isFinite(v) {
			s.goals[goal.Name] = append(s.goals[goal.Name], v)
		}
	}
}

// addViolation counts a trial that makes the configuration infeasible.
func (s *Configuration) addViolation(r *results.Row) {
	s.InfeasibleTrials++
	s.violation = max(s.violation, r.Violation)
}

// lastValue returns the last value of a trial with the given result.
func (p *partRanking) lastValue(r *results.Row, result float64) float64 {
	if last, has := r.Metrics[p.metric]; has && p.valuesAtStep == nil {
		return last
	}
	return result
}

// stoppedButLeading returns the feasible configurations whose stopped trials count, because even with these no complete configuration
// is as good. More training could only have improved their best values. A rule such as plateau often stops the best trial.
// Under a stated rule, such as the mean of all folds, a partial result proves nothing.
func (p *partRanking) stoppedButLeading(list []*Configuration, stopped map[*Configuration][]*results.Row) (ahead []*Configuration) {
	goals := p.objectives
	if goals == nil {
		goals = []sweeps.Objective{{Name: p.metric, Goal: p.goal}}
	}
	hasStatedRule := func(o sweeps.Objective) bool { return !p.file.Aggregation(o.Name).UsesBestValue() }
	if len(stopped) == 0 || p.goal == "" || slices.ContainsFunc(goals, hasStatedRule) {
		return nil
	}
	// costs returns the mean cost of each objective over the trials of s and more; NaN if one of them lacks it.
	costs := func(s *Configuration, more []*results.Row) (means []float64) {
		for _, o := range goals {
			values := s.values
			if p.objectives != nil {
				values = s.goals[o.Name]
			}
			values = slices.Clone(values)
			for _, r := range more {
				v, ok := r.FeasibleResult(o.Name)
				if !ok || p.isUnpromoted(r) {
					v = math.NaN()
				}
				values = append(values, v)
			}
			sum := 0.0
			for _, v := range values {
				sum += v
			}
			means = append(means, o.Goal.Cost(sum/float64(len(values))))
		}
		return means
	}
	var complete, survivors [][]float64
	for _, s := range list {
		switch {
		case s.Count == 0 || s.InfeasibleTrials > 0: // cannot win, so it need not be beaten
		case s.hasSurvivorBias:
			survivors = append(survivors, costs(s, nil))
		default:
			complete = append(complete, costs(s, nil))
		}
	}
	if complete == nil {
		complete = survivors
	}
	front := slices.Concat(sweeps.ParetoFronts(complete, 1)...)
	for _, s := range list {
		if stopped[s] == nil || s.InfeasibleTrials > 0 {
			continue
		}
		own := costs(s, stopped[s])
		isAsGood := func(i int) bool { return slices.EqualFunc(complete[i], own, func(a, b float64) bool { return a <= b }) }
		if !slices.ContainsFunc(own, math.IsNaN) && !slices.ContainsFunc(front, isAsGood) {
			ahead = append(ahead, s)
		}
	}
	return ahead
}

// computeMeans computes the means, once all trials are known.
func (s *Configuration) computeMeans() {
	slices.Sort(s.Trials) // rows may be in any order
	s.orderTrials()
	mean, _, _ := results.MeanWithInterval(s.values)
	s.Mean = NullFloat(mean)
	s.CI = NullFloat(math.NaN())
	s.Gap = NullFloat(math.NaN())
	s.GapCI = NullFloat(math.NaN())
	s.lastMean /= float64(len(s.values))
	s.Time /= time.Duration(max(s.Count, 1))
	for name, values := range s.goals {
		if s.Goals == nil {
			s.Goals = map[string]NullFloat{}
		}
		mean, _, _ := results.MeanWithInterval(values)
		s.Goals[name] = NullFloat(mean)
	}
}

// orderTrials puts the best trial first.
func (s *Configuration) orderTrials() {
	slices.SortFunc(s.rankedTrials, func(a, b rankedTrial) int { return cmp.Or(cmp.Compare(a.cost, b.cost), cmp.Compare(a.index, b.index)) })
	if len(s.rankedTrials) > 0 {
		s.BestTrial = &s.rankedTrials[0].index
	}
}

// attachTrialsOutsideMeans gives each trial that the means do not consider to its configuration. Such a seed may still have the best model.
func (p *partRanking) attachTrialsOutsideMeans() {
	if p.file.Settle == nil && p.roles.budgetParams == nil {
		return
	}
	listed, byKey := make(map[int64]bool, len(p.rows)), make(map[string]*Configuration, len(p.configurations))
	for _, s := range p.configurations {
		byKey[p.roles.configurationKey(s.Params)] = s
		for _, index := range s.Trials {
			listed[index] = true
		}
	}
	for i := range p.rows {
		r := &p.rows[i]
		if listed[r.Index] {
			continue
		}
		s := byKey[p.roles.configurationKey(r.Params)]
		if s == nil { // a filter has selected only added seeds of it
			continue
		}
		s.OtherTrials = append(s.OtherTrials, r.Index)
		slices.Sort(s.OtherTrials)
		v, contends := r.FeasibleResult(p.metric)
		isCompleteSeed := contends && !r.IsStoppedEarly() && p.roles.budgetParams == nil
		if isCompleteSeed && s.Count > 0 && !slices.Contains(s.trialIndicesBestFirst(), r.Index) {
			s.rankedTrials = append(s.rankedTrials, rankedTrial{r.Index, p.goal.Cost(v), p.goal.Cost(p.lastValue(r, v))})
			s.orderTrials()
		}
	}
}

// sortBestFirst puts the best configurations first. A mean that omits stopped or diverged seeds is too good, so it follows the complete ones.
func (p *partRanking) sortBestFirst(list []*Configuration) {
	// Sorting keys with their position is several times as fast as a stable sort of pointers.
	type key struct {
		configuration   *Configuration
		empty, biased   int
		first           int64 // breaks ties, whatever the order of the rows
		violation, cost float64
	}
	keys := make([]key, len(list))
	for i, s := range list {
		keys[i] = key{configuration: s, empty: 1 - min(s.Count, 1), first: int64(i)}
		isRanked := s.Count > 0 && p.goal != ""
		if isRanked && len(s.Trials) > 0 && s.members == nil {
			keys[i].first = s.Trials[0]
		}
		if isRanked {
			keys[i].violation, keys[i].cost = s.violation, p.goal.Cost(float64(s.Mean))
			if isGroup := s.rankedTrials == nil; s.hasSurvivorBias && !isGroup {
				keys[i].biased = 1
			}
		}
	}
	slices.SortFunc(keys, func(a, b key) int {
		return cmp.Or(a.empty-b.empty, cmp.Compare(a.violation, b.violation), a.biased-b.biased, cmp.Compare(a.cost, b.cost), cmp.Compare(a.first, b.first))
	})
	for i, k := range keys {
		list[i] = k.configuration
	}
}

// compareMeans orders two configurations that have a result, the better one first.
func (p *partRanking) compareMeans(a, b *Configuration) int {
	return cmp.Or(cmp.Compare(a.violation, b.violation), cmp.Compare(p.goal.Cost(float64(a.Mean)), p.goal.Cost(float64(b.Mean))))
}

// compareWithLeader computes the intervals of ranked configurations, and their gaps to the first one. The gaps are corrected for so many comparisons.
// One for each gap ensures that the true best configuration is called worse in at most 5% of sweeps, and one for each pair that no
// equal configuration is. pruned is the number of further configurations that early stopping eliminated.
func compareWithLeader(list []*Configuration, goal sweeps.Goal, comparisons, pruned int) {
	leader, candidates := list[0], 1+pruned
	leader.isLeader, leader.IsContender = true, false
	leader.Gap, leader.GapCI = NullFloat(math.NaN()), NullFloat(math.NaN())
	for _, s := range list[1:] {
		s.Gap = NullFloat(goal.Cost(float64(s.Mean)) - goal.Cost(float64(leader.Mean)))
		// A mean of survivors is too good. It can show that a configuration is worse, but not that it is better.
		if !leader.hasSurvivorBias {
			s.GapCI = NullFloat(meanDifference(s, leader).HalfWidth(comparisons))
		}
		s.IsContender = !(s.Gap > s.GapCI)
		if s.IsContender {
			candidates++
		}
		s.CI = s.intervalHalfWidth(1)
	}
	// The leader was selected for its mean (the winner's curse), so its interval must hold together with those of its contenders.
	leader.CI = leader.intervalHalfWidth(candidates)
	markDistantContenders(list, comparisons)
}

// markDistantContenders marks the contenders that are further behind than a significantly worse configuration, and those that would be significantly
// worse even with twice the standard error of the leader.
func markDistantContenders(list []*Configuration, comparisons int) {
	leader := list[0]
	far := math.Hypot(1, 2) * weightedSum(term{leader, 1}).HalfWidth(comparisons)
	for _, s := range list[1:] {
		if !s.IsContender && s.InfeasibleTrials == 0 {
			far = min(far, float64(s.Gap))
		}
	}
	for _, s := range list[1:] {
		s.IsDistantContender = s.IsContender && isFinite(float64(s.GapCI)) && float64(s.Gap) > far
	}
}

// intervalHalfWidth returns half the width of the confidence interval of the mean, which is one of several.
func (s *Configuration) intervalHalfWidth(among int) NullFloat {
	switch {
	case s.hasSurvivorBias:
		return NullFloat(math.NaN())
	case s.noise.hasIdenticalSeeds() || (len(s.members) > 0 && s.members[0].noise.hasIdenticalSeeds()):
		return 0
	}
	return NullFloat(weightedSum(term{s, 1}).HalfWidth(among))
}

// withResult returns the configurations that have a mean.
func withResult(list []*Configuration) []*Configuration {
	return slices.DeleteFunc(slices.Clone(list), func(s *Configuration) bool { return s.Count == 0 })
}

// allTied reports whether there are several configurations, and all have the same mean.
func allTied(list []*Configuration) bool {
	return len(list) > 1 && !slices.ContainsFunc(list, func(s *Configuration) bool { return s.Mean != list[0].Mean })
}
