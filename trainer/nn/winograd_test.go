package nn

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"swath/internal/testutil"
	"swath/trainer/nn/kernel"
	"swath/trainer/nn/winograd"
)

// minimalWindows are windows that winogradWindow computes: of many tiles and few, odd and single pixels, channels that fill no vector.
func minimalWindows(t testing.TB) []window {
	t.Helper()
	var all []window
	adder := func(size, stride int) func(batch, height, width, fineC, coarseC int) {
		return func(batch, height, width, fineC, coarseC int) {
			w, err := transposedWindow(batch, height, width, coarseC, fineC, size, stride, 1)
			if err != nil || !w.usesWinograd() {
				t.Fatalf("window %+v: %v, minimal: %t", w, err, w.usesWinograd())
			}
			all = append(all, w)
		}
	}
	add, add3x3 := adder(4, 2), adder(3, 1)
	add(230, 6, 5, 16, 18)   // small tiles, enough to be shared by units
	add(90, 5, 6, 32, 20)    // or to be shared in several turns
	add(130, 16, 15, 17, 20) // large tiles, likewise
	add(40, 16, 16, 16, 19)
	add3x3(230, 8, 7, 17, 20) // medium tiles, likewise
	add3x3(90, 6, 9, 32, 19)
	add(9, 4, 4, 64, 128)
	add3x3(9, 4, 4, 64, 128)
	add3x3(1, 1, 1, 16, 16)
	add3x3(2, 2, 11, 17, 16)
	add(1, 1, 1, 16, 16)
	add(2, 1, 5, 17, 16)
	add(3, 3, 1, 16, 31)
	add(700, 1, 1, 16, 17)
	for i, tile := range []winograd.Tile{winograd.Small, winograd.Small, winograd.Large, winograd.Large, winograd.Medium, winograd.Medium} {
		m := all[i].asWinograd(nil)
		if byUnits := m.tiles() >= minUnits*unitTiles; m.tile != tile || byUnits != (i%2 == 0) || m.tiles() <= sharedTiles {
			t.Fatalf("window %d has %d tiles of %d, which does not show all ways of sharing", i, m.tiles(), m.tile)
		}
	}
	r := NewRand(21)
	for range 12 {
		add(1+r.Intn(5), 1+r.Intn(12), 1+r.Intn(12), 16+r.Intn(60), 16+r.Intn(60))
	}
	for range 6 {
		add3x3(1+r.Intn(5), 1+r.Intn(12), 1+r.Intn(12), 16+r.Intn(60), 16+r.Intn(60))
	}
	return all
}

// operands are random matrices of a window.
func (w *window) operands() (fine, coarse, weights []float32) {
	r := NewRand(uint64(w.fineC), uint64(w.coarseC))
	fine, coarse = make([]float32, w.batch*w.fineLen()), make([]float32, w.batch*w.coarseLen())
	weights = make([]float32, w.taps()*w.coarseC)
	for _, x := range [][]float32{fine, coarse, weights} {
		Normal(1)(x, r)
	}
	return fine, coarse, weights
}

// minimalProducts returns down, up and wgrad of a window by winogradWindow, in memory that held something else.
func minimalProducts(w *window, fine, coarse, weights []float32) [3][]float32 {
	m := w.asWinograd(NewWorkspace())
	nan := float32(math.NaN())
	out := [3][]float32{slices.Repeat([]float32{nan}, len(coarse)), slices.Repeat([]float32{nan}, len(fine)), slices.Repeat([]float32{nan}, len(weights))}
	m.convolve(out[0], fine, weights)
	m.convolveTransposed(out[1], coarse, weights)
	m.weightGrad(out[2], fine, coarse)
	return out
}

// columnProducts returns the same by columns.
func columnProducts(w *window, fine, coarse, weights []float32) [3][]float32 {
	out := [3][]float32{make([]float32, len(coarse)), make([]float32, len(fine)), make([]float32, len(weights))}
	columns := w.columnScratch(NewWorkspace())
	w.eachChunk(fine, columns, func(lo, hi int, columns []float32) {
		w.convolveColumns(out[0], columns, weights, lo, hi)
		w.weightGradColumns(out[2], columns, coarse, lo, hi)
	})
	w.convolveTransposedColumns(out[1], coarse, weights, columns)
	return out
}

