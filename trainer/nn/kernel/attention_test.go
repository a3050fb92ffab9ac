package kernel

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestAttention compares every kernel set with the definition in float64, for numbers of tokens and widths of heads on both
// sides of all tiles and vectors.
func TestAttention(t *testing.T) {
	defer selectAgain(t, Kernel())
	r := rand.New(rand.NewPCG(3, 4))
	for _, s := range []struct{ tokens, heads, width int }{
		{1, 1, 1}, {2, 3, 5}, {4, 1, 16}, {5, 2, 17}, {7, 2, 8}, {8, 1, 9}, {11, 1, 20}, {16, 1, 32}, {17, 2, 33}, {24, 1, 48}, {26, 2, 7},
		{33, 1, 64}, {50, 1, 65}, {64, 1, 80}, {65, 3, 20}, {81, 1, 81}, {130, 1, 12}, {197, 1, 24},
		{9, 3, 2}, {16, 2, 3}, {33, 2, 4}, {40, 1, 6}, {257, 2, 5},
	} {
		const batch = 2
		dim := s.heads * s.width
		qkv, dy := fill(r, make([]float32, batch*s.tokens*3*dim)), fill(r, make([]float32, batch*s.tokens*dim))
		wantY, wantGrad := attentionByDefinition(qkv, dy, batch, s.tokens, s.heads, s.width)
		for _, set := range Kernels() {
			selectAgain(t, set)
			y, dqkv := make([]float32, len(dy)), make([]float32, len(qkv))
			Attention(y, qkv, s.tokens, s.heads, s.width)
			AttentionGrad(dqkv, dy, qkv, s.tokens, s.heads, s.width)
			name := fmt.Sprintf("%s, %d tokens, %d heads of %d", set, s.tokens, s.heads, s.width)
			near(t, name+": y", y, wantY)
			near(t, name+": dqkv", dqkv, wantGrad)

			SetThreads(3)
			again := make([]float32, len(qkv))
			AttentionGrad(again, dy, qkv, s.tokens, s.heads, s.width)
			SetThreads(0)
			if !slices.Equal(again, dqkv) {
				t.Errorf("%s: other bits on 3 threads", name)
			}
		}
	}
}

// TestAttentionSpreadsNaN: one that is not a number among the keys of an image reaches all outputs of its head, and no other.
func TestAttentionSpreadsNaN(t *testing.T) {
	defer selectAgain(t, Kernel())
	const tokens, heads, width = 18, 2, 5
	for _, set := range Kernels() {
		selectAgain(t, set)
		for _, bad := range []float64{math.NaN(), math.Inf(1)} {
			qkv := fill(rand.New(rand.NewPCG(5, 6)), make([]float32, tokens*3*heads*width))
			for i := range tokens { // so that the product with an infinity is one, and not its opposite
				qkv[i*3*heads*width] = 1
			}
			qkv[7*3*heads*width+heads*width] = float32(bad)
			y := make([]float32, tokens*heads*width)
			Attention(y, qkv, tokens, heads, width)
			for i, v := range y {
				if first := i/width%heads == 0; first != math.IsNaN(float64(v)) {
					t.Fatalf("%s, key %v: output %d is %v", set, bad, i, v)
				}
			}
		}
	}
}

func selectAgain(t *testing.T, set string) {
	t.Helper()
	if err := Select(set); err != nil {
		t.Fatal(err)
	}
}

// near compares vectors, with an error of 2e-5 of the largest element.
func near(t *testing.T, name string, got []float32, want []float64) {
	t.Helper()
	scale := 0.0
	for _, w := range want {
		scale = max(scale, math.Abs(w))
	}
	for i, w := range want {
		if !(math.Abs(float64(got[i])-w) <= 2e-5*scale) {
			t.Fatalf("%s[%d] is %v, want %v (largest %v)", name, i, got[i], w, scale)
		}
	}
}

// attentionByDefinition returns the result and the gradient at qkv.
func attentionByDefinition(qkv, dy []float32, batch, tokens, heads, width int) (y, grad []float64) {
	dim := heads * width
	y, grad = make([]float64, len(dy)), make([]float64, len(qkv))
	scale := 1 / math.Sqrt(float64(width))
	for b := range batch {
		for h := range heads {
			at := func(token, part, c int) int { return ((b*tokens+token)*3+part)*dim + h*width + c }
			out := func(token, c int) int { return (b*tokens+token)*dim + h*width + c }
			for q := range tokens {
				p, dp, sum, tilt := make([]float64, tokens), make([]float64, tokens), 0.0, 0.0
				for k := range tokens {
					for c := range width {
						p[k] += scale * float64(qkv[at(q, 0, c)]) * float64(qkv[at(k, 1, c)])
					}
					p[k] = math.Exp(p[k])
					sum += p[k]
				}
				for k := range tokens {
					p[k] /= sum
					for c := range width {
						y[out(q, c)] += p[k] * float64(qkv[at(k, 2, c)])
						grad[at(k, 2, c)] += p[k] * float64(dy[out(q, c)])
						dp[k] += float64(dy[out(q, c)]) * float64(qkv[at(k, 2, c)])
					}
					tilt += p[k] * dp[k]
				}
				for k := range tokens {
					ds := scale * p[k] * (dp[k] - tilt)
					for c := range width {
						grad[at(q, 0, c)] += ds * float64(qkv[at(k, 1, c)])
						grad[at(k, 1, c)] += ds * float64(qkv[at(q, 0, c)])
					}
				}
			}
		}
	}
	return y, grad
}
