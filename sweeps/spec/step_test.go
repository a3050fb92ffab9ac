package spec

import (
	"reflect"
	"slices"
	"strings"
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

// Apart from its feature, a step that multiplies is the same as its list, so searches, figures and advice treat both alike.
func TestLogStepEqualsItsList(t *testing.T) {
	for bounds, list := range map[string]string{
		"min: 16, max: 512, step: 2":                      "16, 32, 64, 128, 256, 512",
		"min: 16, max: 127, step: 2":                      "16, 32, 64",
		"min: 1e-5, max: 1e-2, step: 10":                  "1e-5, 1e-4, 1e-3, 1e-2",
		"min: 0.1, max: 2.7, step: 3":                     "0.1, 0.3, 0.9, 2.7",
		"min: 0.1, max: 10, step: 10":                     "0.1, 1.0, 10.0",
		"min: 1.0, max: 4, step: 2":                       "1.0, 2.0, 4.0",
		"min: 4, max: 9, step: 1.5":                       "4.0, 6.0, 9.0",
		"min: 1, max: 2, step: 3":                         "1",
		"min: 1e-300, max: 1e308, step: 1e300":            "1e-300, 1.0, 1e300",
		"min: 3, max: 4e18, step: 1073741825":             "3, 3221225475, 3458764520262991875",
		"min: 9.313225746154785e-10, max: 1, step: 32768": "9.313225746154785e-10, 3.0517578125e-05, 1.0",
	} {
		const head = "program: a\nmethod: grid\nparameters:\n  x: "
		got := mustRead(t, head+"{"+bounds+", distribution: log_uniform_values}").spec.Space.params[0]
		want := mustRead(t, head+"{values: ["+list+"]}").spec.Space.params[0]
		want.hasLogStep = true
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s gives\n%+v, want\n%+v", bounds, got, want)
		}
	}
}

func TestLogStepWithOneValueWarns(t *testing.T) {
	s, err := Parse([]byte("method: grid\nprogram: t.py\nparameters: {x: {min: 32, max: 256, step: 32, distribution: log_uniform_values}}"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Message, "has only the value 32") {
		t.Errorf("the warnings are %v", s.Warnings)
	}
}
