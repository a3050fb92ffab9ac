package nn

import (
	"math"
	"testing"
)

// TestBlockMoments compares mean and variance with those in float64: of channels around 0 and far from it, constant ones,
// and one whose first row is an outlier.
func TestBlockMoments(t *testing.T) {
	const channels = 5
	for _, rows := range []int{1, 2, 37, rowBlock} {
		r := NewRand(uint64(rows))
		x := make([]float32, rows*channels)
		for i := range rows {
			row := x[i*channels:][:channels]
			Normal(1)(row, r)
			row[1] += 1e4
			row[2] = 1e7
			row[3] = 1e-3 * row[3]
		}
		x[3] = 1e3
		mean, m2 := make([]float32, channels), make([]float32, channels)
		scratch := make([]float32, momentsScratchLen(channels))
		for i := range scratch {
			scratch[i] = float32(math.NaN())
		}
		blockMoments(x, mean, m2, scratch)
		for c := range channels {
			var sum, squares float64
			for i := range rows {
				sum += float64(x[i*channels+c])
			}
			m := sum / float64(rows)
			for i := range rows {
				d := float64(x[i*channels+c]) - m
				squares += d * d
			}
			deviation := math.Sqrt(squares / float64(rows))
			if math.Abs(float64(mean[c])-m) > 1e-6*(math.Abs(m)+deviation) || math.Abs(float64(m2[c])-squares) > 2e-5*squares {
				t.Errorf("channel %d of %d rows: mean %v and squares %v, want %v and %v", c, rows, mean[c], m2[c], m, squares)
			}
		}
	}
}
