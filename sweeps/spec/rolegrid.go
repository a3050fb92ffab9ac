package spec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"swath/sweeps"
)

// A method that draws or proposes configurations does not choose the parameters whose role the file states as average, separate or compare.
// It runs one search for each combination of separate and compared values (a problem), and each configuration that it chooses runs with
// every combination of averaged values. The search of a problem is an ordinary plan in which all these parameters are constants.
//
// The indices come in blocks of Plan.repeat trials, one block for each configuration. Problems take turns.

// maxRoleCombinations limits the combinations of averaged values, and those of separate values.
const maxRoleCombinations = 1000

// roleGrid has the parameters that a method must not choose, as indices into Space.params.
type roleGrid struct {
	averagedParams, separateParams []int
	averagedCount, problemCount    int64 // the numbers of their combinations
}

// roleGrid returns nil if the method chooses all parameters. A grid has every combination anyway, and an import chooses nothing.
func (s *Spec) roleGrid() *roleGrid {
	if s.Trainer == ImportedTrainer || s.enumeratesGrid() {
		return nil
	}
	grid := &roleGrid{averagedCount: 1, problemCount: 1}
	for i, p := range s.Space.params {
		if !p.isChosenByMethod() {
			continue
		}
		size := min(p.gridSize(), maxRoleCombinations+1)
		switch r := s.Space.roleOf(p); {
		case r.Stated && r.Role == Average:
			grid.averagedParams = append(grid.averagedParams, i)
			grid.averagedCount = min(grid.averagedCount*size, maxRoleCombinations+1)
		case r.Stated && r.Role.SplitsSearch():
			grid.separateParams = append(grid.separateParams, i)
			grid.problemCount = min(grid.problemCount*size, maxRoleCombinations+1)
		}
	}
	if len(grid.averagedParams)+len(grid.separateParams) == 0 {
		return nil
	}
	return grid
}

// TrialsPerConfiguration returns how many trials the file gives each configuration: one for each seed and fold. A search draws the averaged
// parameters whose role the file does not state, so those add none.
func (s *Spec) TrialsPerConfiguration() int64 {
	n := int64(max(s.Repeat, 1))
	if s.Space == nil || s.enumeratesGrid() {
		return n * max(s.GridSize(Average), 1)
	}
	if c := s.roleGrid(); c != nil {
		n *= c.averagedCount
	}
	return n
}

// enumeratesGrid reports whether the method runs every combination of a grid, in any order.
func (s *Spec) enumeratesGrid() bool {
	shuffles := s.Method == Random && s.Unique && s.Space.isEnumerable(int64(max(s.Repeat, 1)))
	return s.Method == Grid || shuffles
}

// applyRoleGrid adapts the plan of a method that draws to the file's stated roles.
func (p *Plan) applyRoleGrid() {
	p.roleGrid = p.spec.roleGrid()
	if p.roleGrid == nil {
		return
	}
	p.repeat = p.spec.TrialsPerConfiguration()
	if b := p.spec.Budget; b != nil {
		size := min(b.trialCount(p.spec.Method), math.MaxInt64/p.roleGrid.problemCount)
		if size < math.MaxInt64/p.roleGrid.problemCount {
			p.size = min((size+p.spec.baselineCount())*p.roleGrid.problemCount, cmp.Or(p.spec.RunCap, math.MaxInt64))
		}
	}
}

// nthCombination returns the n-th combination of the values of some parameters, by name. The last parameter changes fastest.
func (s *Space) nthCombination(params []int, n int64) map[string]any {
	values := map[string]any{}
	for _, i := range slices.Backward(params) {
		p := s.params[i]
		at := n % p.gridSize()
		n /= p.gridSize()
		values[p.name()] = p.gridValue(at)
		for _, member := range p.zipMembers {
			values[member.name()] = member.distinct[at]
		}
	}
	return values
}

// withConstants returns a copy of the spec in which some parameters are constants.
func (s *Spec) withConstants(values map[string]any) *Spec {
	out, space := *s, *s.Space
	out.Space, out.Include = &space, nil
	space.params = slices.Clone(space.params)
	for i, p := range space.params {
		if v, ok := values[p.name()]; ok && p.zipRow == nil {
			space.params[i] = &param{path: p.path, at: p.at, dist: Constant, values: []any{v}, kind: p.kind, zipMembers: p.zipMembers}
		}
	}
	return &out
}

// problemPlan returns the search of one combination of separate values, and these values.
func (p *Plan) problemPlan(n int64) (*Plan, map[string]any, error) {
	separate := p.spec.Space.nthCombination(p.roleGrid.separateParams, n)
	values := p.spec.Space.nthCombination(p.roleGrid.averagedParams, 0)
	maps.Copy(values, separate)
	s := p.spec.withConstants(values)
	for _, item := range p.spec.Include {
		isOtherProblem := slices.ContainsFunc(item.Space.params, func(q *param) bool {
			v, ok := separate[q.name()]
			return ok && q.dist == Constant && !equalValues(v, q.values[0])
		})
		if !isOtherProblem {
			s.Include = append(s.Include, item.withConstants(values))
		}
	}
	if s.RunCap > 0 { // a Latin hypercube has a layer for each configuration of the problem
		s.RunCap = ((s.RunCap-1)/p.repeat/p.roleGrid.problemCount + 1) * int64(max(s.Repeat, 1))
	}
	search, err := s.uncheckedPlan()
	return search, separate, err
}

