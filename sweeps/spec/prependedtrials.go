package spec

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// A grid may begin with other trials than its own: the baseline, and after an edit the new items of include. Each of these
// is a small plan that the grid follows as it follows an earlier version of its file, so no configuration runs twice.

// maxPrependedPlans is how many new items of include run before the rest of a grid. Each makes every later trial slower to compute.
const maxPrependedPlans = 20

// prependPlan puts the trials of q before those of the plan. Neither plan may have been used.
func (p *Plan) prependPlan(q *Plan) {
	q.defaultSeed = p.defaultSeed
	q.copyIndexRange(p)
	p.previousPlan = q
	p.firstIndex, p.earlierTrials = q.Size(), q.Count().Trials
	p.offset, p.shift = p.firstIndex, p.firstIndex
}

// prependBaseline makes a grid begin with its baseline. For the other methods, see initialtrials.go.
func (p *Plan) prependBaseline() {
	if p.spec.Baseline == nil || p.isSampled {
		return
	}
	if q, err := p.spec.baselinePlan(); err == nil && !p.moveToFront(q) { // the decoder has checked it
		p.prependPlan(q)
	}
}

// moveToFront moves the points of q to the front of the grid, if the grid has all of them. Unlike prependPlan, it leaves no gap in the indices.
func (p *Plan) moveToFront(q *Plan) bool {
	if p.previousPlan != nil || p.shuffleKey != 0 || q.pointCount > maxFirst {
		return false
	}
	var points []int64
	for n := range q.pointCount {
		wanted, err := q.baseTrialAt(n * q.repeat)
		number, found := p.findGridPoint(wanted.Params)
		if err != nil || !found {
			return false
		}
		if own, err := p.baseTrialAt(number * p.repeat); err != nil || own.ID != wanted.ID {
			return false
		}
		if point := p.pointOrder.pointAt(number); !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	others := slices.DeleteFunc(slices.Clone(p.pointOrder.points), func(point int64) bool { return slices.Contains(points, point) })
	p.pointOrder = newPointOrder(append(points, others...))
	return true
}

// prependNewIncludes makes a grid continue with the items of include that the previous version of its file did not have.
func (p *Plan) prependNewIncludes(before *Spec) {
	if len(p.spec.Include) == 0 {
		return
	}
	var old []*yaml.Node
	if n := topLevelValues(before.source)["include"]; n != nil {
		old = itemsOf(n)
	}
	prepended := 0
	for k, item := range itemsOf(topLevelValues(p.spec.source)["include"]) {
		if prepended == maxPrependedPlans || slices.ContainsFunc(old, func(n *yaml.Node) bool { return sameNode(n, item) }) {
			continue
		}
		if q, err := p.spec.Include[k].uncheckedPlan(); err == nil && q.size <= maxCounted {
			p.prependPlan(q)
			prepended++
		}
	}
}
