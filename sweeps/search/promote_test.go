package search

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// promoted plays a search that promotes, with so many workers, until so many runs have begun or it is over. It has so
// many new points, or without end if points is negative. The worth of a line is that of its first run: the higher its number modulo 1000, the worse.
func promoted(t *testing.T, p Promoter, workers, most, points int, value func(line int, r *rand.Rand) float64) []Run {
	t.Helper()
	r := rand.New(rand.NewPCG(3, uint64(workers)))
	var runs []Run
	var busy []int
	for {
		for len(busy) < workers && len(runs) < most {
			turn, is := p.Next(runs, points < 0 || lines(runs) < points)
			if !is {
				break
			}
			if turn.Reason == "" {
				t.Fatalf("run %d has no reason", len(runs))
			}
			n := Run{Rung: turn.Rung, First: len(runs)}
			if turn.LineageRun >= 0 {
				of, from := runs[turn.LineageRun], runs[turn.SourceRun]
				if !from.Ended || from.hasFailed() {
					t.Fatalf("run %d continues %+v, want a run that ended successfully", len(runs), from)
				}
				if !of.Ended || promotedRuns(runs)[turn.LineageRun] {
					t.Fatalf("run %d follows %+v in its lineage, want an ended run that was not yet promoted", len(runs), of)
				}
				if of.Rung != from.Rung || turn.Rung != from.Rung+1 {
					t.Fatalf("run %d goes from rung %d to %d, want from %d to %d", len(runs), of.Rung, turn.Rung, from.Rung, from.Rung+1)
				}
				n.First = of.First
			}
			busy, runs = append(busy, len(runs)), append(runs, n)
		}
		if len(busy) == 0 {
			return runs
		}
		k := r.IntN(len(busy))
		runs[busy[k]].Ended, runs[busy[k]].Value = true, value(runs[busy[k]].First, r)
		busy = slices.Delete(busy, k, k+1)
	}
}

// lines counts the new points.
func lines(runs []Run) (n int) {
	for i, r := range runs {
		if r.First == i {
			n++
		}
	}
	return n
}

// onRungs counts the runs of each rung.
func onRungs(runs []Run, rungs int) []int {
	n := make([]int, rungs)
	for _, r := range runs {
		n[r.Rung]++
	}
	return n
}

// With the numbers of the paper (R = 81, eta = 3; table 1) each bracket has so many runs on each rung.
func TestBracketsAreThoseOfThePaper(t *testing.T) {
	b := Brackets{Rungs: 5, Eta: 3}
	for first, want := range [][]int{{81, 27, 9, 3, 1}, {34, 11, 3, 1}, {15, 5, 1}, {8, 2}, {5}} {
		if got := b.rungSizes(first, b.newPointCount(first)); !slices.Equal(got, want) {
			t.Errorf("the bracket that begins on rung %d has %v runs, want %v", first, got, want)
		}
	}
	if n := b.RunCount(); n != 121+49+21+10+5 {
		t.Errorf("%d runs in all", n)
	}
}

// Whatever the order in which runs end, the best of each bracket are promoted, and no others.
func TestBracketsPromoteTheBest(t *testing.T) {
	b := Brackets{Rungs: 4, Eta: 3}
	for _, workers := range []int{1, 2, 7, 30, 200} {
		runs := promoted(t, b, workers, math.MaxInt, -1, func(line int, _ *rand.Rand) float64 { return float64(line * 37 % 101) })
		if len(runs) != b.RunCount() {
			t.Fatalf("%d workers: %d runs, want %d", workers, len(runs), b.RunCount())
		}
		for first := range b.Rungs {
			for rung, size := range b.rungSizes(first, b.newPointCount(first)) {
				var began, went []float64
				for _, r := range runs {
					if runs[r.First].Rung == first && r.Rung == first+rung {
						began = append(began, r.Value)
					}
					if runs[r.First].Rung == first && r.Rung == first+rung+1 {
						went = append(went, r.Value)
					}
				}
				slices.Sort(began)
				slices.Sort(went)
				if len(began) != size || !slices.Equal(went, began[:len(went)]) {
					t.Errorf("%d workers, bracket %d, rung %d: of %v go on %v", workers, first, rung, began, went)
				}
			}
		}
	}
	// Where there are fewer points than the first bracket has, their best third is promoted.
	runs := promoted(t, b, 3, math.MaxInt, 9, func(line int, _ *rand.Rand) float64 { return float64(line) })
	if n := onRungs(runs, 4); !slices.Equal(n, []int{9, 3, 1, 1}) {
		t.Errorf("9 points give %v runs on the rungs", n)
	}
	// Where most fail, fewer are promoted, and the search still ends.
	runs = promoted(t, b, 5, math.MaxInt, -1, func(line int, _ *rand.Rand) float64 {
		if line%5 > 0 {
			return math.NaN()
		}
		return float64(line)
	})
	if n := onRungs(runs, 4); n[0] != b.newPointCount(0) || n[3] == 0 || len(runs) >= b.RunCount() {
		t.Errorf("runs on the rungs: %v", n)
	}
}

