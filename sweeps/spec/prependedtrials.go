package spec

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// A grid may begin with other trials than its own: the baseline, and after an edit the new items of include. Each of these
// is a small plan that the grid follows as it follows an earlier version of its file, so no configuration runs twice.

// maxLeads is how many new items of include run before the rest of a grid. Each makes every later trial slower to compute.
const maxLeads = 20

// lead puts the trials of q before those of the plan. Neither plan may have been used.
func (p *Plan) lead(q *Plan) {
	q.ownSeed = p.ownSeed
	q.copyIndexRange(p)
	p.before = q
	p.from, p.begun = q.Size(), q.Count().Trials
	p.offset, p.shift = p.from, p.from
}

// leadBaseline makes a grid begin with its baseline. For the other methods, see initialtrials.go.
func (p *Plan) leadBaseline() {
	if p.spec.Baseline == nil || p.draws {
		return
	}
	if q, err := p.spec.baselinePlan(); err == nil && !p.moveToFront(q) { // the decoder has checked it
		p.lead(q)
	}
}

// moveToFront moves the points of q to the front of the grid, if the grid has all of them. Unlike lead, it leaves no gap in the indices.
func (p *Plan) moveToFront(q *Plan) bool {
	if p.before != nil || p.order != 0 || q.points > maxFirst {
		return false
	}
	var points []int64
	for n := range q.points {
		wanted, err := q.own(n * q.repeat)
		number, found := p.find(wanted.Params)
		if err != nil || !found {
			return false
		}
		if own, err := p.own(number * p.repeat); err != nil || own.ID != wanted.ID {
			return false
		}
		if point := p.first.point(number); !slices.Contains(points, point) {
			points = append(points, point)
		}
	}
	others := slices.DeleteFunc(slices.Clone(p.first.points), func(point int64) bool { return slices.Contains(points, point) })
	p.first = movedTo(append(points, others...))
	return true
}

// leadIncluded makes a grid continue with the items of include that the previous version of its file did not have.
func (p *Plan) leadIncluded(before *Spec) {
	if len(p.spec.Include) == 0 {
		return
	}
	var old []*yaml.Node
	if n := topLevel(before.source)["include"]; n != nil {
		old = itemsOf(n)
	}
	leads := 0
	for k, item := range itemsOf(topLevel(p.spec.source)["include"]) {
		if leads == maxLeads || slices.ContainsFunc(old, func(n *yaml.Node) bool { return sameNode(n, item) }) {
			continue
		}
		if q, err := p.spec.Include[k].plan(); err == nil && q.size <= maxCounted {
			p.lead(q)
			leads++
		}
	}
}
