package spec

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"swath/internal/splitmix"
	"swath/sweeps"
	"swath/sweeps/search"
)

// In a define-by-run sweep, trials define parameters while they run, as Optuna objectives do. A trial uses the proposed value of a
// parameter if there is one, and otherwise draws a value itself. It reports both the value and the range (see [sweeps.Suggestion]).
// The search space is learned from those records, so a proposal still depends only on the stored trials, and needs no round trip.

// DeclaredParameters returns the top-level names of the parameters that come from the sweep file, and the seed.
func (s *Spec) DeclaredParameters() []string {
	names := []string{seedParameter}
	for _, p := range s.Space.params {
		names = append(names, p.path[0])
	}
	return names
}

// decodeDefineByRun rejects the keys that need all trials in advance, and decodes include, whose names cannot be checked yet.
func (d *decoder) decodeDefineByRun(s *Spec, given keyLookup) {
	for _, key := range []string{"continue", "first", "reuse"} {
		if n, ok := given(key); ok && (key != "reuse" || s.Reuse) {
			d.errorf(n, "%s cannot be combined with define_by_run, because the trials are not known in advance", key)
		}
	}
	n, ok := given("include")
	if !ok {
		return
	}
	for _, item := range itemsOf(n) {
		v, ok := d.decodeValue(item)
		if point, isMapping := v.(map[string]any); isMapping {
			s.IncludeParams = append(s.IncludeParams, point)
		} else if ok {
			d.errorf(item, "include must be a list of configurations, such as [{lr: 0.1}], not %s", describeNode(item))
		}
	}
}

// proposeDefineByRun computes a trial with a new configuration. number counts the configurations, and rung selects the budget, if any.
func (p *Plan) proposeDefineByRun(index, number int64, rung int, trials []*sweeps.Trial, earlier priorTrials) (sweeps.PlannedTrial, error) {
	e := newEvaluator(p.spec.Space)
	method := p.spec.sampler()
	if b := p.spec.Budget; b != nil {
		e.set(b.param, b.Rungs[rung])
	}
	propose := adaptiveMethods[method]
	if method == Random && p.spec.Unique {
		propose = search.Random
	}
	var values sweeps.Params // of the parameters that trials define
	var why string
	var err error
	switch {
	case number < int64(len(p.spec.IncludeParams)):
		values, err = p.setIncludedConfiguration(e, number)
		why = "a configuration of include"
	case method == Grid:
		e, values, err = p.nextUntriedCombination(trials)
		why = "the next combination of the values that trials have defined"
	case propose != nil:
		values, why, err = p.searchLearnedSpace(e, propose, trials, earlier)
	default:
		values = p.drawFromLearnedSpace(number, trials)
		err = p.drawInto(e, number)
		why = "drawn by method " + string(method)
	}
	if err == nil {
		err = e.deriveAll()
	}
	if err != nil {
		return sweeps.PlannedTrial{}, fmt.Errorf("trial %d of sweep %s: %w", index, p.spec.Name, err)
	}
	params := p.trialParams(e, index)
	maps.Copy(params, values)
	if p.spec.Budget != nil {
		why = ": " + why // it follows the promoter's reason
	}
	return sweeps.PlannedTrial{Index: index, ID: p.trialID(params, index/p.repeat), Params: params, Why: why}, nil
}

// setIncludedConfiguration sets an evaluator to a configuration of include, and returns the values that the sweep file does not declare. The
// declared parameters that the configuration leaves open are drawn until the constraints hold.
func (p *Plan) setIncludedConfiguration(e *evaluator, number int64) (sweeps.Params, error) {
	point := p.spec.IncludeParams[number]
	values := maps.Clone(point)
	var violated *expression
	for try := range maxTries {
		e.invalidateDerived()
		for i, q := range p.spec.Space.params {
			if v, has := point.Get(q.name()); has {
				e.set(i, v)
				delete(values, q.name())
				delete(values, q.path[0])
			} else if q.isChosenByMethod() {
				e.set(i, q.quantile(p.unitSample(i, number, try)))
			}
		}
		var err error
		if violated, err = e.firstViolated(p.spec.Space.constraints); violated == nil {
			return values, err
		}
	}
	return nil, fmt.Errorf("%w: item %d of include is ruled out by %s", sweeps.ErrInvalid, number+1, violated.subject)
}