// roleGridTrialAt computes a trial that does not depend on results.
func (p *Plan) roleGridTrialAt(index int64) (sweeps.PlannedTrial, error) {
	block := index / p.repeat
	search, _, err := p.problemPlan(block % p.roleGrid.problemCount)
	if err != nil {
		return sweeps.PlannedTrial{}, err
	}
	planned, err := search.baseTrialAt(block / p.roleGrid.problemCount * search.repeat)
	if err != nil {
		return sweeps.PlannedTrial{}, err
	}
	return p.withSeedAndFold(index, planned)
}

// withSeedAndFold gives a planned trial its index, and the averaged values and the seed of its place in the block.
func (p *Plan) withSeedAndFold(index int64, t sweeps.PlannedTrial) (sweeps.PlannedTrial, error) {
	place := index % p.repeat
	values := p.spec.Space.nthCombination(p.roleGrid.averagedParams, place%p.roleGrid.averagedCount)
	if p.spec.Repeat > 0 {
		values[seedParameter] = int64(p.spec.Seed) + place/p.roleGrid.averagedCount
	}
	params, err := p.spec.overrideParams(t.Params, values)
	if err != nil {
		return sweeps.PlannedTrial{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	t.Index, t.Params = index, params
	t.ID = p.trialID(params, index/p.repeat)
	return t, nil
}

// overrideParams returns the parameters of a trial with some other values, by dotted name. Expressions are computed again.
func (s *Spec) overrideParams(from sweeps.Params, values map[string]any) (sweeps.Params, error) {
	space := s.Space
	if s.IsBaseline(from) { // expressions must not read the parameters that it omits
		baseline, err := s.baselinePlan()
		if err != nil {
			return nil, err
		}
		space = baseline.spec.Space
	}
	e := newEvaluator(space)
	for i, p := range space.params {
		if p.isComputed() {
			continue
		}
		if v, ok := values[p.name()]; ok {
			e.set(i, v)
		} else if v, had := from.Get(p.name()); had {
			e.set(i, v)
		}
	}
	if err := e.deriveAll(); err != nil {
		return nil, err
	}
	params := space.buildParams(e.values, e.isKnown)
	for name, v := range from {
		if space.lacksParameter(name) {
			params[name] = v
		}
	}
	if seed, ok := values[seedParameter]; ok && space.lacksParameter(seedParameter) {
		params[seedParameter] = seed
	}
	return params, nil
}

// proposeWithRoles is Propose for a plan with stated roles. A new configuration goes to the problem that has had the fewest trials,
// and whose search has something to propose.
func (p *Plan) proposeWithRoles(index int64, trials []*sweeps.Trial, earlier priorTrials, leaderRung int) (sweeps.PlannedTrial, error) {
	block := index / p.repeat
	if i := slices.IndexFunc(trials, func(t *sweeps.Trial) bool { return t.Index/p.repeat == block }); i >= 0 {
		return p.withSeedAndFold(index, sweeps.PlannedTrial{Params: trials[i].Params, Why: "the same configuration with another seed or fold"})
	}
	type turn struct {
		problem int64
		trials  []*sweeps.Trial
		planned int // trials that were added do not use up its turns
	}
	turns := make([]turn, p.roleGrid.problemCount)
	for n := range p.roleGrid.problemCount {
		own := trialsWithValues(trials, p.spec.Space.nthCombination(p.roleGrid.separateParams, n))
		turns[n] = turn{n, own, len(slices.DeleteFunc(slices.Clone(own), isAddedTrial))}
	}
	slices.SortStableFunc(turns, func(a, b turn) int { return a.planned - b.planned })
	noProposalErr := ErrSearchExhausted
	for _, next := range turns {
		search, values, err := p.problemPlan(next.problem)
		if err != nil {
			return sweeps.PlannedTrial{}, err
		}
		own := index // promotions refer to other trials by their real indices
		if p.spec.Budget == nil {
			own = p.renumberTrials(next.trials, search.repeat)
		}
		switch planned, err := search.proposeFromOwnTrials(own, next.trials, earlier.withValues(values), leaderRung); {
		case err == nil:
			return p.withSeedAndFold(index, planned)
		case errors.Is(err, sweeps.ErrNotYet):
			noProposalErr = err
		case errors.As(err, new(*sweeps.StalledError)): // the other problems may still improve
			if !errors.Is(noProposalErr, sweeps.ErrNotYet) {
				noProposalErr = err
			}
		case !errors.Is(err, sweeps.ErrExcluded):
			return sweeps.PlannedTrial{}, err
		}
	}
	return sweeps.PlannedTrial{}, noProposalErr
}

// renumberTrials replaces the trials of a problem with copies that have the indices of the problem's own search, whose blocks have a
// given size. It returns the first index of the next block.
func (p *Plan) renumberTrials(trials []*sweeps.Trial, size int64) int64 {
	numbers := map[int64]int64{}
	for i, t := range trials {
		block := t.Index / p.repeat
		if _, known := numbers[block]; !known {
			numbers[block] = int64(len(numbers))
		}
		renumbered := *t
		renumbered.Index, trials[i] = numbers[block]*size, &renumbered
	}
	return int64(len(numbers)) * size
}

// trialsWithValues returns the trials that have no other values than the given ones.
func trialsWithValues(trials []*sweeps.Trial, values map[string]any) []*sweeps.Trial {
	return slices.DeleteFunc(slices.Clone(trials), func(t *sweeps.Trial) bool {
		for name, want := range values {
			if v, has := t.Params.Get(name); has && !equalValues(v, want) {
				return true
			}
		}
		return false
	})
}