// Each pass has the runs of a pass alone, with points of its own.
func TestBracketsAreRepeated(t *testing.T) {
	one := Brackets{Rungs: 3, Eta: 3}
	three := Brackets{Rungs: 3, Eta: 3, Passes: 3}
	value := func(line int, _ *rand.Rand) float64 { return float64(line * 37 % 101) }
	for _, workers := range []int{1, 6, 50} {
		once, runs := promoted(t, one, workers, math.MaxInt, -1, value), promoted(t, three, workers, math.MaxInt, -1, value)
		want := onRungs(once, 3)
		for i := range want {
			want[i] *= 3
		}
		if got := onRungs(runs, 3); !slices.Equal(got, want) || len(runs) != three.RunCount() {
			t.Errorf("%d workers: three passes have %v runs on the rungs, want %v", workers, got, want)
		}
		number := int64(0)
		for i, r := range runs {
			if r.First == i {
				if rung, is := three.StartingRung(number); !is || rung != r.Rung {
					t.Errorf("new point %d begins on rung %d, not on rung %d", number, r.Rung, rung)
				}
				number++
			}
		}
		if _, is := three.StartingRung(number); is {
			t.Errorf("there is a new point %d", number)
		}
	}
}

// ASHA never waits, and each rung has about a third of the runs of the one below.
func TestASHA(t *testing.T) {
	a := ASHA{Rungs: 4, Eta: 3}
	for _, workers := range []int{1, 8, 100} {
		runs := promoted(t, a, workers, 600, -1, func(line int, r *rand.Rand) float64 { return float64(line%97) + r.Float64() })
		n := onRungs(runs, 4)
		if len(runs) != 600 || n[1] < n[0]/4 || n[1] > n[0]/2 || n[3] < 8 {
			t.Errorf("%d workers: runs on the rungs: %v", workers, n)
		}
		sum, top := 0, 0
		for _, r := range runs {
			if r.Rung == 3 {
				sum, top = sum+r.First%97, top+1
			}
		}
		if mean := float64(sum) / float64(top); mean > 15 {
			t.Errorf("%d workers: those that came to the top are at %.0f %% on average, want the best ones", workers, mean)
		}
	}
}

// The best of few points has the longest training in the end.
func TestASHAEnds(t *testing.T) {
	a := ASHA{Rungs: 4, Eta: 3}
	for _, workers := range []int{1, 3, 20} {
		runs := promoted(t, a, workers, math.MaxInt, 12, func(line int, _ *rand.Rand) float64 { return float64(line * 7 % 12) })
		top := slices.IndexFunc(runs, func(r Run) bool { return r.Rung == 3 })
		if lines(runs) != 12 || top < 0 || runs[top].Value != 0 {
			t.Errorf("%d workers: %v runs on the rungs, and not the best to the end", workers, onRungs(runs, 4))
		}
	}
	failing := promoted(t, a, 2, math.MaxInt, 5, func(int, *rand.Rand) float64 { return math.NaN() })
	if len(failing) != 5 {
		t.Errorf("5 points that fail give %d runs", len(failing))
	}
}

// The members of a population all come to the last generation, most of them in the state of good ones.
func TestPopulation(t *testing.T) {
	p := Population{Members: 12, Generations: 10, Seed: 5}
	for _, workers := range []int{1, 5, 12, 40} {
		state := map[int]int{} // whose state a run has
		runs := []Run{}
		var busy []int
		r := rand.New(rand.NewPCG(1, 1))
		explored := 0
		for {
			for len(busy) < workers {
				turn, is := p.Next(runs, true)
				if !is {
					break
				}
				again, _ := p.Next(runs, true)
				if again != turn {
					t.Fatalf("it decides %+v, and then %+v", turn, again)
				}
				n := Run{Rung: turn.Rung, First: len(runs)}
				state[len(runs)] = len(runs)
				if turn.LineageRun >= 0 {
					n.First, state[len(runs)] = runs[turn.LineageRun].First, state[turn.SourceRun]
				}
				if turn.Explore {
					explored++
				} else if turn.LineageRun != turn.SourceRun {
					t.Fatalf("%+v takes over a state and explores nothing", turn)
				}
				busy, runs = append(busy, len(runs)), append(runs, n)
			}
			if len(busy) == 0 {
				break
			}
			k := r.IntN(len(busy))
			i := busy[k]
			runs[i].Ended, runs[i].Value = true, float64(state[i])
			if state[i] == 3 && runs[i].Rung == 0 {
				runs[i].Value = math.NaN() // it failed
			}
			busy = slices.Delete(busy, k, k+1)
		}
		if n := onRungs(runs, 10); slices.Min(n) != 12 || slices.Max(n) != 12 {
			t.Errorf("%d workers: members in each generation: %v", workers, n)
		}
		good := 0
		for i, r := range runs {
			if r.Rung == 9 && state[i] < 4 {
				good++
			}
		}
		if good < 8 || explored < 10 {
			t.Errorf("%d workers: in the end %d of 12 have the state of one of the best, after %d explorations", workers, good, explored)
		}
	}
}

// What is perturbed stays in the space, and mostly near.
func TestPerturb(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	for i := range 500 {
		p := mixed.Random(r)
		q := mixed.Perturb(p, 1, i)
		check(t, mixed, q)
		if slices.Equal(p, q) {
			t.Fatalf("%v is perturbed to itself", p)
		}
	}
}