// searchLearnedSpace proposes a point of the declared and the learned dimensions. It sets the evaluator to the declared part.
func (p *Plan) searchLearnedSpace(e *evaluator, propose func(search.Space, search.History, uint64) search.Proposal, trials []*sweeps.Trial, earlier priorTrials) (sweeps.Params, string, error) {
	axes, declared := p.spec.Space.searchAxes()
	if p.spec.Budget != nil {
		axes, declared = p.axesWithBudget(trials)
	}
	ownTrials := p.observations(axes, declared, trials)
	learned := learnSpace(declared, ownTrials)
	if len(learned.params) == 0 { // only until the first trial has ended, because the ranges may have changed since
		learned = learnSpace(declared, p.observations(axes, declared, slices.Concat(earlier.results, slices.Concat(earlier.estimates...))))
	}
	if len(learned.params) == 0 && !slices.ContainsFunc(axes, func(a axis) bool { return a.budget == nil }) {
		return nil, "drawn by the trial, because no trial has defined the search space yet", nil
	}
	h := p.searchHistory(axes, declared, nil, noBlock)
	p.recordObservations(&h, learned, ownTrials)
	estimate := p.addPriorToHistory(&h, learned.space, earlier, func(t *sweeps.Trial) (search.Point, bool) {
		if observed := p.observations(axes, declared, []*sweeps.Trial{t}); len(observed) > 0 {
			return learned.pointOf(observed[0], false)
		}
		return nil, false
	})
	proposal := search.Proposal{Point: estimate, Reason: estimateReason}
	if estimate == nil {
		proposal = propose(learned.space, h, p.spec.Seed)
	}
	if proposal.Point == nil && p.spec.Budget != nil {
		return nil, "", ErrSearchExhausted
	}
	if proposal.Point == nil {
		return nil, "", sweeps.ErrNotYet // a running trial may define more parameters
	}
	p.setEvaluatorToPoint(e, axes, proposal.Point)
	return learned.paramsAt(proposal.Point), proposal.Reason + p.describePrediction(proposal), nil
}

// recordObservations adds the trials to a history. The repetitions of a configuration count once, with the mean of their results.
func (p *Plan) recordObservations(h *search.History, l *learnedSpace, own []observation) {
	var completed []float64
	for _, o := range own {
		if value := p.cost(o.Trial); o.isComplete() && !math.IsNaN(value) {
			completed = append(completed, value)
		}
	}
	slices.Sort(completed)
	cost := func(t *sweeps.Trial) float64 {
		o := p.spec.Objective
		if t.Completion(o.Name) != sweeps.CompletionStopped || len(completed) == 0 {
			return p.cost(t)
		}
		// An intermediate value may be lucky, or another quantity, so it only ranks the trial within the worse half.
		return min(max(o.Goal.Cost(t.LastValue(o.Name)), completed[len(completed)/2]), completed[len(completed)-1])
	}
	for len(own) > 0 {
		first := own[0]
		var block []*sweeps.Trial
		for ; len(own) > 0 && own[0].Index/p.repeat == first.Index/p.repeat; own = own[1:] {
			block = append(block, own[0].Trial)
		}
		point, _ := l.pointOf(first, true)
		p.addToHistory(h, point, block, cost)
	}
}

// drawFromLearnedSpace returns the values of a draw of sobol or lhs. For other methods the trial draws them, because it knows its exact ranges.
func (p *Plan) drawFromLearnedSpace(number int64, trials []*sweeps.Trial) sweeps.Params {
	if p.spec.Method != Sobol && p.spec.Method != LatinHypercube {
		return nil
	}
	l := learnSpace(nil, p.observations(nil, nil, trials))
	draws := &Plan{spec: p.spec, size: p.size, repeat: p.repeat}
	point := make(search.Point, len(l.space))
	for i, d := range l.space {
		draws.drawKeys = append(draws.drawKeys, drawKey(p.spec.Seed, []string{d.Name}))
		draws.sobolDimensions = append(draws.sobolDimensions, len(p.drawKeys)+i)
		point[i] = math.NaN()
		if l.dimensionExists(point, i) {
			point[i] = dimensionQuantile(d, draws.unitSample(i, number, 0))
		}
	}
	return l.paramsAt(point)
}

