package claims_test

import (
	"fmt"
	"testing"

	"swath/results/claims"
	"swath/sweeps"
)

// With one trial per value, the scatter around a line says little about the noise: a few points may line up by chance, and a
// real effect may be curved. So a stated noise takes precedence.
func TestTrendOfSingleTrialsUsesStatedNoise(t *testing.T) {
	const file = `
method: grid
command: [train]
metric: {name: score, goal: maximize}
parameters:
  layers: {values: [1, 2, 3, 4]}
claims:
  - {claim: deeper is better, larger_is_better: layers, noise: 1}
`
	for _, c := range []struct {
		name   string
		scores []float64
		want   claims.Verdict
	}{
		{"a straight line within the noise", []float64{0, 1, 2.1, 3}, claims.Undecided},
		{"a curve far above the noise", []float64{0, 45, 53, 58}, claims.Supported},
		{"a dip within the noise", []float64{0, 45, 58, 56}, claims.Supported},
		{"a peak", []float64{0, 45, 58, 50}, claims.NotSupported},
		{"the opposite trend", []float64{58, 53, 45, 0}, claims.NotSupported},
	} {
		found := judged(t, file, func(p sweeps.Params) map[string]float64 {
			layers, _ := p.Get("layers")
			return map[string]float64{"score": c.scores[int(parsed(t, fmt.Sprint(layers)))-1]}
		})[0]
		if found.Verdict != c.want {
			t.Errorf("%s is %s, want %s: %v", c.name, found.Verdict, c.want, found.Measured)
		}
	}
}
