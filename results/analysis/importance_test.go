package analysis

import (
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"swath/results"
	"swath/sweeps"
	"swath/sweeps/spec"
)

// surface is n trials at random points, whose loss f computes.
func surface(t *testing.T, n int, f func(p sweeps.Params) float64) (*spec.Spec, []results.Row) {
	t.Helper()
	file, err := spec.Parse([]byte(`
method: random
run_cap: 10
command: [train]
metric: {name: loss, goal: minimize}
parameters: {x: {min: 0.0, max: 1.0}, y: {min: 0.0, max: 1.0}, five: {values: [0, 1, 2, 3, 4]}, two: {values: [a, b]}, twice: {expr: 2 * x}}
`), "surface.yaml")
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	rows := make([]results.Row, n)
	for i := range rows {
		x := random.Float64()
		p := sweeps.Params{"x": x, "y": random.Float64(), "five": int64(i % 5), "two": []string{"a", "b"}[i/5%2], "twice": 2 * x}
		rows[i] = results.Row{Index: int64(i), State: sweeps.TrialFinished, Params: p, Best: map[string]float64{"loss": f(p)}}
	}
	return file, rows
}

func shares(list Importances) map[string]float64 {
	m := map[string]float64{}
	for _, p := range list.Parameters {
		m[p.Parameter] = p.Share
	}
	return m
}

func TestImportances(t *testing.T) {
	number := func(p sweeps.Params, name string) float64 { return p[name].(float64) }
	for _, c := range []struct {
		name   string
		trials int
		loss   func(p sweeps.Params) float64
		want   map[string]float64
	}{
		{"one parameter, with its best in the middle", 200, func(p sweeps.Params) float64 { return math.Pow(number(p, "x")-0.5, 2) },
			map[string]float64{"x": 1}},
		{"two that count alike", 2000, func(p sweeps.Params) float64 { return number(p, "x") + number(p, "y") },
			map[string]float64{"x": 0.5, "y": 0.5}},
		// The best tenth are those with five = 0 and two = a. Of a value that a share q of the
		// trials has, the divergence is 1/q - 1: it is 4 and 1.
		{"four to one", 2000, func(p sweeps.Params) float64 {
			if p["five"] == int64(0) && p["two"] == "a" {
				return 0
			}
			return 1
		}, map[string]float64{"five": 0.8, "two": 0.2}},
		{"none, though the trials are in the order of a grid", 200, func(sweeps.Params) float64 { return 1 }, nil},
		{"few trials", 15, func(p sweeps.Params) float64 { return float64(p["five"].(int64)) }, map[string]float64{"five": 1}},
		{"one trial", 1, func(sweeps.Params) float64 { return 1 }, nil},
	} {
		file, rows := surface(t, c.trials, c.loss)
		got := shares(ImportancesOf(file, rows))
		if _, has := got["twice"]; has {
			t.Errorf("%s: a derived parameter has an importance of its own", c.name)
		}
		for name, share := range got {
			if math.Abs(share-c.want[name]) > 0.05 {
				t.Errorf("%s: importance of %s is %.3f, want %.3f", c.name, name, share, c.want[name])
			}
		}
		for name := range c.want {
			if _, has := got[name]; !has {
				t.Errorf("%s: %s has no importance", c.name, name)
			}
		}
	}
}

// In one cell with the rate beside it, the rate that nearly all of the best have would look like chance.
func TestEachRateOfAGridCountsAlone(t *testing.T) {
	file, rows := surface(t, 64, func(sweeps.Params) float64 { return 1 })
	for i := range rows {
		rows[i].Params["x"] = []float64{0.0001, 0.001, 0.01, 0.1}[i%4]
		if i == 2 || i%4 == 1 && i < 36 {
			rows[i].Best["loss"] = 0
		}
	}
	if got := shares(ImportancesOf(file, rows)); got["x"] != 1 {
		t.Errorf("importances are %v, want 1 for x", got)
	}
}

// Noise has no importance: of 200 sweeps with four parameters that decide nothing, few name any.
func TestNoiseHasNoImportance(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	file, rows := surface(t, 120, func(sweeps.Params) float64 { return 0 })
	found := 0
	for range 200 {
		for i := range rows {
			rows[i].Best = map[string]float64{"loss": random.Float64()}
		}
		for _, share := range shares(ImportancesOf(file, rows)) {
			if share > 0 {
				found++
			}
		}
	}
	if found > 20 { // 800 times a chance of 1 in 100
		t.Errorf("%d of 800 parameters that decide nothing have an importance", found)
	}
}

// That the two best of eight trials are the only ones with a value happens by chance in 1 of 28 sweeps.
func TestFewTrialsShowNoImportance(t *testing.T) {
	for trials, want := range map[int]bool{8: false, 30: true} {
		file, rows := surface(t, trials, func(sweeps.Params) float64 { return 0 })
		for i := range rows {
			rows[i].Best["loss"] = float64(i)
			rows[i].Params = sweeps.Params{"x": i < trials/3}
		}
		if got := shares(ImportancesOf(file, rows))["x"] > 0; got != want {
			t.Errorf("of %d trials: x has an importance: %t, want %t", trials, got, want)
		}
	}
}

// A trial that diverged is never among the best, whatever it reported before.
func TestDivergedTrialsAreNotTheBest(t *testing.T) {
	file, rows := surface(t, 300, func(p sweeps.Params) float64 { return p["y"].(float64) })
	for i := range rows {
		if rows[i].Params["two"] == "b" {
			rows[i].State, rows[i].Class, rows[i].Best = sweeps.TrialFailed, sweeps.ClassDiverged, map[string]float64{"loss": -1}
		}
	}
	if got := shares(ImportancesOf(file, rows)); got["two"] < 0.05 || got["y"] < 0.5 {
		t.Errorf("importances %v, want two and y to count", got)
	}
}

// Seeds of the same point are no further witnesses for its values: of 200 random sweeps with five seeds, few name a parameter
// that decides nothing.
func TestSeedsAreNoWitnesses(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	file, rows := surface(t, 150, func(sweeps.Params) float64 { return 0 })
	found := 0
	for range 200 {
		for i := range rows {
			if i%5 == 0 {
				rows[i].Params = sweeps.Params{"x": random.Float64(), "y": random.Float64(), "two": []string{"a", "b"}[random.IntN(2)]}
			} else {
				rows[i].Params = maps.Clone(rows[i-1].Params)
			}
			rows[i].Params[results.SeedParam] = int64(i % 5)
			rows[i].Best = map[string]float64{"loss": rows[i].Params["x"].(float64) + 0.1*random.Float64()}
		}
		list := ImportancesOf(file, rows)
		if list.Compared() != "10 of 30 configurations" {
			t.Fatalf("compared %s", list.Compared())
		}
		got := shares(list)
		if got["x"] == 0 {
			t.Errorf("x decides, and has no importance")
		}
		for _, name := range []string{"y", "two"} {
			if got[name] > 0 {
				found++
			}
		}
	}
	if found > 12 { // 400 times a chance of 1 in 100
		t.Errorf("%d of 400 parameters that decide nothing have an importance", found)
	}
}
