package spec

import (
	"strings"
	"testing"
)

func TestKeysWithoutEffectGetAWarning(t *testing.T) {
	const (
		weighted  = "x: {values: [a, b], probabilities: [1, 0]}"
		quantized = "x: {distribution: q_uniform, min: 32, max: 128, q: 32}"
		tenths    = "x: {distribution: q_uniform, min: 0.1, max: 0.4, q: 0.1}"
		typo      = `o: {values: [sgd, adam]}, m: {values: [1, 2], when: o == "SGD"}`
		derived   = "k: {values: [1, 3]}, lr: {expr: k * 0.0001}"
		other     = ", y: {min: 0.0, max: 1.0}"
		epochs    = ", epochs: {values: [1, 3, 9]}"
	)
	for _, c := range []struct{ methodAndKeys, parameters, want string }{
		{"random, unique: true", weighted, "unique has no effect"},
		{"random, unique: true", "x: {distribution: q_log_uniform_values, min: 8, max: 32, q: 8}", "unique has no effect"},
		{"random, unique: true", weighted + other, ""},
		{"sobol, unique: true", derived, "unique has no effect"},
		{"bayes, unique: true", derived, ""},
		{"hyperband, budget: epochs, unique: true", derived + epochs, ""},
		{"tpe", weighted, "no effect with method tpe"},
		{"asha, budget: epochs", weighted + epochs, "budget.sampler"},
		{"asha, budget: {parameter: epochs, sampler: random}", weighted + epochs, ""},
		{"grid", "x: {min: 1, max: 2, probabilities: [1, 0]}", "without values"},
		{"grid", quantized, "omits the max"},
		{"random, unique: true", quantized, "omits the max"},
		{"bayes", "x: {distribution: q_uniform, min: 0, max: 4, q: 1, role: average}" + other, "omits the max"},
		{"bayes", quantized, ""},
		{"grid", tenths, ""},
		{"grid", "x: {distribution: q_uniform, min: 32, max: 129, q: 32}", ""},
		{"bayes", "x: {distribution: q_uniform, min: 8, max: 128, q: 32}", "can be 0,"},
		{"bayes", "x: {distribution: q_log_uniform_values, min: 32, max: 120, q: 32}", "can be 128,"},
		{"bayes", "x: {distribution: q_uniform, min: 0.1, max: 0.3, q: 0.1}", ""},
		{"grid", typo, "never true"},
		{"bayes", typo, "never true"},
		{"grid, baseline: {o: adam}", typo, "never true"},
		{"grid, include: [{o: SGD}]", typo, ""},
		{"grid, baseline: {o: SGD, m: 1}", typo, ""},
		{"bayes, baseline: {o: SGD, m: 1}", typo, ""},
		{"grid", `o: {value: adam}, m: {values: [1, 2], when: o == "sgd"}`, ""},
		{"grid", derived + ", g: {when: lr > 1, parameters: {a: {value: 1}, b: {value: 2}}}", "never true"},
		{"grid, zip: [a, b]", "a: {values: [1, 2]}, b: {values: [2, 1]}, m: {value: 1, when: a == b}", "never true"},
		{"random", "m: {value: 1, when: y > 2}" + other, "never true"},
		{"random", "m: {value: 1, when: y > 0.9999999}" + other, ""},
		{"bayes", "k: {min: 1, max: 1000000}, m: {value: 1, when: k == 777777}", ""},
		{"grid, exclude: [{lr: 0.0003}]", derived, "does not match"},
		{"grid, exclude: [{lr: 0.0002}]", derived, "does not contain"},
		{"grid, exclude: [{lr: 0.0001}]", derived, ""},
		{"grid, exclude: [{x: 0.3}]", tenths, "does not match"},
		{"bayes, exclude: [{x: 0.3}]", tenths, "does not match"},
		{"bayes, exclude: [{x: 128}]", quantized, ""},
		{"grid, include: [{k: 1, lr: 0.5}]", derived, "include skips"},
		{"grid, baseline: {k: 7}, include: [{k: 2}, {k: 2, lr: 0.5}]", derived, "include skips"},
		{"grid, repeat: 2, include: [{k: 1}, {k: 2, lr: 0.5}]", derived, ""},
	} {
		t.Run(c.methodAndKeys+" "+c.parameters, func(t *testing.T) {
			s, p := mustPlan(t, "{program: a.py, run_cap: 40, metric: {name: loss, goal: minimize}, method: "+c.methodAndKeys+", parameters: {"+c.parameters+"}}")
			got := p.Warnings()
			for _, w := range s.Warnings {
				got = append(got, &w)
			}
			if want := min(len(c.want), 1); len(got) != want {
				t.Fatalf("got the warnings %q, want %d", got, want)
			}
			if !strings.Contains(got.Error(), c.want) {
				t.Errorf("got the warning %q, want %q", got, c.want)
			}
		})
	}
}

func TestFractionalBoundMakesARangeContinuous(t *testing.T) {
	for _, bounds := range []string{"min: 0, max: 0.6", "min: 1e-5, max: 1", "min: -1.5, max: 2"} {
		s, _ := mustPlan(t, "{program: a.py, method: random, parameters: {x: {"+bounds+"}}}")
		if got := s.Space.params[0].dist; got != Uniform {
			t.Errorf("%s has distribution %s, want uniform", bounds, got)
		}
	}
}
