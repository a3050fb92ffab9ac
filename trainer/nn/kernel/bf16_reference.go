//go:build bf16reference

package kernel

import "math"

// With the build tag bf16reference every machine has products in bf16. They are computed in float32, with factors rounded
// to bf16. That is slow, but shows without AMX how well a model trains in bf16.
func init() {
	lacksBF16 = func(*set) error { return nil }
	withBF16 = func(s *set) (*set, error) {
		b := *s
		b.float32Set = s
		b.gemm = func(p product, threads int) {
			if p.usesBF16() {
				p.a, p.b = roundToBF16(p.a), roundToBF16(p.b)
			}
			s.gemm(p, threads)
		}
		b.packB = func(dst []float32, transB bool, k, n, lo, hi int, x []float32, ldb int) {
			s.packB(dst, transB, k, n, lo, hi, roundToBF16(x), ldb)
		}
		b.gemmPacked = func(m, n, k int, a []float32, lda int, x []float32, c []float32, ldc int) {
			s.gemmPacked(m, n, k, roundToBF16(a[:(m-1)*lda+k]), lda, x, c, ldc)
		}
		return &b, nil
	}
}

func roundToBF16(x []float32) []float32 {
	y := make([]float32, len(x))
	for i, v := range x {
		b := math.Float32bits(v)
		y[i] = math.Float32frombits((b + 0x7fff + b>>16&1) &^ 0xffff)
	}
	return y
}
