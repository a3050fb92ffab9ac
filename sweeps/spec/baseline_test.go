package spec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"swath/sweeps"
)

// gridTrials returns the parameters of a grid's trials from an index on. A star marks the baseline.
func gridTrials(t *testing.T, p *Plan, from int64) (list []string) {
	t.Helper()
	for i := p.NextCandidateIndex(from); i < p.Size(); i = p.NextCandidateIndex(i + 1) {
		planned, err := p.At(i)
		if errors.Is(err, sweeps.ErrExcluded) {
			continue
		}
		if err != nil || planned.Index != i {
			t.Fatalf("trial %d: %+v, %v", i, planned, err)
		}
		text := strings.NewReplacer(`"`, "", "{", "", "}", "").Replace(string(planned.Params.JSON()))
		if p.spec.IsBaseline(planned.Params) {
			text += "*"
		}
		list = append(list, text)
	}
	return list
}

func TestBaselineInAGrid(t *testing.T) {
	for _, c := range []struct{ parameters, keys, want string }{
		{"a: {values: [1, 2, 3]}", "baseline: {a: 2}", "a:2* a:1 a:3"},
		{"a: {values: [1, 2, 3, 4]}", "baseline: {a: 2}\nfirst: [{a: 4}, {a: 2}]", "a:2* a:4 a:1 a:3"},
		{"a: {values: [1, 2]}", "baseline: {a: 9}\nconstraints: [a < 2]", "a:9* a:1"},
		{"a: {values: [1, 2]}, b: {expr: a * 2}, c: {value: 5}", "baseline: defaults", "c:5* a:1,b:2,c:5 a:2,b:4,c:5"},
		{"a: {values: [1, 2]}, b: {expr: a * 2}", "baseline: {a: 3}", "a:3,b:6* a:1,b:2 a:2,b:4"},
		{"a: {values: [1, 2]}, b: {values: [7], when: a == 1}", "baseline: {a: 2, b: 7}", "a:2* a:1,b:7"},
		{"a: {values: [1, 2]}, b: {values: [3, 4]}", "zip: [a, b]\nbaseline: {a: 2, b: 3}", "a:2,b:3* a:1,b:3 a:2,b:4"},
		{"a: {values: [1, 2]}", "baseline: {a: 2}\nrepeat: 2", "a:2,seed:0* a:2,seed:1* a:1,seed:0 a:1,seed:1"},
		{"a: {values: [1]}, dataset: {values: [u, v]}", "baseline: {a: 2}", "a:2,dataset:u* a:2,dataset:v* a:1,dataset:u a:1,dataset:v"},
	} {
		p := mustRead(t, "program: a\nmethod: grid\nparameters: {"+c.parameters+"}\n"+c.keys)
		got := gridTrials(t, p, 0)
		if n := p.Count(); strings.Join(got, " ") != c.want || n.Trials != int64(len(got)) {
			t.Errorf("%s, %s: trials %v, counted as %d, want %s", c.parameters, c.keys, got, n.Trials, c.want)
		}
	}
}

func TestBaselineOfTheGridLeavesNoGap(t *testing.T) {
	if p := mustRead(t, "program: a\nmethod: grid\nparameters: {a: {values: [1, 2, 3]}}\nrepeat: 2\nbaseline: {a: 2}"); p.Size() != 6 {
		t.Errorf("6 trials have %d indices", p.Size())
	}
}

// Every method runs the baseline first and once, with the full budget, even if it lies outside the search space.
func TestBaselineInASearch(t *testing.T) {
	for _, method := range Methods()[1:] {
		for _, baseline := range []string{"{lr: 0.03}", "{lr: 5.0}", "defaults"} {
			text := fmt.Sprintf("program: a\nmethod: %s\nmetric: {name: loss}\nrun_cap: 6\nbaseline: %s\n", method, baseline)
			if method.Promotes() {
				text += "budget: epochs\nparameters: {lr: {min: 0.0, max: 1.0}, epochs: {min: 1, max: 9}}\n"
			} else {
				text += "parameters: {lr: {min: 0.0, max: 1.0}, epochs: {value: 9}}\n"
			}
			if method == NSGA2 {
				text += "metrics: [{name: size, goal: minimize}]\n"
			}
			p := mustRead(t, text)
			for i, trial := range runTrials(t, p, 6) {
				if p.spec.IsBaseline(trial.Params) != (i == 0) || i == 0 && trial.Params["epochs"] != int64(9) {
					t.Errorf("%s, %s: trial %d has %s", method, baseline, i, trial.Params.JSON())
				}
				if planned, err := p.At(int64(i)); i < 3 && method != CMAES && method != NSGA2 && (err != nil || planned.ID != trial.ID) {
					t.Errorf("%s, %s: trial %d has %s, but the plan shows %s, %v", method, baseline, i, trial.Params.JSON(), planned.Params.JSON(), err)
				}
			}
		}
	}
}

