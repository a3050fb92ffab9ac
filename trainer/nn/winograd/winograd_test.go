package winograd

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"swath/trainer/nn/kernel"
)

// eachSet runs f as a subtest with every kernel set that this CPU has.
func eachSet(t *testing.T, f func(t *testing.T)) {
	t.Helper()
	before := kernel.Kernel()
	t.Cleanup(func() {
		if err := kernel.Select(before); err != nil {
			t.Error(err)
		}
	})
	for _, name := range kernel.Kernels() {
		t.Run(name, func(t *testing.T) {
			if err := kernel.Select(name); err != nil {
				t.Fatal(err)
			}
			f(t)
		})
	}
}

// vectors returns count vectors of n random numbers.
func vectors(r *rand.Rand, count, n int) [][]float32 {
	all := make([][]float32, count)
	for i := range all {
		all[i] = numbers(r, n)
	}
	return all
}

func numbers(r *rand.Rand, n int) []float32 {
	x := make([]float32, n)
	for i := range x {
		x[i] = float32(r.NormFloat64())
	}
	return x
}

var tiles = []Tile{Small, Medium, Large}

// TestAlgorithm correlates random patches with random filters by their points, and compares with the definition, for
// vectors that end within a register and at its end.
func TestAlgorithm(t *testing.T) {
	eachSet(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(1, 2))
		for _, tile := range tiles {
			for _, n := range []int{1, 7, 8, 15, 16, 17, 48, 67} {
				d, g, y := vectors(r, tile.Points(), n), vectors(r, tile.Taps(), n), vectors(r, int(tile*tile), n)
				step := n + 3
				v, u := make([]float32, tile.Points()*step), make([]float32, tile.Points()*step)
				tile.FromPatch(v, step, d)
				tile.FromFilter(u, step, g)
				for i := range v {
					v[i] *= u[i]
				}
				tile.ToBlock(y, v, step)
				for i := range n {
					for j := range y {
						row, col := j/int(tile), j%int(tile)
						want := 0.0
						for k := range g {
							want += float64(d[(row+k/tile.FilterSize())*tile.Side()+col+k%tile.FilterSize()][i]) * float64(g[k][i])
						}
						if got := float64(y[j][i]); !(math.Abs(got-want) < 3e-5) {
							t.Fatalf("tile of %d, %d elements: result %d of element %d is %v, want %v", tile, n, j, i, got, want)
						}
					}
				}
			}
		}
	})
}

// TestTransposes: Σ from(x)·m = Σ x·to(m) for each pair of transforms, which is how gradients are made.
func TestTransposes(t *testing.T) {
	const n = 19
	eachSet(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(3, 4))
		for _, tile := range tiles {
			for _, pair := range []struct {
				name  string
				count int
				from  func(points []float32, step int, x [][]float32)
				to    func(x [][]float32, points []float32, step int)
			}{
				{"patch", tile.Points(), tile.FromPatch, tile.ToPatch},
				{"block", int(tile * tile), tile.FromBlock, tile.ToBlock},
				{"filter", tile.Taps(), tile.FromFilter, tile.ToFilter},
			} {
				x, m := vectors(r, pair.count, n), numbers(r, tile.Points()*n)
				points := make([]float32, len(m))
				pair.from(points, n, x)
				want, got := 0.0, 0.0
				for i, v := range points {
					want += float64(v) * float64(m[i])
				}
				y := make([][]float32, pair.count)
				for i := range y {
					y[i] = make([]float32, n)
				}
				pair.to(y, m, n)
				for i := range y {
					for j := range n {
						got += float64(x[i][j]) * float64(y[i][j])
					}
				}
				if math.Abs(got-want) > 1e-4*(1+math.Abs(want)) || want == 0 {
					t.Errorf("%s of a tile of %d: %v, want %v", pair.name, tile, got, want)
				}
			}
		}
	})
}

// TestToPatchAdds: the overlapping rows and columns are added to what is there, everything else is overwritten.
func TestToPatchAdds(t *testing.T) {
	eachSet(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(7, 8))
		for _, tile := range tiles {
			m := numbers(r, tile.Points())
			zeros, tens := make([][]float32, tile.Points()), make([][]float32, tile.Points())
			for i := range zeros {
				zeros[i], tens[i] = []float32{0}, []float32{10}
			}
			tile.ToPatch(zeros, m, 1)
			tile.ToPatch(tens, m, 1)
			for i := range zeros {
				want := zeros[i][0]
				if i/tile.Side() < tile.Overlap() || i%tile.Side() < tile.Overlap() {
					want = 10 + want
				}
				if tens[i][0] != want {
					t.Errorf("tile of %d: input %d becomes %v, want %v", tile, i, tens[i][0], want)
				}
			}
		}
	})
}

// TestSetsAgree: all kernel sets give the same bits, and touch nothing else.
func TestSetsAgree(t *testing.T) {
	results := map[string]string{}
	eachSet(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(5, 6))
		var all []float32
		for _, tile := range tiles {
			for _, n := range []int{1, 5, 16, 33} {
				points := slices.Repeat([]float32{-7}, tile.Points()*(n+2)+5)
				patch, block, filter := vectors(r, tile.Points(), n), vectors(r, int(tile*tile), n), vectors(r, tile.Taps(), n)
				tile.FromPatch(points, n+2, patch)
				all = append(all, points...)
				tile.FromBlock(points, n+1, block)
				all = append(all, points...)
				tile.FromFilter(points, n+1, filter)
				all = append(all, points...)
				tile.ToPatch(patch, points, n)
				tile.ToBlock(block, points, n)
				tile.ToFilter(filter, points, n)
				all = append(all, slices.Concat(slices.Concat(patch, block, filter)...)...)
			}
		}
		results[kernel.Kernel()] = fmt.Sprintf("%x", all)
	})
	for name, got := range results {
		if got != results["portable"] {
			t.Errorf("%s and portable differ", name)
		}
	}
}

func TestWrongLengthsPanic(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	patch, short := vectors(r, 25, 4), vectors(r, 25, 4)
	short[5] = short[5][:3]
	enough := make([]float32, 25*4)
	for name, f := range map[string]func(){
		"a short vector":    func() { Large.FromPatch(enough, 4, short) },
		"short memory":      func() { Large.FromPatch(enough[:99], 4, patch) },
		"too few vectors":   func() { Large.FromBlock(enough, 4, patch[:15]) },
		"too many vectors":  func() { Small.ToFilter(patch[:5], enough, 4) },
		"memory before":     func() { Small.ToBlock(patch[:4], enough, -4) },
		"a size unheard of": func() { Tile(1).ToBlock(patch[:1], enough, 4) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("no panic")
				}
			}()
			f()
		})
	}
}

// BenchmarkTransforms reports how fast points are made of vectors in the first-level cache, and the other way round.
func BenchmarkTransforms(b *testing.B) {
	const n = 64
	r := rand.New(rand.NewPCG(1, 1))
	x, m := vectors(r, MaxPoints, n), make([]float32, MaxPoints*n)
	for _, tile := range tiles {
		patch, block := x[:tile.Points()], x[:tile*tile]
		for name, f := range map[string]func(){
			"FromPatch": func() { tile.FromPatch(m, n, patch) },
			"FromBlock": func() { tile.FromBlock(m, n, block) },
			"ToPatch":   func() { tile.ToPatch(patch, m, n) },
			"ToBlock":   func() { tile.ToBlock(block, m, n) },
		} {
			b.Run(fmt.Sprint(name, int(tile)), func(b *testing.B) {
				for b.Loop() {
					f()
				}
			})
		}
	}
}
