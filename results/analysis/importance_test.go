package analysis

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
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

func byName(list []Importance) map[string]Importance {
	m := map[string]Importance{}
	for _, p := range list {
		m[p.Parameter] = p
	}
	return m
}

// wantShares checks the shares, and that only the wanted parameters certainly have more than 1%.
func wantShares(t *testing.T, list []Importance, want map[string]float64) {
	t.Helper()
	got := byName(list)
	for name := range want {
		if got[name].Low == 0 {
			t.Errorf("%s has no proven importance: %v", name, list)
		}
	}
	for name, p := range got {
		if math.Abs(p.Share-want[name]) > 0.06 || want[name] == 0 && p.Low > 0.01 || p.Low > p.Share || p.Share > p.High {
			t.Errorf("the importance is %v, want %.3f", p, want[name])
		}
	}
}

func at(p sweeps.Params, name string) float64 { return p[name].(float64) }

// The wanted shares follow from the functions by calculation.
func TestImportances(t *testing.T) {
	type shares = map[string]float64
	noise := rand.New(rand.NewPCG(3, 4))
	for _, c := range []struct {
		name        string
		trials      int
		loss        func(p sweeps.Params) float64
		want, parts shares
	}{
		{"a parabola in 15 trials", 15, func(p sweeps.Params) float64 { return math.Pow(at(p, "x")-0.5, 2) }, shares{"x": 1}, shares{"x": 1}},
		{"a sum of more trials than are modeled", 2500, func(p sweeps.Params) float64 { return at(p, "x") + 2*at(p, "y") },
			shares{"x": 0.2, "y": 0.8}, shares{"x": 0.2, "y": 0.8}},
		{"a saddle", 300, func(p sweeps.Params) float64 { return (at(p, "x") - 0.5) * (at(p, "y") - 0.5) },
			shares{"x": 0.5, "y": 0.5}, shares{"x × y": 1}},
		// The variance of five × [two = b] is 2. That of its mean over five is 1, over two 1/2.
		{"a switch", 200, func(p sweeps.Params) float64 {
			if p["two"] == "b" {
				return float64(p["five"].(int64))
			}
			return 0
		}, shares{"two": 0.625, "five": 0.375}, shares{"two": 0.5, "five": 0.25, "five × two": 0.25}},
		{"a fifth fails, the others are equal", 50, func(p sweeps.Params) float64 { return float64(p["five"].(int64) / 4) }, shares{"five": 1}, shares{"five": 1}},
		{"a fifth only guesses", 50, func(p sweeps.Params) float64 {
			return -0.97 + 0.01*at(p, "x") + 0.87*float64(p["five"].(int64)/4)
		}, shares{"five": 1}, shares{"five": 1}},
		{"half is noise", 1000, func(p sweeps.Params) float64 { return at(p, "x") + noise.Float64() }, shares{"x": 0.5}, shares{"x": 0.5}},
		{"all is noise", 300, func(sweeps.Params) float64 { return noise.NormFloat64() }, nil, nil},
		{"a constant", 200, func(sweeps.Params) float64 { return 0.1 }, nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			list := ImportancesOf(surface(t, c.trials, c.loss))
			if len(list.Parameters) != 4 {
				t.Errorf("the parameters are %v, want all but the derived one", list.Parameters)
			}
			wantShares(t, list.Parameters, c.want)
			wantShares(t, list.Parts, c.parts)
		})
	}
}

func TestFewTrialsGiveWideIntervals(t *testing.T) {
	file, rows := surface(t, MinImportanceTrials, func(p sweeps.Params) float64 { return at(p, "x") })
	if x := byName(ImportancesOf(file, rows).Parameters)["x"]; x.Share == 0 || x.Low > 0 || x.High < 0.5 {
		t.Errorf("the importance is %v", x)
	}
	if list := ImportancesOf(file, rows[1:]); len(list.Parameters) > 0 {
		t.Errorf("two trials give %v", list)
	}
}

func TestOneOutlierChangesLittle(t *testing.T) {
	file, rows := surface(t, 100, func(p sweeps.Params) float64 { return at(p, "x") })
	rows[7].Best["loss"] = 1e300
	if list := ImportancesOf(file, rows); list.Parameters[0].Parameter != "x" || list.Parameters[0].Share < 0.6 {
		t.Errorf("the importances are %v", list.Parameters)
	}
}

func TestDivergenceIsTheWorstResult(t *testing.T) {
	file, rows := surface(t, 100, func(p sweeps.Params) float64 { return at(p, "y") })
	for i := range rows {
		if rows[i].Params["two"] == "b" {
			rows[i].State, rows[i].Class = sweeps.TrialFailed, sweeps.ClassDiverged
		}
	}
	list := ImportancesOf(file, rows)
	if got := byName(list.Parameters); got["two"].Low < 0.5 || got["y"].Low == 0 {
		t.Errorf("the importances are %v, want two and then y", list.Parameters)
	}
	contains(t, list.Describe("loss"), "counts as the worst result (50 trials)")
}

func TestEachMetricHasItsOwnImportancesDespiteAConstraint(t *testing.T) {
	file, rows := surface(t, 100, func(p sweeps.Params) float64 { return at(p, "x") })
	for i := range rows {
		y := at(rows[i].Params, "y")
		rows[i].Metrics, rows[i].Violation = map[string]float64{"memory": y}, max(0, y-0.5)
	}
	wantShares(t, ImportancesOf(file, rows).Parameters, map[string]float64{"x": 1})
	rows[0].State, rows[0].Class = sweeps.TrialFailed, sweeps.ClassDiverged
	list := ImportancesFor("memory", file, rows)
	if wantShares(t, list.Parameters, map[string]float64{"y": 1}); list.Trials != 99 || list.DivergedCount > 0 {
		t.Errorf("a metric without a goal compares %d trials, and penalizes %d", list.Trials, list.DivergedCount)
	}
}

