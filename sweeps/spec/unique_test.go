package spec

import (
	"errors"
	"strings"
	"testing"

	"swath/sweeps"
)

// A unique random sweep has every point of its space once, in an order of its own, and ends.
func TestUniqueHasEveryPointOnce(t *testing.T) {
	const space = `
program: a.py
parameters:
  a: {values: [1, 2, 3]}
  b: {min: 1, max: 23}
  c: {expr: a * b}
constraints: [b != 7]
`
	_, grid := mustPlan(t, "method: grid"+space)
	ids := map[sweeps.TrialID]bool{}
	for i := range grid.Size() {
		if p, err := grid.At(i); err == nil {
			ids[p.ID] = true
		}
	}
	var orders []string
	for _, seed := range []string{"1", "2"} {
		_, p := mustPlan(t, "method: random\nunique: true\nseed: "+seed+space)
		if n := p.Count(); n.Trials != 66 || !n.Bounded || !n.Exact {
			t.Errorf("%+v, want 66 trials", n)
		}
		seen, order := map[sweeps.TrialID]bool{}, ""
		for i := p.NextCandidateIndex(0); i < p.Size(); i = p.NextCandidateIndex(i + 1) {
			planned, err := p.At(i)
			if errors.Is(err, sweeps.ErrExcluded) {
				continue
			}
			if err != nil || seen[planned.ID] || !ids[planned.ID] {
				t.Fatalf("trial %d: %v, %v", i, planned, err)
			}
			seen[planned.ID] = true
			order += string(planned.ID) + " "
		}
		if len(seen) != len(ids) {
			t.Errorf("%d points, want %d", len(seen), len(ids))
		}
		orders = append(orders, order)
	}
	if orders[0] == orders[1] {
		t.Error("the seed does not decide the order")
	}
	if _, p := mustPlan(t, "method: random\nunique: true\nrun_cap: 5\nprogram: a.py\nparameters: {x: {min: 0.5, max: 1.5}}\n"); p.Size() != 5 {
		t.Errorf("a space without end has %d indices", p.Size())
	}
}

func TestUniqueIsNotForNeedles(t *testing.T) {
	_, _, err := Read([]byte("method: random\nunique: true\nprogram: a.py\nparameters: {x: {min: 1, max: 1000000000}}\nconstraints: [x < 7]\n"), "a.yaml")
	if err == nil || !strings.Contains(err.Error(), "a.yaml:1:1: the constraints leave 6 of 1000000000 configurations") {
		t.Errorf("got %v", err)
	}
}

func TestRepeatsAreTold(t *testing.T) {
	for file, want := range map[string]string{
		"run_cap: 20\nparameters: {x: {values: [1, 2, 3]}}":               "17 of the first 20 draws repeat an earlier configuration",
		"parameters: {x: {values: [1, 2, 3]}}":                            "997 of the first 1000 draws",
		"run_cap: 20\nparameters: {x: {min: 0.5, max: 1.5}}":              "",
		"run_cap: 20\nparameters: {x: {min: 1, max: 1000000000}}":         "",
		"run_cap: 20\nunique: true\nparameters: {x: {values: [1, 2, 3]}}": "",
	} {
		_, p := mustPlan(t, "method: random\nprogram: a.py\n"+file)
		w := p.duplicateDrawsWarning()
		if (w == nil) != (want == "") || w != nil && !strings.Contains(w.Message, want) {
			t.Errorf("%s: %v, want %q", file, w, want)
		}
	}
}
