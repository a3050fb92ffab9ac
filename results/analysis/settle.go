package analysis

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// Settling is a race with a tolerance. A configuration is open while the interval of its gap to the leader allows that it is better
// by more than the tolerance. Each round gives more seeds to the leader and the open configurations. When none is open, or none may
// have more seeds, fresh seeds measure the leader; they take no part in the selection, so their mean is unbiased.
//
// No configuration is dropped for good, so a round is a function of the trials, and needs no stored state. The intervals are not
// corrected for the repeated looks: the error rate is measured by a simulation (settle_test.go), not proved.

const (
	// finalists is how many configurations of a search enter the race. They were selected for lucky results, so only new seeds count.
	finalists = 8
	// freshSeeds is how many results measure the winner.
	freshSeeds = 3
	// maxLostSeeds is how many added seeds of a configuration may end without a result before it gets no more.
	maxLostSeeds = 3
)

// race is the state of settling for one combination of separate parameters.
type race struct {
	*seedTable
	extensions []int64 // the first trial of each configuration that a user added after settling began
	added      bool    // settling has added a trial

	ranked   []*entrant // those that can win, the leader first
	diverged int        // configurations that cannot win, because a seed diverged
	open     []*entrant
	within   float64
	stuck    obstacle
	next     []spec.Repetition
}

// obstacle is a reason why more seeds cannot help.
type obstacle int

const (
	noObstacle obstacle = iota
	addedSeedsFail
	seedsHaveNoEffect
)

// NextRound returns the trials that a sweep with the key settle needs next, once all of its trials have ended. If there are none, the
// sweep is over.
func NextRound(file *spec.Spec, rows []results.Row) (next []spec.Repetition) {
	if file.Settle == nil || file.Objective.Name == "" {
		return nil
	}
	roles := rolesOf(file, rows)
	for _, part := range roles.each(rows) {
		next = append(next, newRace(file, part, roles).next...)
	}
	return next
}

// newRace groups the trials of one problem by configuration and seed, and decides the race.
func newRace(file *spec.Spec, rows []results.Row, roles roles) *race {
	r := &race{seedTable: newSeedTable(file, rows, roles, nil)}
	began := int64(math.MaxInt64) // the index of the first trial that settling added
	for _, e := range r.all {
		for _, run := range e.in(spec.Race, spec.Fresh) {
			began = min(began, run.rows[0].Index)
		}
	}
	r.added = began != math.MaxInt64
	// A user who trains the settled winner longer asks for one trial, and not for another race at that length.
	r.all = slices.DeleteFunc(r.all, func(e *entrant) bool {
		isLateExtension := e.first.Origin.Extends() && e.first.Index > began && len(e.in(spec.Race, spec.Fresh)) == 0
		if isLateExtension {
			r.extensions = append(r.extensions, e.first.Index)
		}
		return isLateExtension
	})
	r.decide()
	return r
}

// failing reports whether so many added seeds ended without a result that the configuration gets no more.
func (e *entrant) failing() bool { return count(e.in(spec.Race), (*seedRun).lost) >= maxLostSeeds }

// seedMeans returns the results of the seeds that have one.
func seedMeans(seeds []*seedRun) (means []float64) {
	for _, s := range seeds {
		if !math.IsNaN(s.mean) {
			means = append(means, s.mean)
		}
	}
	return means
}

// evidence returns the phases whose results decide the race.
func (r *race) evidence() []spec.Phase {
	if !r.file.SettlesFinalists() {
		return []spec.Phase{spec.Planned, spec.Race}
	}
	return []spec.Phase{spec.Race}
}