// inheritSuggestions copies the suggested parameters of a trial to the one that continues it. Population-based training perturbs them.
func (p *Plan) inheritSuggestions(params sweeps.Params, from *sweeps.Trial, explore bool, index int64) {
	if !p.spec.DefineByRun {
		return
	}
	observed := p.observations(nil, nil, []*sweeps.Trial{from})
	for _, s := range observed[0].suggestions {
		params[s.Name] = s.Value
	}
	if explore {
		l := learnSpace(nil, observed)
		point, _ := l.pointOf(observed[0], false)
		maps.Copy(params, l.paramsAt(l.space.Perturb(point, splitmix.Mix(p.spec.Seed), int(index))))
	}
}

// moveSuggestedChanges moves the changes of suggested parameters from changed to params, and reports whether any of them differs. It
// rejects a value outside the range if the trial would replace that value; see [Spec.StartParams].
func (p *Plan) moveSuggestedChanges(from *sweeps.Trial, changed map[string]any, params sweeps.Params) (differs bool, err error) {
	for _, s := range sweeps.ParseSuggestions(from.Suggested) {
		v, has := changed[s.Name]
		if !has || !p.spec.Space.lacksParameter(s.Name) {
			continue
		}
		if r := rangeOf(s); math.IsNaN(r.coordinate(v)) && !p.spec.runsFunction() {
			return false, fmt.Errorf("%s=%s is outside the range that the trial defines (%s)\nhint: declare %[1]s in the parameters of the sweep",
				s.Name, sweeps.FormatValue(v), r.describe().Text)
		}
		differs = differs || !equalValues(v, s.Value)
		params[s.Name] = v
		delete(changed, s.Name)
	}
	return differs, nil
}

// nextUntriedCombination returns the first combination of a grid that no trial has. It fails with [sweeps.ErrNotYet] if there is none,
// because a running trial may define more parameters.
func (p *Plan) nextUntriedCombination(trials []*sweeps.Trial) (*evaluator, sweeps.Params, error) {
	if slices.ContainsFunc(trials, func(t *sweeps.Trial) bool { return t.State == sweeps.TrialFailed && t.Attempt == 0 }) {
		return nil, nil, ErrSearchExhausted // one trial has the error below already
	}
	file := *p.spec
	file.DefineByRun, file.Repeat = false, 0
	grid, err := file.uncheckedPlan()
	if err != nil {
		return nil, nil, err
	}
	key := func(params sweeps.Params) string {
		var b []byte
		for _, name := range p.spec.Space.names() {
			v, _ := params.Get(name)
			b = append(sweeps.AppendNormalizedJSON(b, v), 0)
		}
		return string(b)
	}
	groups := map[string][]observation{}
	for _, o := range p.observations(nil, nil, trials) {
		groups[key(o.Params)] = append(groups[key(o.Params)], o)
	}
	for i := grid.nextCandidateInGrid(0); i < grid.size; i = grid.nextCandidateInGrid(i + 1) {
		e, err := grid.evaluateGridPoint(i)
		if errors.Is(err, sweeps.ErrExcluded) {
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		values := sweeps.Params{}
		if found, err := findUntriedBranch(groups[key(grid.trialParams(e, i))], values); found || err != nil {
			return e, values, err
		}
	}
	return nil, nil, sweeps.ErrNotYet
}

// findUntriedBranch extends values to a branch that none of the trials has taken. All trials have the values so far. Each branch uses the range
// that its own trials defined, so conditional parameters and dependent ranges are enumerated exactly.
func findUntriedBranch(trials []observation, values sweeps.Params) (found bool, err error) {
	if len(trials) == 0 {
		return true, nil
	}
	var next *sweeps.Suggestion
	for _, o := range trials {
		if i := slices.IndexFunc(o.suggestions, func(s sweeps.Suggestion) bool { _, has := values[s.Name]; return !has }); i >= 0 {
			next = &o.suggestions[i]
			break
		}
	}
	if next == nil {
		return false, nil
	}
	r := rangeOf(*next)
	if r.valueCount() == 0 {
		return false, fmt.Errorf("%w: grid search cannot enumerate the continuous range of %s", sweeps.ErrInvalid, next.Name)
	}
	branches := map[string][]observation{}
	for _, o := range trials {
		if v, has := o.value(next.Name, true); has {
			key := string(sweeps.AppendNormalizedJSON(nil, v))
			branches[key] = append(branches[key], o)
		}
	}
	for i := range r.valueCount() {
		values[next.Name] = r.nthValue(i)
		if found, err := findUntriedBranch(branches[string(sweeps.AppendNormalizedJSON(nil, values[next.Name]))], values); found || err != nil {
			return found, err
		}
	}
	delete(values, next.Name)
	return false, nil
}
