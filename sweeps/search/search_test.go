package search

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"swath/internal/testutil"
)

// mixed has a dimension of every kind: two exist only for some optimizers.
var mixed = Space{
	{Name: "optimizer", Choices: 3},
	{Name: "lr", Low: 1e-5, High: 1, Log: true},
	{Name: "momentum", High: 0.99, Parent: 0, When: []int{0}},
	{Name: "layers", Low: 1, High: 8, Integer: true},
	{Name: "width", Low: 8, High: 1024, Integer: true, Log: true, Parent: 0, When: []int{1, 2}},
}

// loss is lowest at optimizer 1, rate 0.001, 5 layers; rates above 0.3 diverge.
func loss(p Point) float64 {
	if p[1] > 0.3 {
		return math.NaN()
	}
	v := math.Pow(math.Log10(p[1])+3, 2) + 0.1*math.Pow(p[3]-5, 2) + math.Abs(p[0]-1)
	if !math.IsNaN(p[4]) {
		v += 0.05 * math.Pow(math.Log2(p[4])-7, 2)
	}
	return v
}

var methods = map[string]func(Space, History, uint64) Proposal{"bayes": Bayes, "tpe": TPE, "cmaes": CMAES}

// explore runs a search with so many trials at a time, and checks every proposal.
func explore(t *testing.T, s Space, f func(Point) float64, propose func(Space, History, uint64) Proposal, trials, parallel int, seed uint64) History {
	t.Helper()
	var h History
	for len(h.Results) < trials {
		p := propose(s, h, seed)
		if p.Reason == "" {
			t.Fatalf("proposal %d has no reason", h.trialCount())
		}
		check(t, s, p.Point)
		if h.unavailablePoints(s).has(p.Point) {
			t.Fatalf("proposal %d repeats %v", h.trialCount(), p.Point)
		}
		if h.RunningPoints = append(h.RunningPoints, p.Point); len(h.RunningPoints) == parallel {
			h.Results = append(h.Results, Result{Point: h.RunningPoints[0], Value: f(h.RunningPoints[0])})
			h.RunningPoints = slices.Clone(h.RunningPoints[1:])
		}
	}
	return h
}

// check wants every value within its dimension, and NaN exactly where there is no dimension.
func check(t *testing.T, s Space, p Point) {
	t.Helper()
	for i, d := range s {
		switch v := p[i]; {
		case math.IsNaN(v) == s.dimensionExists(p, i):
			t.Fatalf("%s is %v at %v", d.Name, v, p)
		case math.IsNaN(v):
		case d.Choices > 0 && (v != math.Floor(v) || v < 0 || v >= float64(d.Choices)),
			d.Choices == 0 && (v < d.Low || v > d.High), d.Integer && v != math.Floor(v):
			t.Fatalf("%s cannot be %v", d.Name, v)
		}
	}
}

func lowest(h History) float64 {
	best := math.Inf(1)
	for _, f := range h.Results {
		if isFinite(f.Value) {
			best = min(best, f.Value)
		}
	}
	return best
}

func TestMethodsFindGoodPoints(t *testing.T) {
	chance := 0.0
	for seed := range uint64(10) {
		chance += lowest(explore(t, mixed, loss, Random, 40, 4, seed)) / 10
	}
	for name, propose := range methods {
		trials := 40
		if name == "cmaes" {
			trials = 100 // its distribution moves once in some ten trials
		}
		found := 0.0
		for seed := range uint64(3) {
			found += lowest(explore(t, mixed, loss, propose, trials, 4, seed)) / 3
		}
		if found > chance/2 {
			t.Errorf("%s finds %.3f at the mean of 3 searches, random search %.3f of 10", name, found, chance)
		}
	}
}

