package spec

import (
	"errors"
	"strings"
	"testing"

	"swath/sweeps"
)

// Every method gives a trial the parameters that exist for it and no others; and where there are finitely many
// points it tries each once.
func TestWhen(t *testing.T) {
	const source = `
program: a
metric: {name: acc, goal: maximize}
run_cap: 200
parameters:
  optimizer: {values: [sgd, adam, lion]}
  momentum: {values: [0.9, 0.99], when: optimizer == "sgd"}
  betas: {parameters: {one: {values: [1, 2, 3]}, two: {value: 5}}, when: 'optimizer in ["adam", "lion"]'}
method: `
	for _, method := range append(proposers(), "grid", "random", "random\nunique: true") {
		p := mustRead(t, source+method)
		var rows []*sweeps.Trial
		if p.spec.Method.IsAdaptive() {
			rows = propose(t, p, 8, func(sweeps.Params) float64 { return 1 })
			if _, err := p.Propose(8, rows, nil); !errors.Is(err, ErrSearchExhausted) {
				t.Errorf("%s after all 8 points: %v", method, err)
			}
			if axes, space := p.spec.Space.searchAxes(); len(p.searchHistory(axes, space, rows, -1).Results) != 8 {
				t.Errorf("%s does not learn from every trial", method)
			}
		} else {
			for i := range p.Size() {
				planned, err := p.At(i)
				if errors.Is(err, sweeps.ErrExcluded) {
					continue
				}
				if err != nil {
					t.Fatal(err)
				}
				rows = append(rows, &sweeps.Trial{Params: planned.Params})
			}
		}
		points := map[string]bool{}
		for _, row := range rows {
			_, momentum := row.Params.Get("momentum")
			_, one := row.Params.Get("betas.one")
			_, two := row.Params.Get("betas.two")
			_, group := row.Params["betas"]
			if sgd := row.Params["optimizer"] == "sgd"; momentum != sgd || one == sgd || two == sgd || group == sgd {
				t.Errorf("%s tries %s", method, row.Params.JSON())
			}
			points[string(row.Params.JSON())] = true
		}
		if len(points) != 8 || method != "random" && len(rows) != 8 {
			t.Errorf("%s tries %d points in %d trials, want 8", method, len(points), len(rows))
		}
		if n := p.Count(); method == "grid" && n.Trials != 8 {
			t.Errorf("a grid counts %d trials, want 8", n.Trials)
		}
	}
}

// Results of another sweep count only if they have the parameters that exist here.
func TestWhenInEarlierTrials(t *testing.T) {
	p := mustRead(t, `
program: a
method: bayes
metric: {name: acc}
parameters: {optimizer: {values: [sgd, adam]}, momentum: {min: 0.0, max: 1.0, when: optimizer == "sgd"}}`)
	axes, space := p.spec.Space.searchAxes()
	for _, c := range []struct {
		trial  sweeps.Params
		inside bool
	}{
		{sweeps.Params{"optimizer": "sgd", "momentum": 0.5}, true},
		{sweeps.Params{"optimizer": "adam"}, true},
		{sweeps.Params{"optimizer": "sgd"}, false},
		{sweeps.Params{"optimizer": "adam", "momentum": 0.5}, false},
	} {
		if _, inside := p.pointOf(axes, space, c.trial); inside != c.inside {
			t.Errorf("%s is inside: %t", c.trial.JSON(), inside)
		}
	}
}

// A parameter whose condition is decided by a constant is searched always, or never.
func TestWhenOfAConstant(t *testing.T) {
	for optimizer, want := range map[string]int{"sgd": 2, "adam": 1} {
		p := mustRead(t, "program: a\nmethod: bayes\nmetric: {name: acc}\nparameters: {optimizer: {value: "+optimizer+
			"}, lr: {min: 0.0, max: 1.0}, momentum: {min: 0.0, max: 1.0, when: optimizer == 'sgd'}}")
		for _, row := range propose(t, p, 12, func(sweeps.Params) float64 { return 1 }) {
			if len(row.Params) != want+1 {
				t.Errorf("%s: %s", optimizer, row.Params.JSON())
			}
		}
	}
}

// Conditions may read conditional parameters, ranges, formulas and several parameters, in every method.
func TestNestedConditions(t *testing.T) {
	const source = `
program: a
metric: {name: acc, goal: maximize}
parameters:
  model: {values: [svm, mlp]}
  kernel: {values: [poly, rbf], when: model == "svm"}
  degree: {values: [2, 3], when: kernel == "poly"}
  cache: {value: 1, when: degree != 2}
  layers: {min: 1, max: 3, when: model == "mlp"}
  units_2: {values: [8, 16], when: layers >= 2}
`
	check := func(method string, params sweeps.Params, wide bool) {
		t.Helper()
		for name, want := range map[string]bool{
			"kernel": params["model"] == "svm", "degree": params["kernel"] == "poly", "cache": params["degree"] == int64(3),
			"layers": params["model"] == "mlp", "units_2": asNumber(params["layers"]) >= 2, "clip": wide && asNumber(params["lr"]) > 0.5 && params["model"] == "mlp",
		} {
			if _, has := params[name]; has != want {
				t.Errorf("%s: %s is wrong in %s", method, name, params.JSON())
			}
		}
	}
	grid := mustRead(t, source+"method: grid")
	if got := gridTrials(t, grid, 0); len(got) != 8 || grid.Count().Trials != 8 {
		t.Errorf("the grid has %v, counted as %d, want 8 trials", got, grid.Count().Trials)
	}
	for i := range grid.Size() {
		if planned, err := grid.At(i); err == nil {
			check("grid", planned.Params, false)
		}
	}
	const ranges = "  lr: {min: 0.0, max: 1.0}\n  high: {expr: lr > 0.5}\n  clip: {min: 0.0, max: 1.0, when: high and model == 'mlp'}\n  epochs: {min: 1, max: 3}\nrun_cap: 16\n"
	for _, method := range Methods()[1:] {
		text := source + ranges + "method: " + string(method)
		if method.Promotes() {
			text += "\nbudget: epochs"
		} else if method == NSGA2 {
			text += "\nmetrics: [{name: size, goal: minimize}]"
		}
		p := mustRead(t, strings.Replace(text, "{name: acc, goal: maximize}", "{name: loss}", 1))
		trials := runTrials(t, p, int(min(16, p.Size())))
		for _, trial := range trials {
			check(string(method), trial.Params, true)
		}
		if h := p.HistoryCoverage(trials); h.UsableTrials != len(trials) {
			t.Errorf("%s learns from %d of %d trials, because %s", method, h.UsableTrials, len(trials), h.Reason)
		}
	}
}
