package nn

import (
	"math"
	"testing"
)

func TestParallelInitDrawsTheSerialSequence(t *testing.T) {
	limit := math.Sqrt(6.0 / 10)
	for name, c := range map[string]struct {
		init Init
		next func(r *Rand) float64
	}{
		"normal":  {Normal(0.02), func(r *Rand) float64 { return 0.02 * r.Normal() }},
		"uniform": {XavierUniform(3, 7), func(r *Rand) float64 { return limit * (2*r.Uniform() - 1) }},
	} {
		w := make([]float32, 3*fillShares*minFillGrain+17)
		parallel, serial := NewRand(5), NewRand(5)
		c.init(w, parallel)
		for i, got := range w {
			if want := float32(c.next(serial)); got != want {
				t.Fatalf("%s: element %d is %v, want %v", name, i, got, want)
			}
		}
		if parallel.Uint64() != serial.Uint64() {
			t.Errorf("%s: the generator does not continue after the last element", name)
		}
	}
}
