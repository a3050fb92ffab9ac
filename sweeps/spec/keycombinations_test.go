package spec

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"swath/sweeps"
)

// combineKeys returns a sweep file whose keys are each valid, but need not fit together.
func combineKeys(r *rand.Rand) string {
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	const metric = "\nmetric: {name: loss, goal: minimize}"
	lines := []string{"program: a.py", "run_cap: " + pick("1", "24"), "method: " + pick(
		"grid"+metric,
		pick("random", "sobol", "lhs")+metric,
		pick("bayes", "tpe", "cmaes")+metric,
		pick("asha", "hyperband", "pbt")+metric+"\nbudget: "+pick("epochs", "x"),
		"nsga2\nmetrics: [{name: loss, goal: minimize}, {name: cost, goal: minimize}]",
	)}
	for range r.IntN(4) {
		name := pick("k", "x")
		lines = append(lines, pick(
			"baseline: {"+name+": 2}", "exclude: [{"+name+": 2}]", "first: [{"+name+": 2}]", "include: [{"+name+": 3}]",
			"constraints: ["+name+" < 3]", "zip: [opt, "+name+"]", "continue: "+name, "resources: {cpus: {expr: "+name+"}}",
			"baseline: defaults", "define_by_run: true", "early_terminate: {type: median}", "patience: 3", "repeat: 2", "settle: true", "unique: true",
		))
	}
	x := pick("value: 1", "values: [1, 2]", "min: 1, max: 8", "min: 0.5, max: 4", "mu: 2", "a: 2", "expr: k * 2", "parameters: {z: {values: [1, 2]}}") +
		pick("", ", distribution: "+pick(distributions...)) +
		pick("", "", pick(", q: 2", ", step: 2", ", probabilities: [0.9, 0.1]")) +
		pick("", "", ", when: k > "+pick("1", "2"), ", role: "+pick("average", "separate", "compare"))
	return fmt.Sprintf("%s\nparameters: {k: {values: [1, 2]}, opt: {values: [a, b]}, epochs: {values: [1, 3, 9]}, x: {%s}}\n", strings.Join(lines, "\n"), x)
}

// Any combination of valid keys is either rejected with an error or planned.
func FuzzKeyCombinations(f *testing.F) {
	for seed := range uint64(40) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 0))
		for range 50 {
			checkRejectedOrPlanned(t, combineKeys(r))
		}
	})
}

func checkRejectedOrPlanned(t *testing.T, file string) {
	defer func() {
		if cause := recover(); cause != nil {
			panic(fmt.Sprintf("%v, while planning\n%s", cause, file))
		}
	}()
	_, p, err := Read([]byte(file), "fuzz.yaml")
	if err != nil {
		checkInvalid(t, err)
		return
	}
	for _, w := range p.Warnings() {
		if w.Line < 1 {
			t.Errorf("got the warning %v, want one with a line of\n%s", w, file)
		}
	}
	for i := range min(p.Size(), p.Count().Trials, 3) {
		_, previewErr := p.At(i)
		_, proposalErr := p.Propose(i, nil, nil)
		for _, err := range []error{previewErr, proposalErr} {
			isExpected := errors.Is(err, sweeps.ErrExcluded) || errors.Is(err, sweeps.ErrInvalid)
			if err != nil && !isExpected {
				t.Errorf("trial %d: got %v, want a trial that is planned, excluded or invalid, for\n%s", i, err, file)
			}
		}
	}
}
