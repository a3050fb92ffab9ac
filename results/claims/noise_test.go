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
		found := findingsOf(t, file, func(p sweeps.Params) map[string]float64 {
			layers, _ := p.Get("layers")
			return map[string]float64{"score": c.scores[int(parsed(t, fmt.Sprint(layers)))-1]}
		})[0]
		if found.Verdict != c.want {
			t.Errorf("%s is %s, want %s: %v", c.name, found.Verdict, c.want, found.Measured)
		}
	}
}

// In this grid, the two gains of a wider MLP are almost equal by chance, although neither is twice the noise.
func TestStatedNoiseLimitsTheConfidenceOfASmallGrid(t *testing.T) {
	accuracy := map[[2]int64]float64{{120, 512}: 0.6127, {120, 1024}: 0.6186, {240, 512}: 0.6491, {240, 1024}: 0.6551}
	found := findingsOf(t, `
method: grid
trainer: vit
metric: {name: accuracy, goal: maximize}
parameters: {embed_dim: {values: [120, 240]}, mlp_dim: {values: [512, 1024]}}
claims:
  - {claim: supported, larger_is_better: embed_dim, noise: 0.0043}
  - {claim: undecided, larger_is_better: mlp_dim, noise: 0.0043}
  - {claim: undecided, best: {mlp_dim: 1024}, noise: 0.0043}
  - {claim: undecided, no_effect: mlp_dim, within: 0.01, noise: 0.0043}
  - {claim: supported, larger_is_better: mlp_dim, noise: 0.001}
`, func(p sweeps.Params) map[string]float64 {
		return map[string]float64{"accuracy": accuracy[[2]int64{p["embed_dim"].(int64), p["mlp_dim"].(int64)}]}
	})
	for i, f := range found {
		if string(f.Verdict) != f.Claim.Text {
			t.Errorf("claim %d is %s, want %s: %s", i, f.Verdict, f.Claim.Text, f.Measured)
		}
	}
}
