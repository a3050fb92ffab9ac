package claims_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"swath/results"
	"swath/results/analysis"
	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/spec"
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
	found := findingsOf(t, file, func(p sweeps.Params) map[string]float64 {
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
	for i, f := range found { // one pair has two intervals in one report, so the corrected one must be labeled
		if labeled := slices.Contains(f.Measured, "These intervals are corrected for all 3 pairs of values."); labeled != (i < 2) {
			t.Errorf("claim %s has %q", f.Claim.Text, f.Measured)
		}
	}
	if got := found[2].Measured[0]; !strings.Contains(got, "acc +0.10") && !strings.Contains(got, "acc +0.09") {
		t.Errorf("the trend must be 0.1: %s", got)
	}
}

const methods = `
method: grid
program: t.py
repeat: 3
metric: {name: acc, goal: maximize}
constraints: [metrics.latency <= 10]
parameters:
  m: {values: [0, 1, 2], role: compare}
  lr: {values: [0, 1, 2]}
  width: {expr: m * 2}
`

func TestAClaimAgreesWithTheTableOfComparedValues(t *testing.T) {
	file, plan, err := spec.Read([]byte(methods+"claims: [{claim: a, best: {m: 0}}]"), "t.yaml")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[claims.Verdict]bool{}
	for gap := 0.0; gap < 8; gap += 0.1 {
		var rows []results.Row
		for i := range plan.Size() {
			at, err := plan.At(i)
			if err != nil {
				t.Fatal(err)
			}
			m, lr := at.Params["m"].(int64), at.Params["lr"].(int64)
			acc := map[string]float64{"acc": 100 - []float64{0, gap, 30}[m] - 20*float64(lr) + math.Sin(float64(i*i))}
			row := results.Row{Index: i, Params: at.Params, State: sweeps.TrialFinished, Metrics: acc, Best: acc}
			if lr == 2 {
				row.Violation = 1
			}
			rows = append(rows, row)
		}
		table, found := analysis.Conclude(file, rows).Table.Rows, claims.Judge(file, file.Claims, rows)[0]
		if wins := table[0].Method == "0" && table[1].Verdict == analysis.PartWorse; wins != (found.Verdict == claims.Supported) {
			t.Errorf("with a gap of %.1f, the second value is %s, but the claim is %s: %q", gap, table[1].Verdict, found.Verdict, found.Measured)
		}
		seen[found.Verdict] = true
	}
	if !seen[claims.Supported] || !seen[claims.Undecided] {
		t.Errorf("the gaps give only the verdicts %v", seen)
	}
}

func TestAFileOfOnlyClaimsUsesTheParametersOfTheSweep(t *testing.T) {
	sweep, err := spec.Parse([]byte(methods+"claims: [{claim: own, best: {m: 0}}]"), "t.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file, err := claims.Parse([]byte("# note: new\nclaims:\n- claim: a\n  best: {m: 1}"), "c.yaml", sweep, nil)
	if err != nil {
		t.Fatal(err)
	}
	list := claims.FromSweepFile(file)
	if len(list) != 1 || list[0].Text != "a" {
		t.Fatalf("the claims are %+v, want only the claim a", list)
	}
	if got := list[0]; len(got.Cases) != 3 || len(got.DerivedParams) != 1 {
		t.Errorf("the claim is %+v, want 3 cases and 1 derived parameter", got)
	}
	if sweep.Claims[0].Text != "own" {
		t.Errorf("the sweep's claim is %q, want %q", sweep.Claims[0].Text, "own")
	}
	_, err = claims.Parse([]byte("claims:\n- {claim: a, best: {mm: 1}}\n"), "c.yaml", sweep, nil)
	if err == nil || !strings.Contains(err.Error(), "c.yaml:2") || !strings.Contains(err.Error(), `no parameter "mm"`) {
		t.Errorf("an unknown parameter gives the error %v", err)
	}
}
