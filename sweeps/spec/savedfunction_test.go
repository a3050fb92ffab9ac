package spec

import (
	"strings"
	"testing"

	"swath/sweeps"
)

const savedFunction = `{"name": "f", "program": "/functions/1/trial.py", "command": ["python", "${program}"], "method": "bayes", "metric": {"name": "loss"}`

func TestObjectiveIsExtendedOutsideItsRange(t *testing.T) {
	p := mustRead(t, savedFunction+`, "define_by_run": true}`)
	from := runByRun(t, p, 1, 1, nil, branching)[0]
	if params := p.spec.StartParams(from); params[exactParameter] != nil {
		t.Errorf("a proposal starts with %v", params)
	}
	for _, change := range []string{"x=2.5", "seed=7"} {
		planned, err := p.Extend(1, from, []string{change}, nil)
		if err != nil {
			t.Fatal(err)
		}
		params := p.spec.StartParams(&sweeps.Trial{Params: planned.Params, Origin: planned.Origin})
		if params[exactParameter] != true || planned.Params[exactParameter] != nil || (params["x"] == 2.5) != (change == "x=2.5") {
			t.Errorf("%s: the trial has %v, and starts with %v", change, planned.Params, params)
		}
	}
}

func TestIncludeOfDefineByRunRespectsConstraints(t *testing.T) {
	p := mustRead(t, byRun+"method: bayes\nparameters: {a: {min: 1, max: 20}, b: {min: 1, max: 20}}\nconstraints: [a == b]\ninclude: [{a: 7}, {a: 1, b: 2}]")
	if planned, err := p.Propose(0, nil, nil); err != nil || planned.Params["b"] != int64(7) {
		t.Errorf("the first trial has %v, error %v", planned.Params, err)
	}
	if _, err := p.Propose(1, nil, nil); err == nil || !strings.Contains(err.Error(), "item 2 of include is ruled out") {
		t.Errorf("a configuration that violates a constraint: %v", err)
	}
}

func TestEarlierTrialsOfAStudyAreResults(t *testing.T) {
	const file = savedFunction + `, "run_cap": 8, "parameters": {"x": {"values": [1, 2, 3]}, "y": {"values": [1, 2]}, "epochs": {"value": 1}}`
	imported := []WarmStartSource{{Trials: searchOn(t, mustRead(t, file+"}"), nil, nil, 4, nil)}}
	for keys, want := range map[string]int{`}`: 6, `, "env": {"SWATH_OPTIMIZE": "1"}}`: 2} {
		if got := len(searchOn(t, mustRead(t, file+keys), nil, imported, 8, nil)); got != want {
			t.Errorf("with %s, %d trials ran, want %d", keys, got, want)
		}
	}
}
