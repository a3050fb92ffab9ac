package spec

import (
	"cmp"
	"slices"
	"sort"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// A grid counts its points in the order of its parameters. The points that the file lists under first get the first
// indices instead, and the others follow in their order.

// maxFirst is how many points may run first, and maxLooked among how many they are looked for.
const maxFirst, maxLooked = 10_000, 1_000_000

// first decodes the points of a grid that run first.
func (d *decoder) first(s *Spec, n *yaml.Node) {
	points, at := d.partials(s, n, "first")
	switch {
	case s.Method != Grid:
		d.errorf(n, "first requires method: grid; hint: with method %s, list the first configurations under include", s.Method)
	case s.Continue != "":
		d.errorf(n, "first cannot be combined with continue, which runs the trials in its own order; hint: remove one of them")
	default:
		s.First = points
		for _, n := range at {
			s.firstAt = append(s.firstAt, placeOf(n))
		}
	}
}

// moved is where the points of a grid stand that run first.
type moved struct {
	points []int64      // in their new order
	sorted []movedPoint // in the grid's own order
}

type movedPoint struct{ point, number int64 }

// point returns the point with a number in the new order.
func (m *moved) point(number int64) int64 {
	if number < int64(len(m.points)) {
		return m.points[number]
	}
	number -= int64(len(m.points))
	return number + int64(sort.Search(len(m.sorted), func(k int) bool { return m.sorted[k].point-int64(k) > number }))
}

// number is the inverse of point.
func (m *moved) number(point int64) int64 {
	if k, is := m.search(point); is {
		return m.sorted[k].number
	}
	return m.from(point)
}

// from returns the number of the first point from the given one on that was not moved.
func (m *moved) from(point int64) int64 {
	k, _ := m.search(point)
	return point + int64(len(m.points)-k)
}

func (m *moved) search(point int64) (k int, is bool) {
	return slices.BinarySearchFunc(m.sorted, point, func(p movedPoint, point int64) int { return cmp.Compare(p.point, point) })
}

// advance finds the points that run first.
func (p *Plan) advance() error {
	seen, list := map[int64]bool{}, []int64(nil)
	for k, point := range p.spec.First {
		at := p.spec.firstAt[k]
		looked := 0
		found := false
		p.eachOf(point, 0, 0, func(number int64) bool {
			looked++
			e, err := p.combine(number)
			if err != nil {
				return looked < maxLooked // it is excluded, or its trial will report the error
			}
			if is, err := e.matches(point); is && err == nil {
				found = true
				if !seen[number] {
					seen[number], list = true, append(list, number)
				}
			}
			return looked < maxLooked && len(list) <= maxFirst
		})
		switch {
		case looked == maxLooked || len(list) > maxFirst:
			return p.spec.errorAt(at, "first matches more than %d configurations; hint: specify values for more parameters", maxFirst)
		case !found:
			return p.spec.errorAt(at, "first: the grid has no trial with these values")
		}
	}
	p.first = movedTo(list)
	return nil
}

// movedTo returns the order in which these points come first.
func movedTo(points []int64) moved {
	m := moved{points: points}
	for number, point := range points {
		m.sorted = append(m.sorted, movedPoint{point, int64(number)})
	}
	slices.SortFunc(m.sorted, func(a, b movedPoint) int { return cmp.Compare(a.point, b.point) })
	return m
}

// eachOf calls fn with the points of the grid that may have the values of a partial point, until fn returns false. number has the
// digits of the dimensions before k.
func (p *Plan) eachOf(point []given, k int, number int64, fn func(number int64) bool) bool {
	if k == len(p.dims) {
		return fn(number)
	}
	d := p.dims[k]
	q := p.spec.Space.params[d.param]
	from, to := int64(0), d.size
	wanted := slices.IndexFunc(point, func(g given) bool { return g.param == d.param })
	if wanted >= 0 && q.dist == IntUniform {
		v, whole := point[wanted].value.(int64)
		if !whole || !q.has(v) {
			return true
		}
		from, to = v-q.ilo, v-q.ilo+1
	}
	for digit := from; digit < to; digit++ {
		if (wanted < 0 || same(sweeps.Whole(q.gridValue(digit)), point[wanted].value)) && !p.eachOf(point, k+1, number+digit*d.stride, fn) {
			return false
		}
	}
	return true
}