var productNames = [3]string{"down", "up", "wgrad"}

// TestMinimal compares the products with those by columns, with every kernel set. The
// bound allows for sums in different orders, and is far below the size of a single term.
func TestMinimal(t *testing.T) {
	testutil.E2E(t)
	before := kernel.Kernel()
	t.Cleanup(func() {
		if err := kernel.Select(before); err != nil {
			t.Error(err)
		}
	})
	for _, w := range minimalWindows(t) {
		fine, coarse, weights := w.operands()
		want := columnProducts(&w, fine, coarse, weights)
		terms := [3]int{w.taps(), w.asWinograd(nil).tile.Taps() * w.coarseC, w.batch * w.coarsePixels()}
		for _, name := range kernel.Kernels() {
			if err := kernel.Select(name); err != nil {
				t.Fatal(err)
			}
			for i, got := range minimalProducts(&w, fine, coarse, weights) {
				bound := 1e-5*math.Sqrt(float64(terms[i])) + 4e-7*float64(terms[i])
				for j, v := range got {
					if !(math.Abs(float64(v-want[i][j])) <= bound) {
						t.Errorf("%s of %+v with %s: element %d is %v, want %v ± %.2g", productNames[i], w, name, j, v, want[i][j], bound)
						break
					}
				}
			}
		}
		if err := kernel.Select(before); err != nil {
			t.Fatal(err)
		}
	}
}

// TestMinimalAccuracy compares the products with sums in float64. The error is that of all elements, relative to
// their size: a plain sum in float32 has some 1e-6 here, and what the tiles add to it must stay of that order.
func TestMinimalAccuracy(t *testing.T) {
	for _, tile := range []winograd.Tile{winograd.Small, winograd.Medium, winograd.Large} {
		size, stride := 4, 2
		if tile == winograd.Medium {
			size, stride = 3, 1
		}
		w, err := convWindow(4, 16*stride, 16*stride, 128, 96, size, stride, 1)
		if err != nil {
			t.Fatal(err)
		}
		fine, coarse, weights := w.operands()
		want := w.definition(fine, coarse, weights)
		m := w.withTileSize(NewWorkspace(), tile)
		got := [3][]float32{make([]float32, len(coarse)), make([]float32, len(fine)), make([]float32, len(weights))}
		m.convolve(got[0], fine, weights)
		m.convolveTransposed(got[1], coarse, weights)
		m.weightGrad(got[2], fine, coarse)
		for i, sums := range want {
			var wrong, size float64
			for j, v := range sums {
				d := float64(got[i][j]) - v
				wrong, size = wrong+d*d, size+v*v
			}
			e := math.Sqrt(wrong / size)
			t.Logf("%s in tiles of %d: relative error %.2g", productNames[i], tile, e)
			if !(e < 4e-6) {
				t.Errorf("%s in tiles of %d: relative error %.2g, want less than 4e-6", productNames[i], tile, e)
			}
		}
	}
}