// Short training runs show where the best long ones are, although all long ones so far lie elsewhere.
func TestShortTrainingRunsCount(t *testing.T) {
	s := Space{{Name: "lr", Low: 1e-5, High: 1, Log: true}, {Name: "epochs", Low: 1, High: 27, Log: true, Aim: 27}}
	value := func(p Point) float64 { return math.Pow(math.Log10(p[0])+3, 2) + 2/p[1] }
	var h History
	for i := range 20 {
		p := Point{math.Pow(10, -float64(i)/4), 1}
		if i < 4 {
			p[1] = 27
		}
		h.Results = append(h.Results, Result{Point: p, Value: value(p)})
	}
	for name, propose := range map[string]func(Space, History, uint64) Proposal{"bayes": Bayes, "tpe": TPE} {
		for seed := range uint64(5) {
			p := propose(s, h, seed).Point
			if p[1] != 27 {
				t.Errorf("%s proposes %v epochs, want 27", name, p[1])
			}
			if name == "bayes" && math.Abs(math.Log10(p[0])+3) > 0.5 {
				t.Errorf("%s proposes a rate of %.2g, and short training runs are best at 0.001", name, p[0])
			}
		}
	}
	if closed := h.unavailablePoints(s); !closed.has(Point{h.Results[10].Point[0], 27}) {
		t.Error("a point may be tried again with another budget")
	}
}

// Most results are near the forecast, although the model works on another scale. The results range from 100 to 200.
func TestForecasts(t *testing.T) {
	s := Space{{Name: "lr", Low: 1e-5, High: 1, Log: true}, {Name: "layers", Low: 1, High: 8, Integer: true}}
	var h History
	within, of := 0, 0
	for seed := range uint64(3) {
		r := rand.New(rand.NewPCG(seed, 1))
		h = History{}
		for range 40 {
			p := Bayes(s, h, seed)
			v := 100 + 10*math.Pow(math.Log10(p.Point[0])+3, 2) + math.Pow(p.Point[1]-5, 2) + r.NormFloat64()
			for _, f := range p.PredictedCosts {
				if of++; math.Abs(v-f) < 5 {
					within++
				}
			}
			h.Results = append(h.Results, Result{Point: p.Point, Value: v})
		}
	}
	if of != 90 || within < 60 {
		t.Errorf("%d of %d results are as expected, want at least 60 of 90", within, of)
	}
}

// Where all results are equal, a search looks everywhere, and not at the bounds.
func TestEqualResults(t *testing.T) {
	s := make(Space, 4)
	for i := range s {
		s[i].High = 1
	}
	h := explore(t, s, func(Point) float64 { return 0.5 }, Bayes, 60, 4, 1)
	quarters := [4]int{}
	for _, f := range h.Results {
		for _, v := range f.Point {
			if v == 0 || v == 1 {
				t.Fatalf("%v lies on a bound", f.Point)
			}
			quarters[int(4*v)]++
		}
	}
	if slices.Min(quarters[:]) < 45 {
		t.Errorf("the quarters of the ranges have %v of 240 values", quarters)
	}
}

// A coordinator that was restarted has the records only.
func TestProposalsAreAFunctionOfTheHistory(t *testing.T) {
	for name, propose := range methods {
		h := explore(t, mixed, loss, propose, 30, 3, 7)
		if a, b := propose(mixed, h, 7), propose(mixed, h, 7); mixed.pointKey(a.Point) != mixed.pointKey(b.Point) || a.Reason != b.Reason {
			t.Errorf("%s proposes %v, then %v", name, a, b)
		}
	}
}

// The search must keep away from a region where training runs diverge.
func TestDivergedTrialsTeach(t *testing.T) {
	s := Space{{Name: "lr", Low: 1e-4, High: 1e4, Log: true}, {Name: "momentum", High: 1}}
	cliff := func(p Point) float64 {
		if p[0] > 1 { // half of the space
			return math.NaN()
		}
		return -p[0]
	}
	h := explore(t, s, cliff, Bayes, 40, 1, 3)
	diverged := 0
	for _, f := range h.Results[20:] {
		if math.IsNaN(f.Value) {
			diverged++
		}
	}
	if diverged > 8 {
		t.Errorf("%d of the last 20 trials diverge", diverged)
	}
	if lowest(h) > -0.8 {
		t.Errorf("the best rate below the cliff is %.3f, want nearly 1", -lowest(h))
	}
}

