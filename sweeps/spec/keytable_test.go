package spec

import (
	"reflect"
	"regexp"
	"slices"
	"testing"

	"swath/sweeps"
)

// Each row of the table is compared with what the key's example in the reference does to a sweep.
func TestKeyTable(t *testing.T) {
	// Every release's workers handle these keys of a task, or may ignore them without harm.
	harmless := []string{"name", "metric", "metrics", "metric_constraints", "trainer", "program", "command", "warm", "env", "resources", "timeout",
		"priority", "checkpoints", "continue"}
	decode := func(source string) *Spec {
		d := &decoder{file: "s.yaml"}
		return d.decodeSpec([]byte(source), d.parseDocument([]byte(source))) // an example may not fit the rest of the file
	}
	const base = "method: random\nprogram: base.py\nparameters: {epochs: {values: [1, 2]}}\n"
	example := regexp.MustCompile("Example: `([^`]+)`")
	for _, k := range fileKeys {
		t.Run(k.name, func(t *testing.T) {
			for _, f := range []sweeps.Feature{k.coordinator, k.worker} {
				if f != anyVersion && !slices.Contains(sweeps.Features(), f) {
					t.Errorf("sweeps.Features lacks %q", f)
				}
			}
			m := example.FindStringSubmatch(fileKeyDocs()[k.name].description)
			if m == nil {
				t.Fatal("schema.go has no example")
			}
			before := decode(base)
			replaced := k.name
			if k.name == "trainer" {
				replaced = "program"
			}
			after := decode(regexp.MustCompile("(?m)^"+replaced+":.*\n").ReplaceAllString(base, "") + m[1] + "\n")
			identity := func(s *Spec) string { return string(s.trainerIdentity()) + s.ReuseKey("") }
			if covered := identity(before) != identity(after); covered != k.changesResults {
				t.Errorf("changesResults is %t, but that the trial ID or the reuse key covers it is %t", k.changesResults, covered)
			}
			if !reflect.DeepEqual(before.Task(), after.Task()) && k.worker == anyVersion && !slices.Contains(harmless, k.name) {
				t.Error("the key reaches the worker, but needs no feature there")
			}
			if k.coordinator == anyVersion && !slices.Contains(keysWithoutFeature, k.name) {
				t.Error("released coordinators ignore the key, but it needs no feature")
			}
		})
	}
	for _, m := range macroFeatures {
		if !slices.Contains(sweeps.Features(), m.feature) {
			t.Errorf("sweeps.Features lacks %q", m.feature)
		}
	}
}

// keysWithoutFeature are the keys of the first release, and those that a coordinator may ignore without harm.
var keysWithoutFeature = []string{
	"name", "description", "method", "metric", "metrics", "parameters", "constraints", "run_cap", "repeat", "seed", "trainer", "program", "command", "env",
	"resources", "requires", "timeout", "retries", "priority", "time_limit", "checkpoints", "continue", "reuse",
	"warm", "claims", "labels",
}
