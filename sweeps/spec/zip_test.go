package spec

import (
	"testing"

	"swath/sweeps"
)

// Every method keeps the values of coupled lists together, and a search learns from them.
func TestZip(t *testing.T) {
	const source = `
program: a
metric: {name: acc, goal: maximize}
run_cap: 40
parameters: {width: {values: [64, 64, 128]}, heads: {values: [2, 4, 4]}, lr: {min: 1, max: 2}}
zip: [width, heads]
method: `
	together := map[[2]any]bool{{int64(64), int64(2)}: true, {int64(64), int64(4)}: true, {int64(128), int64(4)}: true}
	for _, method := range append(proposers(), "grid", "random", "random\nunique: true") {
		p := mustRead(t, source+method)
		var rows []*sweeps.Trial
		if p.spec.Method.IsAdaptive() {
			rows = propose(t, p, 6, func(sweeps.Params) float64 { return 1 })
			if axes, space := p.spec.Space.searchAxes(); len(p.searchHistory(axes, space, rows, -1).Results) != 6 {
				t.Errorf("%s learns from %d of 6 results", method, len(p.searchHistory(axes, space, rows, -1).Results))
			}
		} else {
			for i := range p.Size() {
				planned, err := p.At(i)
				if err != nil {
					t.Fatal(err)
				}
				rows = append(rows, &sweeps.Trial{Params: planned.Params})
			}
		}
		points := map[string]bool{}
		for _, row := range rows {
			if !together[[2]any{row.Params["width"], row.Params["heads"]}] || len(row.Params) != 3 {
				t.Errorf("%s tries %s", method, row.Params.JSON())
			}
			points[string(row.Params.JSON())] = true
		}
		if len(points) != 6 {
			t.Errorf("%s tries %d points of 6", method, len(points))
		}
	}
}
