package spec

import (
	"fmt"
	"math"
	"slices"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// decodePatience decodes after how many trials without improvement a search ends.
func (d *decoder) decodePatience(s *Spec, n *yaml.Node) {
	s.Patience, _ = d.decodeInt(n, "patience", 1, math.MaxInt32)
	switch {
	case s.Method == Grid, s.Method == Random && s.Unique:
		d.errorf(n, "patience ends a search, but this sweep runs each configuration of a grid; hint: remove it, or use method: bayes")
	case s.Method == NSGA2, s.Method == PBT:
		d.errorf(n, "patience does not apply to method %s; hint: remove it, and limit the sweep with run_cap", s.Method)
	case s.searchesFront:
		d.errorf(n, "patience does not apply to a search with several objectives; hint: remove it, and limit the sweep with run_cap")
	case s.Objective.Name == "":
		d.errorf(n, "patience needs an objective; hint: add metric: {name: loss, goal: minimize}")
	case !s.Method.IsAdaptive() && s.roleGrid() != nil && s.roleGrid().problemCount > 1:
		d.errorf(n, "with a separate parameter, patience needs an adaptive method; hint: use method: bayes")
	case s.Reuse:
		d.errorf(n, "patience cannot be combined with reuse; hint: remove one of them")
	}
}

// DependsOnResults reports whether each trial is computed by [Plan.Propose], because it depends on the results so far.
func (s *Spec) DependsOnResults() bool {
	return s.Method.IsAdaptive() || s.DefineByRun || s.Patience > 0
}

// checkPatience returns a *[sweeps.StalledError] if the search has run out of patience, and [sweeps.ErrNotYet] if only a running
// trial can prevent that. The seeds of a configuration count once, with their mean. As in the ranking, an infeasible one is never the best, and
// one with a diverged seed is behind those without.
func (p *Plan) checkPatience(trials []*sweeps.Trial) error {
	if p.spec.Patience == 0 {
		return nil
	}
	var best []float64 // see rankKey
	sinceBest := int64(0)
	running := false
	for _, block := range p.groupByBlock(trials) {
		switch {
		case isAddedTrial(block[0]): // the search did not choose it
		case slices.ContainsFunc(block, isUnfinished):
			running = true
		case !slices.ContainsFunc(block, p.hasResult): // a failure says nothing about the progress of the search
		default:
			sinceBest++
			feasibility, key := p.feasibility(block), p.rankKey(block)
			if feasibility.Violation() == 0 && (best == nil || slices.Compare(key, best) < 0) {
				best, sinceBest = key, 0
			}
		}
	}
	switch {
	case best == nil || sinceBest < p.spec.Patience:
		return nil
	case running:
		return sweeps.ErrNotYet
	}
	unit := "trials"
	if p.repeat > 1 {
		unit = "configurations"
	}
	return &sweeps.StalledError{Reason: fmt.Sprintf("%s has not improved in the last %d %s (patience: %d)", p.spec.Objective.Name, sinceBest, unit, p.spec.Patience)}
}

// rankKey orders feasible configurations that have a result, the best first.
func (p *Plan) rankKey(trials []*sweeps.Trial) []float64 {
	mean := p.meanResult(nil, filterOrAll(trials, p.hasResult), p.cost).Value
	if slices.ContainsFunc(trials, p.hasDiverged) {
		return []float64{1, mean}
	}
	return []float64{0, mean}
}
