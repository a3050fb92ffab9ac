package coordinator

import (
	"iter"

	"swath/sweeps"
)

// Downsample leaves out points of curves that nobody would see in a figure. The points of a metric must lie together. A
// metric of no more than maxPoints points stays whole. For other metrics the steps are divided into equal buckets. Each bucket
// keeps its first, last, least and greatest point, so peaks stay as high as they were. Between maxPoints/2 and maxPoints
// points are left. If steps go back, the buckets have equally many points instead.
//
// It reads the points twice, and holds only the points that are left: a curve may be longer than the memory.
func Downsample(points iter.Seq[sweeps.Point], maxPoints int) []sweeps.Point {
	curves := map[string]*curveExtent{}
	for p := range points {
		c := curves[p.Metric]
		if c == nil {
			c = &curveExtent{minStep: p.Step, maxStep: p.Step, lastStep: p.Step}
			curves[p.Metric] = c
		}
		c.stepsGoBack = c.stepsGoBack || p.Step < c.lastStep
		c.minStep = min(c.minStep, p.Step)
		c.maxStep = max(c.maxStep, p.Step)
		c.lastStep = p.Step
		c.points++
	}

	var out []sweeps.Point
	var kept curveBucket
	for p := range points {
		c := curves[p.Metric]
		if c == nil {
			continue // the metric was begun meanwhile
		}
		if number := c.nextBucket(p.Step, maxPoints); c != kept.curve || number != kept.number {
			out = kept.appendTo(out)
			kept = curveBucket{curve: c, number: number}
		}
		kept.add(p)
	}
	return kept.appendTo(out)
}

// curveExtent says where the steps of a curve lie.
type curveExtent struct {
	points, minStep, maxStep, lastStep int64
	stepsGoBack                        bool // a step is less than the one before
	pointsSeen                         int64
}

// nextBucket returns the number of the bucket that the next point belongs to.
func (c *curveExtent) nextBucket(step int64, maxPoints int) int64 {
	c.pointsSeen++
	buckets := float64(max(1, maxPoints/4))
	switch {
	case c.points <= int64(maxPoints):
		return c.pointsSeen // each point is a bucket
	case c.stepsGoBack:
		return int64(float64(c.pointsSeen-1) / float64(c.points) * buckets)
	}
	return int64((float64(step) - float64(c.minStep)) / (float64(c.maxStep) - float64(c.minStep) + 1) * buckets)
}

// curveBucket has the points that are kept of a bucket of a curve: the first, the least, the greatest and the last.
type curveBucket struct {
	curve     *curveExtent
	number    int64
	points    int
	extremes  [4]sweeps.Point
	positions [4]int // of the kept points in the bucket
}

func (k *curveBucket) add(p sweeps.Point) {
	const minimum, maximum = 1, 2
	isMin := sweeps.Minimize.Better(p.Value, k.extremes[minimum].Value)
	isMax := sweeps.Maximize.Better(p.Value, k.extremes[maximum].Value)
	for i, better := range [4]bool{false, isMin, isMax, true} { // first, minimum, maximum, last
		if k.points == 0 || better {
			k.extremes[i], k.positions[i] = p, k.points
		}
	}
	k.points++
}

// appendTo appends the points that are kept, in their order, each once.
func (k *curveBucket) appendTo(out []sweeps.Point) []sweeps.Point {
	order, last := [4]int{0, 1, 2, 3}, -1
	if k.positions[1] > k.positions[2] { // the maximum came before the minimum
		order = [4]int{0, 2, 1, 3}
	}
	for _, i := range order {
		if k.points > 0 && k.positions[i] > last {
			out = append(out, k.extremes[i])
			last = k.positions[i]
		}
	}
	return out
}
