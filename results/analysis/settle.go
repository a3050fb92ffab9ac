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
	file      *spec.Spec
	roles     roles
	seedNames []string   // the parameters that a repetition changes
	all       []*entrant // in the order of their first trials
	folds     []fold     // of all configurations
	added     bool       // settling has added a trial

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

// fold is a combination of the averaged parameters other than seeds, by dotted name. Each seed runs with every fold.
type fold struct {
	key    string
	values map[string]any
}

// entrant is a configuration in a race.
type entrant struct {
	first   *results.Row
	folds   []fold
	seeds   []*seedRun
	setting *Setting // its standing in the last ranking
}

// seedRun has the trials of a configuration with one seed, which differ in their fold.
type seedRun struct {
	key   string
	phase spec.Phase
	rows  []*results.Row
	// mean is that of the trials' results; NaN if one of them has none.
	mean                 float64
	diverged             bool
	pending, interrupted bool // a trial has not ended; a trial was canceled or discarded
}

// lost reports whether the seed ended without a result, for another reason than a user's command.
func (s *seedRun) lost() bool { return math.IsNaN(s.mean) && !s.pending && !s.interrupted }

// NextRound returns the trials that a sweep with the key settle needs next, once all of its trials have ended. If there are none, the
// sweep is over.
func NextRound(file *spec.Spec, rows []results.Row) (next []spec.Repetition) {
	if file.Settle == nil || file.Objective.Name == "" {
		return nil
	}
	roles := rolesOf(file, rows)
	parts := roles.split(rows)
	if parts == nil {
		parts = [][]results.Row{rows}
	}
	for _, part := range parts {
		next = append(next, newRace(file, part, roles).next...)
	}
	return next
}

// newRace groups the trials of one problem by configuration and seed, and decides the race.
func newRace(file *spec.Spec, rows []results.Row, roles roles) *race {
	r := &race{file: file, roles: roles, seedNames: file.SeedParameters()}
	foldNames := slices.DeleteFunc(slices.Clone(roles.average), func(name string) bool { return slices.Contains(r.seedNames, name) })
	// A parameter that follows another one may follow the seed, so it does not identify a fold.
	keyNames := slices.DeleteFunc(slices.Clone(foldNames), func(name string) bool { return file.RoleOf(name).Follows != "" })
	sorted := make([]*results.Row, len(rows))
	for i := range rows {
		sorted[i] = &rows[i]
	}
	slices.SortFunc(sorted, func(a, b *results.Row) int { return cmp.Compare(a.Index, b.Index) })
	entrants := map[string]*entrant{}
	for _, row := range sorted {
		key := roles.key(row.Params)
		e := entrants[key]
		if e == nil {
			e = &entrant{first: row}
			entrants[key], r.all = e, append(r.all, e)
		}
		f := fold{pointKey(row.Params, keyNames...), map[string]any{}}
		for _, name := range foldNames {
			if v, has := row.Params.Get(name); has {
				f.values[name] = v
			}
		}
		phase := spec.PhaseOf(row.Params, r.seedNames)
		e.add(row, pointKey(row.Params, r.seedNames...), phase, file.Objective.Name)
		e.folds, r.folds, r.added = withFold(e.folds, f), withFold(r.folds, f), r.added || phase != spec.Planned
	}
	r.decide()
	return r
}

func withFold(list []fold, f fold) []fold {
	if slices.ContainsFunc(list, func(other fold) bool { return other.key == f.key }) {
		return list
	}
	return append(list, f)
}

// add adds a trial to the run of its seed.
func (e *entrant) add(row *results.Row, seed string, phase spec.Phase, metric string) {
	at := slices.IndexFunc(e.seeds, func(s *seedRun) bool { return s.key == seed })
	if at < 0 {
		at, e.seeds = len(e.seeds), append(e.seeds, &seedRun{key: seed, phase: phase})
	}
	s := e.seeds[at]
	v, ok := row.Result(metric)
	if !ok || row.Stopped() {
		v = math.NaN()
	}
	s.rows = append(s.rows, row)
	s.mean += (v - s.mean) / float64(len(s.rows))
	s.pending = s.pending || !row.State.Terminal()
	s.interrupted = s.interrupted || row.State == sweeps.TrialCancelled
	s.diverged = s.diverged || row.State != sweeps.TrialCancelled && row.Completion(metric) == sweeps.CompletionDiverged
}

