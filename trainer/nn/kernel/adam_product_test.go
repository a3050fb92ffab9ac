package kernel

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestAdamProduct compares the fused update with a product followed by Adam, row by row.
func TestAdamProduct(t *testing.T) {
	t.Cleanup(func() { SetThreads(0) })
	const step = 3
	eachSet(t, func(t *testing.T) {
		r := rand.New(rand.NewPCG(1, 2))
		for _, s := range [][3]int{{1, 1, 1}, {80, 37, 9}, {7, 2100, 5}, {150, 600, 20}, {20, 30, 600}} {
			g := gemmCase{transA: true, m: s[0], n: s[1], k: s[2], alpha: 1, padA: 2, padB: 3, padC: 5}
			t.Run(fmt.Sprint(s), func(t *testing.T) {
				p := g.operands(r)
				gradient, size := p.run(), len(p.c)
				before := [3][]float32{fill(r, make([]float32, size)), fill(r, make([]float32, size)), slices.Repeat([]float32{0.5}, size)}
				clone := func() [3][]float32 {
					return [3][]float32{slices.Clone(before[0]), slices.Clone(before[1]), slices.Clone(before[2])}
				}
				want := clone()
				for i := range p.m {
					row := func(x []float32) []float32 { return x[i*p.ldc:][:p.n] }
					Adam(row(want[0]), row(want[1]), row(want[2]), row(gradient), 0.01, 0.9, 0.999, 1e-8, 0.1, step)
				}
				var first [3][]float32
				for _, threads := range []int{1, 2, 7} {
					SetThreads(threads)
					got := clone()
					AdamProduct(got[0], got[1], got[2], p.ldc, p.m, p.n, p.k, p.a, p.lda, p.b, p.ldb, AdamConstants(0.01, 0.9, 0.999, 1e-8, 0.1, step))
					if threads == 1 {
						first = got
					}
					for v, name := range []string{"w", "m", "v"} {
						if at := firstDifference(got[v], first[v]); at >= 0 {
							t.Fatalf("%s[%d] on %d threads differs from 1 thread", name, at, threads)
						}
						for at, x := range got[v] { // includes the padding, which must not change
							if !(math.Abs(float64(x-want[v][at])) <= 1e-5) {
								t.Fatalf("%s[%d] = %g, want %g", name, at, x, want[v][at])
							}
						}
					}
				}
			})
		}
	})
}