func TestBaselineRunsWithEveryAveragedValue(t *testing.T) {
	p := mustRead(t, "program: a\nmethod: bayes\nmetric: {name: loss}\nbaseline: {lr: 0.5}\nparameters: {lr: {min: 0.0, max: 1.0}, fold: {values: [1, 2], role: average}}")
	for i, trial := range runTrials(t, p, 4) {
		if p.spec.IsBaseline(trial.Params) != (i < 2) || trial.Params["fold"] != int64(i%2+1) {
			t.Errorf("trial %d has %s", i, trial.Params.JSON())
		}
	}
}

func TestWithBaselineDefaults(t *testing.T) {
	const file = "program: a\nmethod: grid\nbaseline: %s\nparameters: {lr: {values: [1, 2]}, batch-size: {values: [8]}, unknown: {values: [1, 2]}, epochs: {value: 3}}\n"
	defaults := func(*Spec) map[string]string {
		return map[string]string{"lr": "0.01", "batch_size": "64", "epochs": "10"}
	}
	for written, want := range map[string]string{"defaults": "{batch-size: 64, lr: 0.01}", "{lr: 2}": "{lr: 2, batch-size: 64}"} {
		if got := WithBaselineDefaults(fmt.Appendf(nil, file, written), "f.yaml", defaults); string(got) != fmt.Sprintf(file, want) {
			t.Errorf("baseline: %s became\n%s", written, got)
		}
	}
}

func TestMistakesInBaseline(t *testing.T) {
	const base = "method: grid\nparameters: {lr: {values: [1, 2]}, fold: {values: [1, 2]}}\n"
	for keys, want := range map[string]string{
		"program: a\nbaseline: true":                      "baseline must be defaults, or a mapping",
		"program: a\nbaseline: {rl: 1}":                   `there is no parameter "rl"`,
		"program: a\nbaseline: {fold: 1}":                 "runs with every value of fold",
		"command: [a, '--lr=${lr}']\nbaseline: defaults":  "baseline has no value for lr, which the command needs",
		"command: [sh, -c, 'a $lr']\nbaseline: defaults":  "baseline has no value for lr, which the command needs",
		"program: a\nbaseline: {lr: 1}\ncontinue: lr":     "cannot be combined with continue",
		"program: a\npatience: 3\nmetric: {name: loss}\n": "patience ends a search",
	} {
		s, err := Parse([]byte(base+keys), "f.yaml")
		if err == nil {
			err = s.SubmitErrors
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", keys, err, want)
		}
	}
}

// After an edit, new items of include run next, and no configuration runs twice. Edits by released versions keep their order.
func TestIncludeLeadsAfterAnEdit(t *testing.T) {
	const file = "program: a\nmethod: grid\nparameters: {x: {min: 1, max: 5}}\n"
	for _, c := range []struct {
		before, after string
		lead          bool
		want          string
	}{
		{"", "include: [{x: 4}, {x: 1}, {x: 9}]", true, "x:4 x:9 x:3 x:5"},
		{"", "include: [{x: 4}, {x: 9}]", false, "x:3 x:4 x:5 x:9"},
		{"include: [{x: 8}]", "include: [{x: 8}, {x: 9}]", true, "x:9 x:3 x:4 x:5 x:8"},
		{"", "baseline: {x: 7}", true, "x:7* x:3 x:4 x:5"},
		{"baseline: {x: 7}", "baseline: {x: 7}\ninclude: [{x: 5}]", true, "x:5 x:2 x:3 x:4"},
		{"baseline: {x: 4}", "baseline: {x: 4}\nretries: 1", true, "x:2 x:3 x:5"},
		{"baseline: {x: 4}", "baseline: {x: 4}\ninclude: [{x: 9}]", true, "x:9 x:2 x:3 x:5"},
		{"baseline: {x: 7}", "baseline: {x: 7}\nretries: 1", true, "x:2 x:3 x:4 x:5"},
	} {
		_, p, err := ReadSweep(&sweeps.Sweep{Source: []byte(file + c.after), Versions: []sweeps.Version{{Source: []byte(file + c.before), Next: 2, StartedTrials: 2, IncludeRunsFirst: c.lead}}})
		if err != nil {
			t.Fatal(err)
		}
		if got := gridTrials(t, p, 2); strings.Join(got, " ") != c.want || p.Count().Trials != int64(2+len(got)) {
			t.Errorf("%q after %q: %v, counted as %d in all, want %s", c.after, c.before, got, p.Count().Trials, c.want)
		}
	}
}

