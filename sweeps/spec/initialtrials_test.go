package spec

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"swath/sweeps"
)

// runTrials runs a sweep of this many trials one by one, and returns their parameters. The sum of the numbers is the loss.
func runTrials(t *testing.T, p *Plan, many int) (trials []*sweeps.Trial) {
	t.Helper()
	for i := range int64(many) {
		planned, err := p.At(i)
		if p.spec.Method.IsAdaptive() {
			planned, err = p.Propose(i, trials, nil)
		}
		if errors.Is(err, ErrSearchExhausted) {
			break
		}
		if err != nil {
			t.Fatalf("%s: trial %d: %v", p.spec.Method, i, err)
		}
		loss := asNumber(planned.Params["lr"])
		trials = append(trials, &sweeps.Trial{
			TrialKey: sweeps.TrialKey{Index: i}, ID: planned.ID, Params: planned.Params, Why: planned.Why, Lineage: planned.Lineage, State: sweeps.TrialFinished,
			Metrics: map[string]sweeps.Summary{"loss": {Count: 1, Last: loss, Min: loss, Max: loss}},
		})
	}
	return trials
}

const startFile = `program: a
method: %s
metric: {name: loss}
run_cap: 12
parameters:
  lr: {min: 0.0001, max: 1.0, distribution: log_uniform_values}
  opt: {values: [adam, sgd]}
  epochs: {min: 1, max: 9}
include: [{lr: 0.03, opt: sgd}, {opt: adam, lr: 0.5}]
`

// TestSearchesBeginWithInclude: whatever the method, the points of include are the first new points, and run once.
func TestSearchesBeginWithInclude(t *testing.T) {
	for _, method := range Methods() {
		text := fmt.Sprintf(startFile, method)
		switch method {
		case Grid:
			continue
		case ASHA, Hyperband, PBT:
			text += "budget: epochs\n"
		case NSGA2:
			text += "metrics: [{name: size, goal: minimize}]\n"
		}
		p := mustRead(t, text)
		var fresh []string
		seen := map[sweeps.TrialID]bool{}
		for _, trial := range runTrials(t, p, 12) {
			if seen[trial.ID] {
				t.Errorf("%s: two trials have the id %s", method, trial.ID)
			}
			seen[trial.ID] = true
			if l := trial.Lineage; l == nil || l.First == trial.Index {
				fresh = append(fresh, fmt.Sprintf("%v %v", trial.Params["lr"], trial.Params["opt"]))
			}
		}
		if len(fresh) < 3 || fresh[0] != "0.03 sgd" || fresh[1] != "0.5 adam" {
			t.Errorf("%s begins with %q", method, fresh)
		}
		for _, later := range fresh[2:] {
			if later == fresh[0] || later == fresh[1] {
				t.Errorf("%s tries %s again", method, later)
			}
		}
		for i, want := range fresh[:2] { // as plan shows them
			if planned, err := p.At(int64(i)); err != nil || fmt.Sprintf("%v %v", planned.Params["lr"], planned.Params["opt"]) != want {
				t.Errorf("%s: trial %d is planned as %v, %v", method, i, planned.Params, err)
			}
		}
	}
}

// With repeat, each point runs with all seeds before the next.
func TestStartsAreRepeated(t *testing.T) {
	for _, method := range []Method{Random, Bayes} {
		trials := runTrials(t, mustRead(t, fmt.Sprintf(startFile, method)+"repeat: 2\nseed: 7\n"), 5)
		for i, want := range []string{"0.03 7", "0.03 8", "0.5 7", "0.5 8"} {
			if got := fmt.Sprint(trials[i].Params["lr"], trials[i].Params["seed"]); got != want {
				t.Errorf("%s: trial %d has %s, want %s", method, i, got, want)
			}
		}
	}
}

func TestMistakesInStarts(t *testing.T) {
	const base = "program: a\nmetric: {name: loss}\nparameters: {lr: {min: 0.0, max: 1.0}, n: {min: 1, max: 9}}\n"
	for keys, want := range map[string]string{
		"method: bayes\ninclude: [{lr: 2.0}]":                          "f.yaml:5:11: include: the configuration has a value outside the search space, which method bayes cannot use",
		"method: bayes\ninclude: [{lr: 0.5}]\nconstraints: [lr < 0.2]": `f.yaml:5:11: include: constraint "lr < 0.2" excludes the configuration`,
		"method: asha\nbudget: n\ninclude: [{n: 2}]":                   "f.yaml:6:15: include: method asha chooses n itself, because it is the budget",
		"method: random\nunique: true\ninclude: [{n: 2}]":              "f.yaml:6:10: include cannot be combined with unique: true",
	} {
		if _, _, err := Read([]byte(base+keys), "f.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", keys, err, want)
		}
	}
	s, _, err := Read([]byte(base+"method: random\nrun_cap: 1\ninclude: [{n: 2}, {n: 3}]"), "f.yaml")
	if err != nil || len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0].Message, "run_cap ends the sweep before") {
		t.Errorf("%v, %+v", err, s)
	}
}
