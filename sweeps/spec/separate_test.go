package spec

import (
	"strings"
	"testing"

	"swath/sweeps"
)

func TestParseWithSeparate(t *testing.T) {
	const source = `program: x
method: random
run_cap: 9
baseline: {heads: 2}
parameters:
  patch: {values: [4, 8]}
  heads: {values: [2, 4]}
  tokens: {expr: 32 / patch}
  lr: {min: 0.001, max: 0.1}
  depth: {min: 1, max: 4, when: heads == 4}
`
	parse := func(names ...string) (*Spec, error) {
		return ParseWithSeparate(&sweeps.Sweep{Source: []byte(source), File: "s.yaml"}, names)
	}
	for _, name := range []string{"patch", "heads", "tokens", "depth"} {
		if s, err := parse(name); err != nil || s.RoleOf(name).Role != Separate {
			t.Errorf("%s is not separate: %v", name, err)
		}
	}
	s, err := parse("patch")
	if err != nil {
		t.Fatal(err)
	}
	if r := s.RoleOf("tokens"); r.Role != Separate || r.Follows != "patch" {
		t.Errorf("tokens does not follow patch: %+v", r)
	}
	if !s.IsBaseline(sweeps.Params{"patch": int64(8), "heads": int64(2)}) {
		t.Error("the baseline does not apply to each patch size")
	}
	for name, want := range map[string]string{"pach": "did you mean", "lr": "continuous range"} {
		if _, err := parse(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, want)
		}
	}
}