// decide ranks the configurations, and plans the next round.
func (r *race) decide() {
	field := r.all
	if r.file.SettlesFinalists() {
		field = r.finalists()
	}
	field = r.eligible(field, spec.Planned, spec.Race)
	r.ranked = r.rank(field, r.evidence()...)
	r.stuck = r.obstacle()
	if r.stuck != noObstacle {
		return
	}
	if r.file.SettlesFinalists() {
		for _, e := range field {
			r.repeat(e, spec.Race, min(2-len(seedMeans(e.in(spec.Race))), r.room(e)))
		}
	}
	if len(r.next) > 0 || len(r.ranked) == 0 {
		r.open = r.ranked[min(1, len(r.ranked)):]
		return
	}
	leader := r.ranked[0]
	r.within = r.tolerance()
	var racing []*entrant
	for i, e := range r.ranked[1:] {
		mayLead := float64(e.configuration.BehindCI - e.configuration.Behind)
		if mayLead <= r.within {
			continue
		}
		r.open = append(r.open, e)
		if !math.IsNaN(mayLead+r.within) || i+1 < finalists { // while the noise is unknown, the best few measure it for all
			racing = append(racing, e)
		}
	}
	if len(r.open) > 0 || r.seedsOf(leader) < spec.MinSeeds {
		for _, e := range append(racing, leader) {
			// Larger steps for long races keep more workers busy.
			r.repeat(e, spec.Race, min(max(1, r.seedsOf(e)/5), r.room(e)))
		}
	}
	if len(r.next) == 0 {
		fresh := leader.in(spec.Fresh)
		done := count(fresh, func(s *seedRun) bool { return !math.IsNaN(s.mean) || s.diverged })
		if count(fresh, (*seedRun).lost) < maxLostSeeds {
			r.repeat(leader, spec.Fresh, freshSeeds-done)
		}
	}
}

// finalists returns the configurations that lead the ranking without settling's seeds. One that has entered the race stays in it. The
// baseline enters too, because the summary compares the winner with it.
func (r *race) finalists() (field []*entrant) {
	var planned []results.Row
	owners := map[int64]*entrant{}
	for _, e := range r.eligible(r.all, spec.Planned) {
		for _, run := range e.in(spec.Planned) {
			for _, row := range run.rows {
				planned = append(planned, *row)
				owners[row.Index] = e
			}
		}
	}
	search := newPartRanking(r.file.Objective.Name, r.file, planned, r.roles)
	for _, s := range search.rankConfigurations(planned) {
		e := owners[s.Trials[0]]
		qualifies := s.Count > 0 && (len(field) < finalists || r.file.IsBaseline(e.first.Params))
		if qualifies || len(seedMeans(e.in(spec.Race))) > 0 {
			field = append(field, e)
		}
	}
	return field
}

// seedsOf returns how many results of a configuration decide the race.
func (r *race) seedsOf(e *entrant) int { return len(seedMeans(e.in(r.evidence()...))) }

// room returns how many more seeds a configuration may have.
func (r *race) room(e *entrant) int {
	if e.failing() {
		return 0
	}
	return r.file.Settle.MaxSeeds - count(e.in(r.evidence()...), func(s *seedRun) bool { return !s.interrupted })
}

// eligible returns the configurations that can win, according to the seeds of some phases. They keep the metric constraints, and none of
// their seeds diverged, unless that is so for all.
func (r *race) eligible(field []*entrant, phases ...spec.Phase) []*entrant {
	field = slices.DeleteFunc(slices.Clone(field), func(e *entrant) bool {
		var trials []*results.Row
		for _, s := range e.in(phases...) {
			trials = append(trials, s.rows...)
		}
		return anyViolates(feasibilityOf(trials, r.file.Objective.Name), trials, r.file.Objective.Name)
	})
	stable := slices.DeleteFunc(slices.Clone(field), func(e *entrant) bool {
		return slices.ContainsFunc(e.in(phases...), func(s *seedRun) bool { return s.diverged })
	})
	if !slices.ContainsFunc(stable, func(e *entrant) bool { return len(seedMeans(e.seeds)) > 0 }) {
		return field
	}
	r.diverged += len(field) - len(stable)
	return stable
}

