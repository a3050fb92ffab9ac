package kernel

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"
)

// emulatedVar is set in the environment of a test process that is given AMX; see TestWithEmulatedAMX.
const emulatedVar = "SWATH_TEST_EMULATED_AMX"

var emulated = os.Getenv(emulatedVar) != ""

// inBF16 runs the rest of a test with products in bf16, where this machine has them.
func inBF16(t testing.TB) {
	t.Helper()
	if err := LacksBF16(); err != nil {
		t.Skip(err)
	}
	before := Kernel()
	if err := Select("avx512"); err != nil {
		t.Skip(err)
	}
	if err := SetPrecision(BF16); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := Select(before); err != nil {
			t.Error(err)
		}
	})
}

// toBF16 rounds to the nearest number that bf16 has, ties to even.
func toBF16(x float32) float32 {
	b := math.Float32bits(x)
	return math.Float32frombits((b + 0x7fff + b>>16&1) &^ 0xffff)
}

func TestGemmInBF16(t *testing.T) {
	inBF16(t)
	sizes := [][3]int{ // m, n, k
		{64, 64, 64}, {33, 270, 31}, {1, 1500, 200}, {1500, 1, 200}, {65, 65, 70}, {17, 240, 65}, {130, 49, 257}, {200, 140, 10}, {257, 129, 65},
		{60, 40, 2100}, {150, 200, 513}, {33, 2100, 70}, {40, 530, 1031},
	}
	if emulated {
		sizes = sizes[:1]
	}
	productsInBF16(t, sizes, func(p *product) []float32 {
		if !p.usesBF16() {
			t.Fatal("it is computed in float32")
		}
		return p.run()
	})
}

func TestGemmPackedInBF16(t *testing.T) {
	inBF16(t)
	r := rand.New(rand.NewPCG(5, 6))
	for _, s := range [][3]int{{1, 1, 1}, {33, 50, 70}, {130, 17, 64}} { // m, n, k
		for _, transB := range []bool{false, true} {
			g := gemmCase{transB: transB, m: s[0], n: s[1], k: s[2], alpha: 1, padA: 5, padC: 2}
			t.Run(g.String(), func(t *testing.T) {
				p := g.operands(r)
				b, c := make([]float32, PackedLen(p.k, p.n)), slices.Clone(p.c)
				rows := p.k
				if transB {
					rows = p.n
				}
				for lo := 0; lo < rows; lo += 2 * PackUnit() {
					hi := min(lo+2*PackUnit(), rows)
					PackB(b, transB, p.k, p.n, lo, hi, p.b[lo*p.ldb:], p.ldb)
				}
				GemmPacked(p.m, p.n, p.k, p.a, p.lda, b, c, p.ldc)
				p.a, p.b = roundAll(p.a), roundAll(p.b)
				p.verify(t, c)
			})
		}
	}
}

// productsInBF16 holds products to the bound of Gemm for rounded factors.
func productsInBF16(t *testing.T, sizes [][3]int, multiply func(p *product) []float32) {
	r := rand.New(rand.NewPCG(1, 2))
	for i, s := range sizes {
		for trans := range 4 {
			g := gemmCase{transA: trans&1 != 0, transB: trans&2 != 0, m: s[0], n: s[1], k: s[2], alpha: 1}
			switch (i + trans) % 4 {
			case 1:
				g.beta, g.padA, g.padC = 1, 3, 5
			case 2:
				g.padB, g.beta = 7, 0.5
			case 3:
				g.padA, g.padB, g.padC = 16, 32, 48
			}
			t.Run(g.String(), func(t *testing.T) {
				p := g.operands(r)
				c := multiply(p)
				p.a, p.b = roundAll(p.a), roundAll(p.b)
				p.verify(t, c)
			})
		}
	}
}

func roundAll(x []float32) []float32 {
	y := make([]float32, len(x))
	for i, v := range x {
		y[i] = toBF16(v)
	}
	return y
}

// BenchmarkGemmInBF16 reports the GFLOP/s of the products of a ViT's layer and of convolutions, beside those in float32.
func BenchmarkGemmInBF16(b *testing.B) {
	inBF16(b)
	b.Cleanup(func() { SetThreads(0) })
	r := rand.New(rand.NewPCG(1, 1))
	for _, g := range []gemmCase{
		{m: 6500, n: 1024, k: 240}, {m: 6500, n: 240, k: 1024}, {m: 6500, n: 720, k: 240},
		{m: 6500, n: 240, k: 1024, transB: true}, {m: 6500, n: 1024, k: 240, transB: true},
		{m: 240, n: 1024, k: 6500, transA: true}, {m: 1024, n: 240, k: 6500, transA: true}, {m: 240, n: 240, k: 6500, transA: true},
		{m: 65, n: 65, k: 20, transB: true}, {m: 65, n: 20, k: 65}, {m: 126, n: 512, k: 1024}, {m: 256, n: 512, k: 512, transA: true},
	} {
		g.alpha = 1
		p := g.operands(r)
		for threads := 1; threads <= 2; threads++ {
			b.Run(fmt.Sprintf("%s/threads=%d", shapeName(g), threads), func(b *testing.B) {
				SetThreads(threads)
				var took [2]time.Duration
				for b.Loop() {
					for i, precision := range []Precision{BF16, Float32} {
						if err := SetPrecision(precision); err != nil {
							b.Fatal(err)
						}
						start := time.Now()
						for range 1 + (1<<28)/int(p.flops()) {
							Gemm(p.transA, p.transB, p.m, p.n, p.k, p.alpha, p.a, p.lda, p.b, p.ldb, p.beta, p.c, p.ldc)
						}
						took[i] += time.Since(start)
					}
				}
				flops := p.flops() * float64(b.N*(1+(1<<28)/int(p.flops())))
				b.ReportMetric(flops/float64(took[0]), "GFLOP/s")
				b.ReportMetric(float64(took[1])/float64(took[0]), "x-float32")
			})
		}
	}
}
