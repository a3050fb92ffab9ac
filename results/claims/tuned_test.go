package claims_test

import (
	"math"
	"strings"
	"testing"

	"swath/results/claims"
	"swath/sweeps"
)

// Larger models are better when tuned, and worse on average, because they are more sensitive to the learning rate.
func TestClaimsAboutAComparedParameterUseTunedResults(t *testing.T) {
	const file = `
method: grid
program: t.py
repeat: 3
metric: {name: acc, goal: maximize}
parameters:
  size: {values: [1, 2, 3], role: compare}
  lr: {values: [1, 2, 3, 4, 5]}
claims:
  - {claim: a, best: {size: 3}}
  - {claim: b, best: {size: 1}}
  - {claim: c, larger_is_better: size}
  - {claim: d, no_effect: size, within: 0.02}
  - {claim: e, no_effect: size, within: 0.3}
`
	n := 0.0
	found := judged(t, file, func(p sweeps.Params) map[string]float64 {
		size, off := float64(p["size"].(int64)), float64(p["lr"].(int64)-3)
		if n++; size == 3 && off == 2 {
			return map[string]float64{"acc": math.NaN()}
		}
		return map[string]float64{"acc": 0.7 + 0.05*size - 0.05*size*off*off + 0.002*math.Sin(n*n)}
	})
	for i, want := range []claims.Verdict{claims.Supported, claims.NotSupported, claims.Supported, claims.NotSupported, claims.Supported} {
		if f := found[i]; f.Verdict != want || !strings.Contains(f.Measured[0], "each tuned") {
			t.Errorf("claim %s is %s, want %s: %q", f.Claim.Text, f.Verdict, want, f.Measured)
		}
	}
	if got := found[2].Measured[0]; !strings.Contains(got, "acc +0.10") && !strings.Contains(got, "acc +0.09") {
		t.Errorf("the trend must be 0.1: %s", got)
	}
}