// definition returns some elements of down, up and wgrad by number, each the sum that defines it, in float64.
func (w *window) definition(fine, coarse, weights []float32) [3]map[int]float64 {
	r := NewRand(5)
	want := [3]map[int]float64{{}, {}, {}}
	for range 400 {
		want[0][r.Intn(len(coarse))], want[1][r.Intn(len(fine))], want[2][r.Intn(len(weights))] = 0, 0, 0
	}
	// A term has a fine, a coarse and a weight's element; sum adds those of one tap at one place.
	sum := func(place, tap int, each func(f, c, g int)) {
		image, oy, ox := place/w.coarsePixels(), place%w.coarsePixels()/w.coarseW, place%w.coarseW
		y, x := oy*w.stride-w.pad+tap/w.kernel, ox*w.stride-w.pad+tap%w.kernel
		if y >= 0 && y < w.fineH && x >= 0 && x < w.fineW {
			each(((image*w.fineH+y)*w.fineW+x)*w.fineC, place*w.coarseC, tap*w.fineC*w.coarseC)
		}
	}
	taps := w.kernel * w.kernel
	for at := range want[0] {
		for tap := range taps {
			sum(at/w.coarseC, tap, func(f, _, g int) {
				for c := range w.fineC {
					want[0][at] += float64(fine[f+c]) * float64(weights[g+c*w.coarseC+at%w.coarseC])
				}
			})
		}
	}
	for at := range want[1] {
		pixel := at / w.fineC
		for place := pixel / (w.fineH * w.fineW) * w.coarsePixels(); place < (pixel/(w.fineH*w.fineW)+1)*w.coarsePixels(); place++ {
			for tap := range taps {
				sum(place, tap, func(f, c, g int) {
					if f != pixel*w.fineC {
						return
					}
					for o := range w.coarseC {
						want[1][at] += float64(coarse[c+o]) * float64(weights[g+at%w.fineC*w.coarseC+o])
					}
				})
			}
		}
	}
	for at := range want[2] {
		for place := range w.batch * w.coarsePixels() {
			sum(place, at/w.coarseC/w.fineC, func(f, c, _ int) {
				want[2][at] += float64(fine[f+at/w.coarseC%w.fineC]) * float64(coarse[c+at%w.coarseC])
			})
		}
	}
	return want
}

// TestMinimalThreads: the products do not depend on the number of threads, bit for bit.
func TestMinimalThreads(t *testing.T) {
	testutil.E2E(t)
	t.Cleanup(func() { kernel.SetThreads(0) })
	for _, w := range minimalWindows(t)[:8] {
		fine, coarse, weights := w.operands()
		kernel.SetThreads(1)
		want := minimalProducts(&w, fine, coarse, weights)
		for _, threads := range []int{2, 5} {
			kernel.SetThreads(threads)
			for i, got := range minimalProducts(&w, fine, coarse, weights) {
				for j, v := range got {
					if math.Float32bits(v) != math.Float32bits(want[i][j]) {
						t.Fatalf("%s of %+v: with %d threads element %d is %v, but %v with one", productNames[i], w, threads, j, v, want[i][j])
					}
				}
			}
		}
	}
}

// BenchmarkWinograd compares winogradWindow with columns on layers of the DCGAN (4×4) and of the style generator (3×3), with 64 feature
// maps and a batch of 128. GFLOP/s count the definition's products.
func BenchmarkWinograd(b *testing.B) {
	for _, l := range []struct{ kernel, stride, size int }{{4, 2, 16}, {4, 2, 8}, {4, 2, 4}, {3, 1, 64}, {3, 1, 16}, {3, 1, 4}} {
		w, err := transposedWindow(128, l.size, l.size, 2048/l.size, 2048/l.size/l.stride, l.kernel, l.stride, 1)
		if err != nil {
			b.Fatal(err)
		}
		fine, coarse, weights := w.operands()
		columns := w.columnScratch(NewWorkspace())
		m := w.asWinograd(NewWorkspace())
		flops := 2 * float64(len(coarse)) * float64(w.taps())
		bench := func(name string, f func()) {
			b.Run(fmt.Sprintf("%dx%[1]d/%d/%s", l.kernel, l.size, name), func(b *testing.B) {
				for b.Loop() {
					f()
				}
				b.ReportMetric(flops*float64(b.N)/b.Elapsed().Seconds()/1e9, "GFLOP/s")
			})
		}
		bench("down/minimal", func() { m.convolve(coarse, fine, weights) })
		bench("down/columns", func() {
			w.eachChunk(fine, columns, func(lo, hi int, columns []float32) { w.convolveColumns(coarse, columns, weights, lo, hi) })
		})
		bench("up/minimal", func() { m.convolveTransposed(fine, coarse, weights) })
		bench("up/columns", func() { w.convolveTransposedColumns(fine, coarse, weights, columns) })
		bench("wgrad/minimal", func() { m.weightGrad(weights, fine, coarse) })
		bench("wgrad/columns", func() {
			w.eachChunk(fine, columns, func(lo, hi int, columns []float32) { w.weightGradColumns(weights, columns, coarse, lo, hi) })
		})
	}
}