func TestPatience(t *testing.T) {
	for method, keys := range map[Method]string{Random: "", Sobol: "repeat: 2", Bayes: "", ASHA: "budget: epochs"} {
		p := mustRead(t, fmt.Sprintf("program: a\nmethod: %s\nmetric: {name: loss}\npatience: 3\nparameters: {lr: {min: 0.0, max: 1.0}, epochs: {min: 1, max: 3}}\n%s", method, keys))
		var trials []*sweeps.Trial
		var stalled *sweeps.StalledError
		losses := []float64{5, 6, 4, 4, 7} // the last improvement is the third configuration
		for i := int64(0); stalled == nil; i++ {
			planned, err := p.Propose(i, trials, nil)
			if errors.As(err, &stalled) {
				break
			}
			if err != nil || i > 20 {
				t.Fatalf("%s: trial %d: %v", method, i, err)
			}
			loss := sweeps.Summary{}.Add(sweeps.Point{Value: losses[min(int(i/p.repeat), len(losses)-1)]})
			trials = append(trials, &sweeps.Trial{
				TrialKey: sweeps.TrialKey{Index: i}, Params: planned.Params, Lineage: planned.Lineage, State: sweeps.TrialFinished, Metrics: map[string]sweeps.Summary{"loss": loss},
			})
		}
		if n := int64(len(trials)) / p.repeat; n != 6 && method != ASHA || n < 6 || !strings.Contains(stalled.Reason, "loss has not improved in the last") {
			t.Errorf("%s ends after %d configurations: %v", method, n, stalled)
		}
		running := slices.Clone(trials)
		running[0] = &sweeps.Trial{Params: trials[0].Params, Lineage: trials[0].Lineage, State: sweeps.TrialRunning}
		if _, err := p.Propose(int64(len(trials)), running, nil); !errors.Is(err, sweeps.ErrNotYet) {
			t.Errorf("%s does not wait for a running trial: %v", method, err)
		}
	}
}

func TestHistoryCoverage(t *testing.T) {
	earlier := runTrials(t, mustRead(t, "program: a\nmethod: random\nparameters: {lr: {min: 0.5, max: 1.0}}"), 4)
	for keys, want := range map[string]HistoryCoverage{
		"metric: {name: loss}\nparameters: {lr: {min: 0.0, max: 1.0}}":                         {4, 4, ""},
		"metric: {name: loss}\nparameters: {lr: {min: 0.0, max: 0.4}}":                         {4, 0, "4 trials have a value of lr outside the search space"},
		"metric: {name: loss}\nparameters: {lr: {min: 0.0, max: 1.0}, n: {values: [1, 2]}}":    {4, 0, "4 trials have no parameter n"},
		"metric: {name: other}\nparameters: {lr: {min: 0.0, max: 1.0}, n: {min: 1, max: 100}}": {4, 0, "4 trials have no parameter n"},
		"metric: {name: other}\nparameters: {lr: {min: 0.0, max: 1.0}}":                        {4, 0, "4 trials have no value of other"},
	} {
		if got := mustRead(t, "program: a\nmethod: bayes\n"+keys).HistoryCoverage(earlier); got != want {
			t.Errorf("%s: %+v, want %+v", keys, got, want)
		}
	}
	earlier[0].Params["lr"] = 0.2
	want := HistoryCoverage{4, 1, "3 trials have a value of lr outside the search space"}
	if got := mustRead(t, "program: a\nmethod: bayes\nmetric: {name: loss}\nparameters: {lr: {min: 0.0, max: 0.4}}").HistoryCoverage(earlier); got != want {
		t.Errorf("with one usable trial: %+v, want %+v", got, want)
	}
}