// in returns the entrant's seeds of some phases.
func (e *entrant) in(phases ...spec.Phase) []*seedRun {
	return slices.DeleteFunc(slices.Clone(e.seeds), func(s *seedRun) bool { return !slices.Contains(phases, s.phase) })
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
	if r.file.Method == spec.Grid {
		return []spec.Phase{spec.Planned, spec.Race}
	}
	return []spec.Phase{spec.Race}
}

// decide ranks the configurations, and plans the next round.
func (r *race) decide() {
	field := r.all
	if r.file.Method != spec.Grid {
		field = r.rank(r.eligible(field, spec.Planned), spec.Planned)
		cut := min(len(field), finalists)
		if at := slices.IndexFunc(field, func(e *entrant) bool { return r.file.IsBaseline(e.first.Params) }); at >= cut {
			field[cut] = field[at] // the summary compares the winner with the baseline, so it needs the same seeds
			cut++
		}
		field = field[:cut]
	}
	field = r.eligible(field, spec.Planned, spec.Race)
	r.ranked = r.rank(field, r.evidence()...)
	if r.stuck = r.obstacle(); r.stuck != noObstacle {
		return
	}
	if r.file.Method != spec.Grid {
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
		mayLead := float64(e.setting.BehindCI - e.setting.Behind)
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
		s := &Setting{Params: e.first.Params.Without(r.roles.average...)}
		for _, run := range e.in(phases...) {
			complete := !math.IsNaN(run.mean)
			for _, row := range run.rows {
				s.Trials = append(s.Trials, row.Index)
				switch {
				case complete:
					s.Count, s.Time, s.last = s.Count+1, s.Time+row.Duration, s.last+row.Metrics[objective.Name]/float64(len(run.rows))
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
			e.setting, ranked = s, append(ranked, e)
		}
	}
	if len(ranked) == 0 {
		return nil
	}
	byMean := func(a, b *entrant) int {
		return cmp.Compare(objective.Goal.Cost(float64(a.setting.Mean)), objective.Goal.Cost(float64(b.setting.Mean)))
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

func standings(ranked []*entrant) []*Setting {
	list := make([]*Setting, len(ranked))
	for i, e := range ranked {
		list[i] = e.setting
	}
	return list
}

// obstacle returns why more seeds cannot help.
func (r *race) obstacle() obstacle {
	failed, worked := 0, 0
	for _, e := range r.all {
		added := e.in(spec.Race, spec.Fresh)
		failed += count(added, func(s *seedRun) bool { return s.lost() && !s.diverged })
		worked += count(added, func(s *seedRun) bool { return !s.lost() && !s.interrupted || s.diverged })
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

// repeat plans n more seeds of a configuration. All configurations take the seeds of a phase in the same order, so they are compared on
// equal seeds.
func (r *race) repeat(e *entrant, phase spec.Phase, n int) {
	folds := e.folds
	if r.file.Method != spec.Grid { // a search may have drawn only one fold for the configuration
		folds = r.folds
	}
	for k := 0; n > 0; k++ {
		seed, ok := phase.Seed(k)
		if !ok {
			return
		}
		used := slices.ContainsFunc(e.seeds, func(s *seedRun) bool {
			v, _ := s.rows[0].Params.Get(r.seedNames[0])
			return sweeps.Whole(v) == any(seed)
		})
		if used {
			continue
		}
		for _, f := range folds {
			r.next = append(r.next, spec.Repetition{Of: e.first.Index, Params: e.first.Params, Values: f.values, Phase: phase, Seed: seed})
		}
		n--
	}
}
