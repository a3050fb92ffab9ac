package kernel

import "math"

// The functions here need one or two passes over a row, where those of vector.go need many. Results are the same bits.
// They run on the calling goroutine.

// BiasGELU sets dst[i] = GELU(x[i]+bias[i]), and x[i] to the derivative of [GELU] there, Φ(t) + t·φ(t) for t = x[i]+bias[i],
// with an absolute error ≤ 4e-7. So the gradient through both is one product.
func BiasGELU(dst, x, bias []float32) {
	checkSameLength("BiasGELU", len(dst), len(x), len(bias))
	if len(x) > 0 {
		active.Load().biasGELU(dst, x, bias)
	}
}

// Normalize sets y[i] = (x[i]-mean)·rstd·gamma[i] + beta[i], with the mean of x and rstd = 1/sqrt(variance+epsilon), which
// it returns. The variance is taken from centred values, so that a large mean does not cancel it.
func Normalize(y, x, gamma, beta []float32, epsilon float64) (mean, rstd float32) {
	checkSameLength("Normalize", len(y), len(x), len(gamma), len(beta))
	if len(x) == 0 {
		return 0, 0
	}
	s, n := active.Load(), float64(len(x))
	mean = float32(s.sum(x) / n)
	rstd = float32(1 / math.Sqrt(s.squares(x, mean)/n+epsilon))
	s.normalize(y, x, gamma, beta, mean, rstd)
	return mean, rstd
}

// NormalizeGrad sets dx to the gradient at x of [Normalize], for the gradient dy at y, and adds the row's part of the
// gradients of gamma and beta to dgamma and dbeta. With x̂ the normalised row and g = gamma·dy,
// dx = (g - mean(g) - x̂·mean(g·x̂))·rstd.
func NormalizeGrad(dx, x, dy, gamma, dgamma, dbeta []float32, mean, rstd float32) {
	checkSameLength("NormalizeGrad", len(dx), len(x), len(dy), len(gamma), len(dgamma), len(dbeta))
	if len(x) == 0 {
		return
	}
	s, n := active.Load(), float64(len(x))
	g, gx := s.normSums(x, dy, gamma, dgamma, dbeta, mean, rstd)
	s.normGrad(dx, x, dy, gamma, mean, rstd, -float32(gx/n)*rstd, -float32(g/n)*rstd)
}
