package spec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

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
		"min: 1e-4, max: 1e-3, step: 3.1622776601683795":  "1e-4, 0.00031622776601683794, 1e-3",
		"min: 1, max: 10, step: 3.1623":                   "1.0, 3.1623, 10.0",
		"min: 1, max: 10, step: 3.16":                     "1.0, 3.16, 10.0",
		"min: 1, max: 10, step: 3.1":                      "1.0, 3.1, 9.61",
		"min: 1, max: 10, step: 3.2":                      "1.0, 3.2",
		"min: 1, max: 1.0021, step: 1.001":                "1.0, 1.001, 1.0021",
		"min: 1, max: 1.0029, step: 1.001":                "1.0, 1.001, 1.002001, 1.0029",
		"min: 1.0, max: 1.005, step: 2":                   "1.0",
		"min: 128, max: 513, step: 2":                     "128, 256, 512",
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

func TestEditKeepsExactSteps(t *testing.T) {
	const file = "program: a\nmethod: grid\ninclude: [{y: 0}]\nparameters:\n  x: {min: 1, max: 10, step: 3.16, distribution: log_uniform_values}\n  y: "
	sw := &sweeps.Sweep{Source: []byte(file + "{values: [1]}"), ExactSteps: true, Next: 2, DispatchedTrials: 2}
	edit := sweeps.Edit{Source: []byte(file + "{values: [1, 2]}")}
	edited, _, err := ReadEdit(sw, edit)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(edited.Space.ListedValues("x")); got != "[1 3.16 9.9856]" {
		t.Errorf("the edit has the values %s", got)
	}
	sw.AddFileVersion(edit.Source, "", time.Time{})
	_, plan, err := ReadSweep(sw)
	if err != nil {
		t.Fatal(err)
	}
	counts := map[any]int{}
	for i := range plan.Size() {
		if planned, err := plan.At(i); err == nil {
			counts[planned.Params["x"]]++
		}
	}
	if want := map[any]int{1.0: 3, 3.16: 3, 9.9856: 3}; !maps.Equal(counts, want) {
		t.Errorf("the trials by value are %v, want %v", counts, want)
	}
}

func TestValuesOfAWholeFileAreLimited(t *testing.T) {
	file := func(ranges, includes int, values string) []byte {
		text := []byte("program: a\nmethod: random\nparameters:\n  y: {value: 0}\n")
		for i := range ranges {
			text = fmt.Appendf(text, "  x%d: %s\n", i, values)
		}
		text = append(text, "include:\n"...)
		for i := range includes {
			text = fmt.Appendf(text, "- {y: %d}\n", i)
		}
		return text
	}
	const steps = "{min: 1, max: 10000, step: 1}"
	list := "{values: [" + strings.Repeat("1, ", 9999) + "2]}"
	for name, c := range map[string]struct {
		source []byte
		want   string
	}{
		"at the limit":      {file(10, 0, steps), ""},
		"steps":             {file(12, 0, steps), "more than 100000 values in total"},
		"steps and include": {file(1, 12, steps), "more than 100000 values in total"},
		"list and include":  {file(1, 101, list), "each of the 101 items of include repeats"},
	} {
		_, err := Parse(c.source, "s.yaml")
		if (err == nil) != (c.want == "") || (err != nil && strings.Count(err.Error(), c.want) != 1) {
			t.Errorf("%s gives %.300v, want %q once", name, err, c.want)
		}
	}
	if _, _, err := ReadSweep(&sweeps.Sweep{Source: file(6, 1, steps)}); err != nil {
		t.Errorf("a stored sweep gives %v", err)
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
