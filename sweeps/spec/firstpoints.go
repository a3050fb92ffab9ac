package spec

import (
	"cmp"
	"slices"
	"sort"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// A grid counts its points in the order of its parameters. The points that the file lists under first get the first
// indices instead, and the others follow in their order. In a pointOrder, a point is its place in the grid's own order, and a number is its
// place in the new one: with point 2 first, the numbers 0, 1, 2, 3 have the points 2, 0, 1, 3.

// maxFirst is how many points may run first, and maxFirstCandidates among how many they are looked for.
const maxFirst, maxFirstCandidates = 10_000, 1_000_000

// decodeFirst decodes the points of a grid that run first.
func (d *decoder) decodeFirst(s *Spec, n *yaml.Node) {
	points, at := d.decodePartialPoints(s, n, "first")
	switch {
	case s.Method != Grid:
		d.errorf(n, "first requires method: grid; hint: with method %s, list the first configurations under include", s.Method)
	case s.Continue != "":
		d.errorf(n, "first cannot be combined with continue, which runs the trials in its own order; hint: remove one of them")
	default:
		s.First = points
		for _, n := range at {
			s.firstAt = append(s.firstAt, positionOf(n))
		}
	}
}

// pointOrder is where the points of a grid stand that run first.
type pointOrder struct {
	points  []int64      // in their new order
	byPoint []movedPoint // in the grid's own order
}

type movedPoint struct{ point, number int64 }

// pointAt returns the point with a number in the new order.
func (m *pointOrder) pointAt(number int64) int64 {
	if number < int64(len(m.points)) {
		return m.points[number]
	}
	number -= int64(len(m.points))
	// Add the moved points that lie before the wanted one. point-k is how many unmoved points precede the k-th moved one.
	return number + int64(sort.Search(len(m.byPoint), func(k int) bool { return m.byPoint[k].point-int64(k) > number }))
}

// numberOf is the inverse of pointAt.
func (m *pointOrder) numberOf(point int64) int64 {
	if k, ok := m.findMoved(point); ok {
		return m.byPoint[k].number
	}
	return m.nextUnmovedNumber(point)
}

// nextUnmovedNumber returns the number of the first point from the given one on that was not moved.
func (m *pointOrder) nextUnmovedNumber(point int64) int64 {
	k, _ := m.findMoved(point)
	return point + int64(len(m.points)-k)
}

func (m *pointOrder) findMoved(point int64) (k int, ok bool) {
	return slices.BinarySearchFunc(m.byPoint, point, func(p movedPoint, point int64) int { return cmp.Compare(p.point, point) })
}

// orderFirstPoints finds the points that run first.
func (p *Plan) orderFirstPoints() error {
	seen := map[int64]bool{}
	var firstPoints []int64
	for k, point := range p.spec.First {
		at := p.spec.firstAt[k]
		checked := 0
		found := false
		p.forEachMatchingPoint(point, 0, 0, func(number int64) bool {
			checked++
			e, err := p.evaluateGridPoint(number)
			if err != nil {
				return checked < maxFirstCandidates // it is excluded, or its trial will report the error
			}
			if matches, err := e.matches(point); matches && err == nil {
				found = true
				if !seen[number] {
					seen[number] = true
					firstPoints = append(firstPoints, number)
				}
			}
			return checked < maxFirstCandidates && len(firstPoints) <= maxFirst
		})
		switch {
		case checked == maxFirstCandidates || len(firstPoints) > maxFirst:
			return p.spec.errorAt(at, "first matches more than %d configurations; hint: specify values for more parameters", maxFirst)
		case !found:
			return p.spec.errorAt(at, "first: the grid has no trial with these values")
		}
	}
	p.pointOrder = newPointOrder(firstPoints)
	return nil
}

// newPointOrder returns the order in which these points come first.
func newPointOrder(points []int64) pointOrder {
	m := pointOrder{points: points}
	for number, point := range points {
		m.byPoint = append(m.byPoint, movedPoint{point, int64(number)})
	}
	slices.SortFunc(m.byPoint, func(a, b movedPoint) int { return cmp.Compare(a.point, b.point) })
	return m
}

// forEachMatchingPoint calls fn with the points of the grid that may have the values of a partial point, until fn returns false. number has the
// digits of the dimensions before k.
func (p *Plan) forEachMatchingPoint(point []paramValue, k int, number int64, fn func(number int64) bool) bool {
	if k == len(p.dims) {
		return fn(number)
	}
	d := p.dims[k]
	q := p.spec.Space.params[d.param]
	from := int64(0)
	to := d.size
	wanted := slices.IndexFunc(point, func(g paramValue) bool { return g.param == d.param })
	if wanted >= 0 && q.dist == IntUniform {
		v, whole := point[wanted].value.(int64)
		if !whole || !q.mayHaveValue(v) {
			return true
		}
		from, to = v-q.intLo, v-q.intLo+1
	}
	for digit := from; digit < to; digit++ {
		matches := wanted < 0 || identicalValues(sweeps.IntIfIntegral(q.gridValue(digit)), point[wanted].value)
		if matches && !p.forEachMatchingPoint(point, k+1, number+digit*d.stride, fn) {
			return false
		}
	}
	return true
}
