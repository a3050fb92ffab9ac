package claims_test

import (
	"math"
	"strings"
	"testing"

	"swath/results"
	"swath/results/claims"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// grid returns three seeds of each combination of a and b. mean gives the accuracy, or NaN for a trial that diverges.
func grid(mean func(a, b, seed int64) float64) (rows []results.Row) {
	for i := range int64(18) {
		a, b, seed := i/6, i/3%2, i%3
		acc := map[string]float64{"acc": mean(a, b, seed) + 0.001*math.Sin(float64(i*i))}
		rows = append(rows, results.Row{Index: i, State: sweeps.TrialFinished, Params: sweeps.Params{"a": a, "b": b, "seed": seed}, Metrics: acc, Best: acc})
	}
	return rows
}

func TestVerdictsSayOnlyWhatTheTrialsSupport(t *testing.T) {
	byA := func(values ...float64) func(a, b, seed int64) float64 {
		return func(a, _, _ int64) float64 { return values[a] }
	}
	diverges := func(value int64) []results.Row {
		return grid(func(a, _, seed int64) float64 {
			if a == value && seed == 0 {
				return math.NaN()
			}
			return 0.8 - 0.1*float64(a)
		})
	}
	each := func(rows []results.Row, change func(*results.Row)) []results.Row {
		for i := range rows {
			change(&rows[i])
		}
		return rows
	}
	exact := func(seeds float64) []results.Row {
		return each(grid(byA(0, 0, 0)), func(r *results.Row) {
			r.Best["acc"] = 0.8 - 0.3*float64(r.Params["a"].(int64)) + seeds*float64(r.Params["seed"].(int64))
		})
	}
	oneSeedViolates := each(grid(byA(0.9, 0.8, 0.7)), func(r *results.Row) {
		if r.Params["a"] == int64(0) && r.Params["seed"] == int64(0) {
			r.Violation = 0.2
		}
	})
	crossed := grid(func(a, b, _ int64) float64 { return [][]float64{{0.85, 0.85}, {0.5, 0.9}, {0.1, 0.1}}[a][b] })
	for name, c := range map[string]struct {
		claim, role string
		rows        []results.Row
		want        claims.Verdict
		says        string
	}{
		"the claimed value diverges":     {"best: {a: 0}", "tune", diverges(0), claims.Undecided, "could change the verdict (2 diverged)"},
		"the claimed value violates":     {"best: {a: 0}", "tune", oneSeedViolates, claims.Undecided, "violate a metric constraint: 6 trials"},
		"a better rival violates":        {"best: {a: 1}", "tune", oneSeedViolates, claims.Supported, ""},
		"a rival diverges":               {"best: {a: 0}", "tune", diverges(1), claims.Supported, ""},
		"the refuting value diverges":    {"best: {a: 1}, than: 0", "tune", diverges(0), claims.Undecided, "2 diverged"},
		"the losing end diverges":        {"smaller_is_better: a", "tune", diverges(2), claims.Supported, ""},
		"the winning end diverges":       {"smaller_is_better: a", "tune", diverges(0), claims.Undecided, "2 diverged"},
		"no effect, but one diverges":    {"no_effect: a, within: 0.5", "tune", diverges(2), claims.Undecided, "2 diverged"},
		"a peak":                         {"larger_is_better: a", "tune", grid(byA(0.7, 0.9, 0.85)), claims.NotSupported, "But a=2 vs. 1: acc -0.0"},
		"best only on average":           {"best: {a: 0}", "tune", crossed, claims.Undecided, "With the others tuned, a=1 vs. 0"},
		"best only when tuned":           {"best: {a: 1}", "tune", crossed, claims.Undecided, "the parameters interact"},
		"best for only one dataset":      {"best: {a: 0}", "separate", crossed, claims.NotSupported, "For b=1: a=0 vs. 1: acc -0.0"},
		"best on average over the folds": {"best: {a: 0}, than: 2", "average", crossed, claims.Supported, ""},
		"effects that cancel":            {"no_effect: a, within: 0.05", "tune", grid(func(a, b, _ int64) float64 { return 0.1 * float64((a+b)%2) }), claims.NotSupported, "But in the configurations"},
		"only the best values improve": {"larger_is_better: a", "tune", each(grid(byA(0.7, 0.8, 0.9)), func(r *results.Row) {
			r.Metrics = map[string]float64{"acc": 1.3 - r.Best["acc"]}
		}), claims.Undecided, "their last values do not confirm it"},
		"seeds without effect": {"best: {a: 0}", "tune", exact(0), claims.Undecided, "All seeds gave identical results"},
		"an exact difference":  {"best: {a: 0}", "tune", exact(0.01), claims.Supported, "a=0 vs. 1: acc +0.30000 (95% CI +0.30000 to +0.30000, 12 trials)"},
	} {
		file, err := spec.Parse([]byte("program: x\nmethod: grid\nrepeat: 3\nmetric: {name: acc, goal: maximize}\n"+
			"parameters: {a: {values: [0, 1, 2]}, b: {values: [0, 1], role: "+c.role+"}}\nclaims: [{claim: x, "+c.claim+"}]\n"), "s.yaml")
		if err != nil {
			t.Fatal(err)
		}
		f := claims.Judge(file, file.Claims, c.rows)[0]
		if text := strings.Join(f.Measured, " "); f.Verdict != c.want || !strings.Contains(text, c.says) {
			t.Errorf("%s: %s, want %s with %q: %s", name, f.Verdict, c.want, c.says, text)
		}
	}
}

func TestAdaptiveSearchesDecideNoClaim(t *testing.T) {
	file, err := spec.Parse([]byte("program: x\nmethod: bayes\nrun_cap: 30\nmetric: {name: acc, goal: maximize}\n"+
		"parameters: {a: {min: 0.0, max: 1.0}, b: {min: 0.0, max: 1.0}}\nclaims: [{claim: x, larger_is_better: b}]\n"), "s.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var rows []results.Row
	for i := range int64(30) { // the search moves both parameters together, but only a has an effect
		x := float64(i) / 30
		acc := map[string]float64{"acc": x}
		rows = append(rows, results.Row{Index: i, State: sweeps.TrialFinished, Params: sweeps.Params{"a": x, "b": x * x}, Metrics: acc, Best: acc})
	}
	if f := claims.Judge(file, file.Claims, rows)[0]; f.Verdict != claims.Undecided || !strings.Contains(f.Measured[0], "adaptive search") {
		t.Errorf("%s: %q", f.Verdict, f.Measured)
	}
}
