package spec

import (
	"slices"

	"swath/sweeps"
	"swath/sweeps/search"
)

// excludeOversized keeps a search from proposing requests that are at least as large as one that failed because it fits no worker. Such
// trials fail immediately, so they could use up the run cap before the first result arrives.
func (p *Plan) excludeOversized(h *search.History, axes []axis, space search.Space, trials []*sweeps.Trial) {
	if len(p.spec.resourceExprs) == 0 {
		return
	}
	e := newEvaluator(p.spec.Space)
	requestAt := func(point search.Point) (sweeps.Resources, bool) {
		p.setEvaluatorToPoint(e, axes, point)
		if e.deriveAll() != nil {
			return sweeps.Resources{}, false
		}
		needs, err := p.spec.ResourcesOf(p.trialParams(e, 0))
		return needs, err == nil
	}
	var oversized []sweeps.Resources
	for _, t := range trials {
		refused := t.State == sweeps.TrialFailed && t.Attempt == 0
		if !refused || t.Index < p.firstIndex { // an earlier version of the file may have requested more
			continue
		}
		point, inside := p.pointOf(axes, space, t.Params)
		if !inside {
			continue
		}
		needs, err := p.spec.ResourcesOf(t.Params)
		if _, computable := requestAt(point); computable && err == nil { // otherwise it failed for that reason
			oversized = append(oversized, needs)
		}
	}
	if len(oversized) == 0 {
		return
	}
	byConstraints := h.IsExcluded
	h.IsExcluded = func(point search.Point) bool {
		if byConstraints != nil && byConstraints(point) {
			return true
		}
		needs, computable := requestAt(point)
		return computable && slices.ContainsFunc(oversized, func(refused sweeps.Resources) bool { return needs.Max(refused) == needs })
	}
}
