package spec

import (
	"testing"

	"swath/sweeps"
)

func fileWithRange(method, param string) []byte {
	return []byte("program: a\nmethod: " + method + "\nmetric: {name: loss, goal: minimize}\nparameters: {x: " + param + "}\n")
}

func TestSearchScale(t *testing.T) {
	for _, c := range []struct {
		method, param string
		want          Scale
	}{
		{"bayes", "{min: 0.0001, max: 0.1}", LogScale},
		{"tpe", "{min: 0.001, max: 0.1}", LogScale},
		{"bayes", "{min: 0.01, max: 0.2}", LinearScale},
		{"bayes", "{min: 0.0, max: 0.1}", LinearScale},
		{"bayes", "{min: -1.0, max: 0.5}", LinearScale},
		{"bayes", "{min: 0.0, max: 0.99}", NearOneScale},
		{"bayes", "{min: 100, max: 1000000}", LinearScale},
		{"bayes", "{values: [0.001, 0.01, 0.1]}", ""},
		{"random", "{min: 0.0001, max: 0.1}", LinearScale},
		{"random", "{distribution: log_uniform_values, min: 1, max: 4}", LogScale},
		{"random", "{distribution: q_log_uniform_values, min: 100, max: 1000000, q: 1}", LogScale},
	} {
		s, err := Parse(fileWithRange(c.method, c.param), "sweep.yaml")
		if err != nil {
			t.Fatal(err)
		}
		if got := s.SearchScale("x"); got != c.want {
			t.Errorf("%s searches %s on the scale %q, want %q", c.method, c.param, got, c.want)
		}
	}
}

func TestNarrowedRangeKeepsLogScale(t *testing.T) {
	latest, err := Parse(fileWithRange("bayes", "{min: 0.0002, max: 0.001}"), "sweep.yaml")
	if err != nil {
		t.Fatal(err)
	}
	sw := &sweeps.Sweep{Next: 20}
	if got := TriedScales(sw, latest)["x"]; got != LinearScale {
		t.Errorf("a narrow range has the scale %q", got)
	}
	sw.Versions = append(sw.Versions, sweeps.Version{Source: fileWithRange("bayes", "{min: 0.0001, max: 0.1}"), File: "sweep.yaml", Next: 10})
	if got := TriedScales(sw, latest)["x"]; got != LogScale {
		t.Errorf("a range that was wide has the scale %q", got)
	}
}
