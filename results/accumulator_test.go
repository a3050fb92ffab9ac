package results

import (
	"math"
	"testing"
)

// The quartiles are those of NumPy and R.
func TestQuantile(t *testing.T) {
	for part, want := range map[float64]float64{0: 1, 0.25: 1.75, 0.5: 2.5, 0.75: 4.75, 1: 10} {
		if got := Quantile([]float64{3, 10, 1, 2}, part); got != want {
			t.Errorf("%v: %v, want %v", part, got, want)
		}
	}
	if got := Quantile([]float64{1, 2, math.Inf(1)}, 0.5); got != 2 {
		t.Errorf("the median beside an infinite number is %v", got)
	}
}
