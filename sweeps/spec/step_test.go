package spec

import (
	"slices"
	"testing"

	"swath/sweeps"
)

// Every method tries the values of a range with a step, and no others.
func TestStep(t *testing.T) {
	want := []any{0.1, 0.2, 0.3, 0.4}
	for _, method := range append(proposers(), "grid", "random") {
		p := mustRead(t, "program: a\nmetric: {name: acc}\nrun_cap: 40\nparameters: {x: {min: 0.1, max: 0.45, step: 0.1}}\nmethod: "+method)
		var rows []*sweeps.Trial
		if p.spec.Method.IsAdaptive() {
			rows = propose(t, p, int64(len(want)), func(sweeps.Params) float64 { return 1 })
		} else {
			for i := range p.Size() {
				planned, err := p.At(i)
				if err != nil {
					t.Fatal(err)
				}
				rows = append(rows, &sweeps.Trial{Params: planned.Params})
			}
		}
		tried := map[any]bool{}
		for _, row := range rows {
			if !slices.Contains(want, row.Params["x"]) {
				t.Errorf("%s tries %v, want one of %v", method, row.Params["x"], want)
			}
			tried[row.Params["x"]] = true
		}
		if len(tried) != len(want) {
			t.Errorf("%s tries %d values of %d", method, len(tried), len(want))
		}
	}
}