func TestConditionalParameterGetsNoCreditForItsParent(t *testing.T) {
	file, rows := surface(t, 60, func(p sweeps.Params) float64 { return float64(p["two"].(string)[0]) })
	for _, r := range rows {
		if r.Params["two"] == "a" {
			delete(r.Params, "x")
		}
	}
	wantShares(t, ImportancesOf(file, rows).Parameters, map[string]float64{"two": 1})
}

// After a long adaptive search, the good trials share the values of unused parameters.
func TestCorrelatedParameterGetsNoCredit(t *testing.T) {
	file, rows := surface(t, 1500, func(p sweeps.Params) float64 { return math.Exp(2 * at(p, "y")) })
	for _, r := range rows {
		r.Params["x"] = at(r.Params, "y") + 0.2*at(r.Params, "x")
	}
	wantShares(t, ImportancesOf(file, rows).Parameters, map[string]float64{"y": 1})
}

// The datasets have other scales and opposite slopes, which would cancel in a plain mean.
func TestImportanceWithinDatasets(t *testing.T) {
	var rows []results.Row
	for i := range int64(48) {
		lr, dataset := i%4, i/4%2
		rows = append(rows, finishedRow(float64(lr*(101*dataset-1)), "lr", lr, "dataset", []string{"a", "b"}[dataset], "width", i/8))
	}
	file := sweepFileFor(t, "method: grid\nparameters: {lr: {min: 0, max: 3}, width: {min: 0, max: 5}, dataset: {values: [a, b], role: separate}}\n", rows)
	wantShares(t, ImportancesOf(file, rows).Parameters, map[string]float64{"lr": 1})
}

// Seeds repeat a configuration's luck, so they are no further evidence for its values. The order of the rows does not matter either.
func TestSeedsOfASearchCountOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	file, once := surface(t, 30, func(p sweeps.Params) float64 { return at(p, "x") + random.Float64() })
	var rows []results.Row
	for _, r := range once {
		for seed := range int64(2) {
			r.Index, r.Params = int64(len(rows)), maps.Clone(r.Params)
			r.Params[results.SeedParam] = seed
			rows = append(rows, r)
		}
	}
	slices.Reverse(rows)
	if got, want := ImportancesOf(file, rows), ImportancesOf(file, once); got.Unit != "setting" || !slices.Equal(got.Parameters, want.Parameters) {
		t.Errorf("the importances are %v, want %v", got, want)
	}
}

func TestImportanceNamesStoppedAndExtremeTrials(t *testing.T) {
	file, rows := surface(t, 40, func(p sweeps.Params) float64 { return p["x"].(float64) })
	if found := ImportancesOf(file, rows); found.ShortCount != 0 || found.Outliers != nil {
		t.Errorf("a false remark: %s", found.Describe("loss"))
	}
	rows[3].Best["loss"], rows[17].Best["loss"] = 30, 50
	for i := 20; i < 26; i++ {
		rows[i].Class = sweeps.ClassStopped
	}
	contains(t, ImportancesOf(file, rows).Describe("loss"), "6 trials that stopped early", "`class != \"stopped\"`", "2 extreme results", "`index not in [3, 17]`")
}

func TestSortKeepsTheOrderOfTiedImportances(t *testing.T) {
	list := Importances{Parameters: []Importance{{Parameter: "lr", Share: 1}, {Parameter: "width"}, {Parameter: "depth"}}}
	names := []string{"absent", "depth", "lr", "width"}
	list.Sort(names)
	if want := []string{"lr", "width", "depth", "absent"}; !slices.Equal(names, want) {
		t.Errorf("got %v, want %v", names, want)
	}
}

func TestImportancesDoNotDependOnOrder(t *testing.T) {
	file, rows := surface(t, 30, func(p sweeps.Params) float64 { return math.Round(3 * at(p, "x")) })
	for i, r := range rows {
		r.Params["kind"] = []string{"a", "b", "c"}[i%3]
		if i%2 == 0 {
			delete(r.Params, "five")
		}
	}
	want := ImportancesOf(file, rows).Parameters
	slices.Reverse(rows)
	for i := range rows {
		rows[i].Index = int64(i)
	}
	if got := ConcludeFor("loss", file, rows).Importances().Parameters; !slices.Equal(got, want) {
		t.Errorf("reversed trials give %v, want %v", got, want)
	}
}

// Either of two nearly equal parameters explains the loss, so single chains disagree.
func TestImportancesAgreeBetweenSamplerSeeds(t *testing.T) {
	file, rows := surface(t, 20, func(p sweeps.Params) float64 {
		p["y"] = at(p, "x") + 0.02*at(p, "y")
		return at(p, "x") + at(p, "y")
	})
	for _, r := range rows {
		delete(r.Params, "five")
		delete(r.Params, "two")
	}
	var shares []float64
	for seed := range uint64(6) {
		found := fitImportances("loss", file, rows, rand.New(rand.NewPCG(seed, 1)))
		shares = append(shares, byName(found.Parameters)["x"].Share)
	}
	if slices.Max(shares)-slices.Min(shares) > 0.2 {
		t.Errorf("the shares of x are %v, want them within 0.2", shares)
	}
}
