package kernel

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// avx2Tile returns a tile with the AVX2 kernels, so that a test can call one algorithm on shapes that are too small for it.
func avx2Tile(t *testing.T) *tile {
	t.Helper()
	if !slices.Contains(Kernels(), "avx2") {
		t.Skip("the CPU has no avx2 kernels")
	}
	return newTileAVX2()
}

func TestGemmStrips(t *testing.T) {
	tile, r := avx2Tile(t), rand.New(rand.NewPCG(1, 2))
	for i, s := range [][3]int{{1, 1, 1}, {6, 16, 8}, {7, 9, 3}, {73, 257, 31}, {150, 70, 33}, {25, 530, 20}, {13, 40, 1100}} {
		for trans := range 4 {
			g := gemmCase{transA: trans&1 != 0, transB: trans&2 != 0, m: s[0], n: s[1], k: s[2], alpha: 1}
			if (i+trans)%2 == 1 {
				g.alpha, g.beta, g.padA, g.padB, g.padC = -0.75, 0.5, 3, 7, 5
			}
			t.Run(g.String(), func(t *testing.T) {
				p := g.operands(r)
				var want []float32
				for _, threads := range []int{1, 2, 3, 16} {
					q := *p
					q.c = slices.Clone(p.c)
					tile.gemmStrips(q, threads)
					if want == nil {
						want = q.c
						p.verify(t, want)
					}
					if at := firstDifference(q.c, want); at >= 0 {
						t.Errorf("%d threads differ from 1 at element %d", threads, at)
					}
				}
			})
		}
	}
}

// TestWideLayersUseStrips guards the speed of the ViT with patch sizes 8 and 16, without a clock.
func TestWideLayersUseStrips(t *testing.T) {
	for _, c := range []struct {
		p    product
		want bool
	}{
		{product{m: 500, n: 11520, k: 3840}, true},
		{product{m: 500, n: 3840, k: 11520, transB: true}, true},
		{product{m: 1700, n: 960, k: 1024}, true},
		{product{m: 960, n: 2880, k: 1700, transA: true}, true},
		{product{m: 6500, n: 1024, k: 240}, false},
		{product{m: 240, n: 1024, k: 6500, transA: true}, false},
	} {
		for _, tile := range []*tile{newTileAVX2(), newTileAVX512()} {
			if got := tile.usesStrips(&c.p); got != c.want {
				t.Errorf("%d×%d×%d: in strips is %t, want %t", c.p.m, c.p.n, c.p.k, got, c.want)
			}
		}
	}
}

// Released versions computed these products in panels.
func TestAVX512StripsGiveTheBitsOfPanels(t *testing.T) {
	if !slices.Contains(Kernels(), "avx512") {
		t.Skip("the CPU has no avx512 kernels")
	}
	tile, r := newTileAVX512(), rand.New(rand.NewPCG(1, 2))
	for i, s := range [][3]int{{7, 9, 3}, {73, 530, 500}, {50, 100, 1100}, {40, 110, 3840}, {37, 99, 4101}} {
		for trans := range 4 {
			g := gemmCase{transA: trans&1 != 0, transB: trans&2 != 0, m: s[0], n: s[1], k: s[2], alpha: 1}
			if (i+trans)%2 == 1 {
				g.alpha, g.beta = -0.75, 0.5
			}
			p := g.operands(r)
			q := *p
			q.c = slices.Clone(p.c)
			tile.gemmPanels(p, 2, balancedPartSize(p.k, panelDepth), panelCols)
			tile.gemmStrips(q, 2)
			if at := firstDifference(q.c, p.c); at >= 0 {
				t.Errorf("%s: element %d differs", g, at)
			}
		}
	}
}
