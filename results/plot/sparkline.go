package plot

import (
	"math"
	"strings"
)

const sparkLevels = "▁▂▃▄▅▆▇█"

// Sparkline draws a curve in one line of text, at most width characters long. Its characters range from the least
// to the greatest value. Each character stands for the mean of its points, and is a space if none of them is a
// number. The line is empty for fewer than two points.
func Sparkline(points []Point, width int) string {
	low, high := math.Inf(1), math.Inf(-1)
	first := math.Inf(1)
	last := math.Inf(-1)
	finiteCount := 0
	for _, p := range points {
		first, last = min(first, p.X), max(last, p.X)
		if isFinite(p.Y) {
			finiteCount++
		}
	}
	if finiteCount < 2 || first == last {
		return ""
	}
	width = min(width, len(points))
	means, counts := make([]float64, width), make([]float64, width)
	for _, p := range points {
		if isFinite(p.Y) {
			at := min(int((p.X-first)/(last-first)*float64(width)), width-1)
			counts[at]++
			means[at] = Interpolate(means[at], p.Y, 1/counts[at]) // a sum could overflow
		}
	}
	for i, n := range counts {
		if n > 0 {
			low, high = min(low, means[i]), max(high, means[i])
		}
	}
	var b strings.Builder
	steps := []rune(sparkLevels)
	for i, n := range counts {
		if n == 0 {
			b.WriteByte(' ')
		} else {
			b.WriteRune(steps[int(Fraction(means[i], low, high)*float64(len(steps)-1)+0.5)])
		}
	}
	return b.String()
}
