package coordinator

import (
	"iter"

	"swath/sweeps"
)

// Downsample leaves out points of curves that nobody would see in a figure. The points of a metric must lie together. A
// metric of no more than most points stays whole. For other metrics the steps are divided into equal parts. Each part
// keeps its first, last, least and greatest point, so peaks stay as high as they were. Between half of most and most
// points are left. If steps go back, the parts have equally many points instead.
//
// Thin reads the points twice, and holds only the points that are left: a curve may be longer than the memory.
func Downsample(points iter.Seq[sweeps.Point], most int) []sweeps.Point {
	curves := map[string]*extent{}
	for p := range points {
		c := curves[p.Metric]
		if c == nil {
			c = &extent{low: p.Step, high: p.Step, last: p.Step}
			curves[p.Metric] = c
		}
		c.back = c.back || p.Step < c.last
		c.low = min(c.low, p.Step)
		c.high = max(c.high, p.Step)
		c.last = p.Step
		c.points = c.points + 1
	}
	var out []sweeps.Point
	var kept part
	for p := range points {
		c := curves[p.Metric]
		if c == nil {
			continue // the metric was begun meanwhile
		}
		if number := c.part(p.Step, most); c != kept.of || number != kept.number {
			out = kept.appendTo(out)
			kept = part{of: c, number: number}
		}
		kept.add(p)
	}
	return kept.appendTo(out)
}

// extent says where the steps of a curve lie.
type extent struct {
	points, low, high, last int64
	back                    bool // a step is less than the one before
	seen                    int64
}

// part returns the number of the part that the next point belongs to.
func (c *extent) part(step int64, most int) int64 {
	c.seen++
	parts := float64(max(1, most/4))
	switch {
	case c.points <= int64(most):
		return c.seen // each point is a part
	case c.back:
		return int64(float64(c.seen-1) / float64(c.points) * parts)
	}
	return int64((float64(step) - float64(c.low)) / (float64(c.high) - float64(c.low) + 1) * parts)
}

// part has the points that are kept of a part of a curve: the first, the least, the greatest and the last.
type part struct {
	of     *extent
	number int64
	points int
	kept   [4]sweeps.Point
	places [4]int // of the kept points in the part
}

func (k *part) add(p sweeps.Point) {
	isMin := sweeps.Minimize.Better(p.Value, k.kept[1].Value)
	isMax := sweeps.Maximize.Better(p.Value, k.kept[2].Value)
	for i, better := range [4]bool{false, isMin, isMax, true} { // first, minimum, maximum, last
		if k.points == 0 || better {
			k.kept[i], k.places[i] = p, k.points
		}
	}
	k.points++
}

// appendTo appends the points that are kept, in their order, each once.
func (k *part) appendTo(out []sweeps.Point) []sweeps.Point {
	order, last := [4]int{0, 1, 2, 3}, -1
	if k.places[1] > k.places[2] {
		order = [4]int{0, 2, 1, 3}
	}
	for _, i := range order {
		if k.points > 0 && k.places[i] > last {
			out, last = append(out, k.kept[i]), k.places[i]
		}
	}
	return out
}