func TestAFiniteSpaceIsExhausted(t *testing.T) {
	s := Space{{Name: "patch", Choices: 4}, {Name: "heads", Low: 1, High: 5, Integer: true}, {Name: "extra", Choices: 2, When: []int{3}}}
	for name, propose := range methods {
		h := explore(t, s, func(p Point) float64 { return p[0] + p[1] }, propose, 25, 1, 1)
		if lowest(h) != 1 {
			t.Errorf("%s: all 25 points leave out the best one: %v", name, lowest(h))
		}
		if p := propose(s, h, 1); p.Point != nil {
			t.Errorf("%s proposes %v when every point was tried", name, p.Point)
		}
	}
}

func TestExcludedPointsAreNotProposed(t *testing.T) {
	s := Space{{Name: "dim", Low: 1, High: 512, Integer: true}, {Name: "heads", Low: 1, High: 16, Integer: true}, {Name: "lr", High: 1}}
	for name, propose := range methods {
		h := History{IsExcluded: func(p Point) bool { return math.Mod(p[0], p[1]) != 0 }}
		for range 30 {
			p := propose(s, h, 5).Point
			if h.IsExcluded(p) {
				t.Fatalf("%s proposes %v, which is excluded", name, p)
			}
			h.Results = append(h.Results, Result{Point: p, Value: math.Abs(p[0]-256) + p[2]})
		}
	}
}

// With more results than a model sees, it still knows where the best ones are.
func TestManyResults(t *testing.T) {
	testutil.E2E(t)
	var h History
	r := rand.New(rand.NewPCG(3, 1))
	for range 2 * maxModelResults {
		p := mixed.Random(r)
		h.Results = append(h.Results, Result{Point: p, Value: loss(p)})
	}
	known := lowest(h)
	for range 6 {
		p := Bayes(mixed, h, 1).Point
		h.Results = append(h.Results, Result{Point: p, Value: loss(p)})
	}
	if found := lowest(h); found > known/2 {
		t.Errorf("after %d random trials with a lowest loss of %.4f, six further ones find %.4f", 2*maxModelResults, known, found)
	}
}

// What a search takes for the middle of a range is where half of the trials that matter lie, also where the sweep file
// does not say so.
func TestMiddleOfARange(t *testing.T) {
	for _, c := range []struct {
		d      Dimension
		middle float64
	}{
		{Dimension{Low: 0, High: 1}, 0.5},
		{Dimension{Low: 0.1, High: 0.5}, 0.3},
		{Dimension{Low: 1e-4, High: 0.01}, 0.001}, // a learning rate
		{Dimension{Low: 1e-4, High: 0.01, Log: true}, 0.001},
		{Dimension{Low: 0, High: 0.99}, 0.9}, // a momentum
		{Dimension{Low: 0.9, High: 0.9999}, 1 - math.Sqrt(1e-5)},
		{Dimension{Low: 0.001, High: 0.999}, 0.5},
		{Dimension{Low: 1, High: 101, Integer: true}, 51},
	} {
		if got := c.d.fromUnit(0.5); math.Abs(got-c.middle) > 1e-9 {
			t.Errorf("%+v: the middle is %g, want %g", c.d, got, c.middle)
		}
		for _, v := range []float64{c.d.Low, c.middle, c.d.High} {
			if got := c.d.fromUnit(c.d.toUnit(v)); math.Abs(got-v) > 1e-12 {
				t.Errorf("%+v: %g comes back as %g", c.d, v, got)
			}
		}
	}
}