// rank orders configurations by their complete seeds of some phases, the best first, and sets their standing. It leaves out those without
// such a seed. The folds are the same for all, so they are no noise: a seed counts once, with its mean over the folds.
func (r *race) rank(field []*entrant, phases ...spec.Phase) (ranked []*entrant) {
	seeds, objective := map[string]int{}, r.file.Objective
	for _, e := range field {
		s := &Configuration{Params: e.first.Params.Without(r.roles.average...)}
		for _, run := range e.in(phases...) {
			complete := !math.IsNaN(run.mean)
			for _, row := range run.rows {
				s.Trials = append(s.Trials, row.Index)
				switch {
				case complete:
					s.Count++
					s.Time += row.Duration
					s.last += row.Metrics[objective.Name] / float64(len(run.rows))
				case row.Completion(objective.Name) == sweeps.CompletionDiverged:
					s.Diverged++
				case row.State == sweeps.TrialFailed:
					s.Failed++
				}
			}
			if _, known := seeds[run.key]; complete {
				if !known {
					seeds[run.key] = len(seeds)
				}
				s.values, s.seeds = append(s.values, run.mean), append(s.seeds, seeds[run.key])
			}
		}
		if s.Count > 0 {
			s.ranked = e.results(objective)
			s.finish()
			e.configuration, ranked = s, append(ranked, e)
		}
	}
	if len(ranked) == 0 {
		return nil
	}
	byMean := func(a, b *entrant) int {
		return cmp.Compare(objective.Goal.Cost(float64(a.configuration.Mean)), objective.Goal.Cost(float64(b.configuration.Mean)))
	}
	slices.SortStableFunc(ranked, byMean)
	fitNoise(standings(ranked), len(seeds)) // may adjust the means
	slices.SortStableFunc(ranked, byMean)
	compare(standings(ranked), objective.Goal, len(ranked)-1, 0)
	return ranked
}

// results returns the entrant's trials that have a result, of all phases: any of them may have the best model.
func (e *entrant) results(o sweeps.Objective) (list []rankedTrial) {
	for _, run := range e.seeds {
		for _, row := range run.rows {
			if v, ok := row.Contends(o.Name); ok && !row.Stopped() {
				list = append(list, rankedTrial{row.Index, o.Goal.Cost(v), o.Goal.Cost(row.Metrics[o.Name])})
			}
		}
	}
	return list
}

func standings(ranked []*entrant) []*Configuration {
	list := make([]*Configuration, len(ranked))
	for i, e := range ranked {
		list[i] = e.configuration
	}
	return list
}

// obstacle returns why more seeds cannot help.
func (r *race) obstacle() obstacle {
	failed, worked := 0, 0
	for _, e := range r.all {
		added := e.in(spec.Race, spec.Fresh)
		failed += count(added, func(s *seedRun) bool { return s.lost() && !s.diverged })
		worked += count(added, func(s *seedRun) bool { return (!s.lost() && !s.interrupted) || s.diverged })
	}
	if failed >= 2 && worked == 0 {
		return addedSeedsFail
	}
	varies := func(e *entrant) bool {
		means := seedMeans(e.in(r.evidence()...))
		return slices.Max(means)-slices.Min(means) > 1e-12*math.Abs(means[0])
	}
	if len(r.ranked) > 0 && r.seedsOf(r.ranked[0]) >= spec.MinSeeds && !slices.ContainsFunc(r.ranked, varies) {
		return seedsHaveNoEffect
	}
	return noObstacle
}

// tolerance returns the difference that does not matter. By default it is the standard deviation between the seeds of the best
// configurations, rounded to two digits; NaN while that is unknown.
func (r *race) tolerance() float64 {
	if within := r.file.Settle.Within; within > 0 {
		return within
	}
	var deviations []float64
	for _, e := range r.ranked {
		if _, sd, _ := results.Interval(seedMeans(e.in(r.evidence()...))); sd > 0 && len(deviations) < finalists {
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

// repeat plans n more seeds of a configuration.
func (r *race) repeat(e *entrant, phase spec.Phase, n int) {
	r.next = append(r.next, r.moreSeeds(e, phase, n)...)
}
