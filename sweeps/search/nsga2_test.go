package search

import (
	"math"
	"math/rand/v2"
	"testing"
)

// trade has two goals: a low first one needs a small lr, a low second one a large one, and both need the middle of the
// other dimensions. Optimizer 2 diverges.
func trade(p Point) []float64 {
	if p[0] == 2 {
		return []float64{math.NaN(), math.NaN()}
	}
	x := (math.Log10(p[1]) + 5) / 5
	off := math.Abs(p[3]-5)/7 + math.Abs(p[0]-1)/2
	return []float64{x + off, (1-x)*(1-x) + off}
}

// covered is the area that a front dominates below (2, 2).
func covered(h History) (area float64) {
	const cells = 100
	for i := range cells * cells {
		x, y := 2*(float64(i%cells)+0.5)/cells, 2*(float64(i/cells)+0.5)/cells
		for _, f := range h.Results {
			if f.Costs[0] <= x && f.Costs[1] <= y {
				area += 4.0 / (cells * cells)
				break
			}
		}
	}
	return area
}

// exploreTrade runs a search for a front with four trials at a time.
func exploreTrade(t *testing.T, propose func(Space, History, uint64) Proposal, trials int, seed uint64) History {
	t.Helper()
	return frontProblem{space: mixed, result: func(p Point) Result { return Result{Costs: trade(p)} }}.search(t, propose, trials, seed)
}

// The front after 100 trials lies well beyond that of random points: closer to the best possible one by half.
func TestNSGA2FindsTheFront(t *testing.T) {
	best := History{}
	for i := range 200 {
		x := float64(i) / 199
		best.Results = append(best.Results, Result{Costs: []float64{x, (1 - x) * (1 - x)}})
	}
	const searches = 10
	found, chance := 0.0, 0.0
	for seed := range uint64(searches) {
		found += covered(exploreTrade(t, NSGA2, 100, seed)) / searches
		chance += covered(exploreTrade(t, Random, 100, seed)) / searches
	}
	if lacks, half := covered(best)-found, (covered(best)-chance)/2; lacks > half {
		t.Errorf("the fronts lack an area of %.3f at the mean, want at most %.3f, half of what random search lacks", lacks, half)
	}
}

func TestNSGA2IsAFunctionOfTheHistory(t *testing.T) {
	h := exploreTrade(t, NSGA2, 40, 5)
	if a, b := NSGA2(mixed, h, 5), NSGA2(mixed, h, 5); mixed.pointKey(a.Point) != mixed.pointKey(b.Point) {
		t.Errorf("%v, then %v", a.Point, b.Point)
	}
}

// The ends of a front survive, and where it is crowded the others are thinned.
func TestSurvivorsCoverTheFront(t *testing.T) {
	var results []Result
	r := rand.New(rand.NewPCG(1, 1))
	for i := range 50 {
		x := 0.4 + 0.1*r.Float64() // crowded
		if i < 5 {
			x = float64(i) / 4
		}
		results = append(results, Result{Point: Point{x}, Costs: []float64{x, 1 - x}})
	}
	kept := map[float64]bool{}
	for _, p := range bestByParetoRank(results, 10) {
		kept[p[0]] = true
	}
	for _, x := range []float64{0, 0.25, 0.75, 1} {
		if !kept[x] {
			t.Errorf("the point at %g does not survive", x)
		}
	}
}