// A slightly wider range is searched in nearly the same way.
func TestScalesHaveNoCliff(t *testing.T) {
	for _, ends := range []func(ratio float64) Dimension{
		func(r float64) Dimension { return Dimension{Low: 0.49 / r, High: 0.49} },
		func(r float64) Dimension { return Dimension{Low: 0, High: 1 - 1/r} },
		func(r float64) Dimension { return Dimension{Low: 0.5 / r, High: 1 - 0.5/r} },
	} {
		d := ends(2)
		before := (d.fromUnit(0.25) - d.Low) / (d.High - d.Low)
		for ratio := 2.0; ratio < 500; ratio *= 1.01 {
			d := ends(ratio)
			at := (d.fromUnit(0.25) - d.Low) / (d.High - d.Low)
			if math.Abs(at-before) > 0.01 {
				t.Errorf("from %g to %g, a quarter of the points lie in the first %.3f of the range, and in %.3f of a range that is a little narrower", d.Low, d.High, at, before)
			}
			before = at
		}
	}
}

// slopes compares a gradient with the change of the value.
func slopes(t *testing.T, what string, f func(x, gradient []float64) float64, x []float64) {
	t.Helper()
	gradient, none := make([]float64, len(x)), make([]float64, len(x))
	f(x, gradient)
	for i := range x {
		const h = 1e-5
		up, down := slices.Clone(x), slices.Clone(x)
		up[i] += h
		down[i] -= h
		if want := (f(up, none) - f(down, none)) / (2 * h); math.Abs(gradient[i]-want) > 1e-3*(1+math.Abs(want)) {
			t.Errorf("%s: slope %d is %.6g, want %.6g", what, i, gradient[i], want)
		}
	}
}

func TestGradients(t *testing.T) {
	s := Space{{Name: "a", High: 1}, {Name: "b", High: 1}, {Name: "c", Choices: 3}}
	r := rand.New(rand.NewPCG(2, 3))
	var h History
	for range 15 {
		p := s.Random(r)
		h.Results = append(h.Results, Result{Point: p, Value: math.Sin(5*p[0]) + p[1]*p[2]})
	}
	g, ok := fitGaussianProcess(s, h)
	if !ok {
		t.Fatal("no model for 15 results")
	}

	slopes(t, "setting of the model", g.negativeLogPosterior, []float64{-0.5, 0.3, 0.1, -3, -1, 0.3, -2, -1, 0, 0})
	g, _ = fitGaussianProcess(s, h)
	slopes(t, "expected improvement", func(x, gradient []float64) float64 {
		full := make([]float64, 3)
		v := g.logExpectedImprovementGradient([]float64{x[0], x[1], 1}, full)
		copy(gradient, full)
		return v
	}, []float64{0.31, 0.62})
}

func TestMinimizeLBFGS(t *testing.T) {
	x := []float64{-1.2, 1}
	minimizeLBFGS(func(x, g []float64) float64 { // Rosenbrock's valley, its bottom at (1, 1)
		a, b := 1-x[0], x[1]-x[0]*x[0]
		g[0], g[1] = -2*a-400*x[0]*b, 200*b
		return a*a + 100*b*b
	}, x, 200)
	if math.Abs(x[0]-1) > 0.01 || math.Abs(x[1]-1) > 0.02 {
		t.Errorf("the lowest point is %v, want (1, 1)", x)
	}
}

// Halton's points must cover a dimension more evenly than chance.
func TestHalton(t *testing.T) {
	s := Space{{Name: "a", High: 1}, {Name: "b", High: 1}, {Name: "c", Choices: 4}}
	for seed := range uint64(5) {
		var cells [3][4]int
		for i := range 64 {
			for d, v := range Halton(s, seed, i) {
				if s[d].Choices == 0 {
					v *= 4
				}
				cells[d][min(int(v), 3)]++
			}
		}
		for d, c := range cells {
			if slices.Min(c[:]) < 13 || slices.Max(c[:]) > 19 {
				t.Errorf("seed %d: 64 points fall into the quarters of %s as %v", seed, s[d].Name, c)
			}
		}
	}
}
