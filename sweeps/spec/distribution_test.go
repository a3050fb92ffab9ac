package spec

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"swath/sweeps"
)

// The values are those of the distributions' inverse cumulative functions, from tables.
func TestDistributions(t *testing.T) {
	for _, c := range []struct {
		param string
		at    map[float64]any
	}{
		{"{distribution: normal, mu: 2, sigma: 3}", map[float64]any{0.5: 2.0, 0.975: 2 + 3*1.959963984540054}},
		{"{distribution: log_normal}", map[float64]any{0.5: 1.0, 0.975: math.Exp(1.959963984540054)}},
		{"{distribution: beta, a: 2, b: 3}", map[float64]any{0.5: 0.385727568132389, 0.1: 0.14255932}},
		{"{distribution: log_uniform, min: -2.0, max: 0.0}", map[float64]any{0.5: math.Exp(-1)}},
		{"{distribution: inv_log_uniform, min: 0, max: 2}", map[float64]any{0.25: math.Exp(-1.5)}},
		{"{distribution: inv_log_uniform_values, min: 0.01, max: 1}", map[float64]any{0.5: 0.1}},
		// Multiples of q, halves to the even one, and outside of the bounds.
		{"{distribution: q_uniform, min: 1, max: 10, q: 4}", map[float64]any{0.01: int64(0), 0.5: int64(4), 0.99: int64(8), 5.0 / 9: int64(8)}},
		{"{distribution: q_uniform, min: 0.0, max: 1.0, q: 0.25}", map[float64]any{0.3: 0.25}},
		{"{distribution: q_log_uniform_values, min: 8, max: 512, q: 8}", map[float64]any{0.5: int64(64)}},
		{"{distribution: q_normal, mu: 10, sigma: 5, q: 2}", map[float64]any{0.975: int64(20)}},
		{"{values: [a, b, c], probabilities: [0.2, 0.5, 0.3]}", map[float64]any{0.1: "a", 0.2: "b", 0.69: "b", 0.7: "c"}},
		{"{values: [a, b, c], probabilities: [0.2, 0.5]}", map[float64]any{0.1: "a", 0.2: "b", 0.69: "b", 0.7: "a"}},
		{"{values: [a, b], probabilities: [0.5, 0.5, 0]}", map[float64]any{0.4: "a", 0.99: "b"}},
	} {
		s, err := Parse([]byte("program: a\nmethod: random\nparameters: {x: "+c.param+"}\n"), "sweep.yaml")
		if err != nil {
			t.Errorf("%s: %v", c.param, err)
			continue
		}
		for x, want := range c.at {
			got := s.Space.params[0].quantile(x)
			w, isFloat := want.(float64)
			g, _ := got.(float64)
			if isFloat && math.Abs(g-w) > 1e-6*max(1, math.Abs(w)) || !isFloat && got != want {
				t.Errorf("%s at %g is %v, want %v", c.param, x, got, want)
			}
		}
	}
}

// W&B draws a value that is not there, and fails.
func TestMoreProbabilitiesThanValues(t *testing.T) {
	for _, p := range []string{"[0.3, 0.3, 0.4]", "[]"} {
		_, err := Parse([]byte("program: a\nmethod: random\nparameters: {x: {values: [a, b], probabilities: "+p+"}}\n"), "sweep.yaml")
		if err == nil || !strings.Contains(err.Error(), "specify one probability per value") {
			t.Errorf("%s: %v", p, err)
		}
	}
}

func TestRoundedGrid(t *testing.T) {
	p := mustRead(t, "program: a\nmethod: grid\nparameters: {x: {distribution: q_uniform, min: 0.1, max: 0.5, q: 0.1}, y: {distribution: q_uniform, min: 1, max: 9, q: 3}}\n")
	var got []string
	for i := range p.Size() {
		planned, err := p.At(i)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%.1f/%v", asNumber(planned.Params["x"]), planned.Params["y"]))
	}
	if want := "0.1/1 0.1/4 0.1/7 0.2/1 0.2/4 0.2/7 0.3/1 0.3/4 0.3/7 0.4/1 0.4/4 0.4/7"; strings.Join(got, " ") != want {
		t.Errorf("the grid is %v, want %s", got, want)
	}
	// To the last digit, as numpy.arange prints them.
	p = mustRead(t, "program: a\nmethod: grid\nparameters: {x: {distribution: q_uniform, min: 0.1, max: 0.3, q: 0.05}}\n")
	for i, want := range []float64{0.1, 0.15000000000000002, 0.20000000000000004, 0.25000000000000006} {
		if planned, err := p.At(int64(i)); err != nil || planned.Params["x"] != want {
			t.Errorf("value %d is %v, %v; want %v", i, planned.Params["x"], err, want)
		}
	}
}

// A search reads its own points back from the records, whatever their distribution.
func TestSearchOverDistributions(t *testing.T) {
	p := mustRead(t, `
program: a
method: tpe
metric: {name: acc, goal: maximize}
parameters:
  a: {distribution: normal, mu: 0, sigma: 1}
  b: {distribution: q_log_uniform_values, min: 8, max: 1024, q: 8}
  c: {values: [x, y], probabilities: [0.9, 0.1]}
`)
	rows := propose(t, p, 40, func(p sweeps.Params) float64 {
		return -math.Abs(asNumber(p["a"])-1) - math.Abs(math.Log2(asNumber(p["b"]))-7)
	})
	axes, space := p.spec.Space.searchAxes()
	if h := p.searchHistory(axes, space, rows, -1); len(h.Results) != 40 {
		t.Errorf("the search knows %d of its 40 results", len(h.Results))
	}
	best := math.Inf(1)
	for _, r := range rows {
		best = min(best, math.Abs(asNumber(r.Params["a"])-1)+math.Abs(math.Log2(asNumber(r.Params["b"]))-7))
	}
	if best > 0.3 {
		t.Errorf("after 40 trials the best is %.2f away from the optimum", best)
	}
}
