package search

import "math"

// inputWarp is the scale on which the model measures distances along a number. It is a mix of three scales of the unit
// interval: the even one, one that spreads the values near 0 as a logarithm does, and one that spreads the values near
// 1. The results decide the shares. So the model finds out whether differences or ratios matter.
type inputWarp struct{ low, high float64 } // the shares of the last two

const (
	warpOffset         = 0.02 // nearer to its end than this, a logarithm spreads no further
	warpPriorDeviation = 1.0  // of the prior of the shares, before newInputWarp
)

// warpPriorMean is the centre of the prior of the shares, before newInputWarp. A range that is declared as logarithmic mostly is.
func (d *Dimension) warpPriorMean() float64 {
	if d.Log {
		return -2
	}
	return -1
}

// newInputWarp turns two unbounded numbers into shares, by a softmax in which the even scale has 0.
func newInputWarp(low, high float64) inputWarp {
	l, h := math.Exp(low), math.Exp(high)
	return inputWarp{l / (1 + l + h), h / (1 + l + h)}
}

// logWarp is the scale that spreads the values near 0, and its slope.
func logWarp(u float64) (at, slope float64) {
	whole := math.Log1p(1 / warpOffset)
	return math.Log1p(u/warpOffset) / whole, 1 / (u + warpOffset) / whole
}

// apply returns the place of a coordinate on the scale.
func (b inputWarp) apply(u float64) float64 {
	if b == (inputWarp{}) {
		return u
	}
	low, _ := logWarp(u)
	high, _ := logWarp(1 - u)
	return u + b.low*(low-u) + b.high*(1-high-u)
}

// derivative is the derivative of apply.
func (b inputWarp) derivative(u float64) float64 {
	_, low := logWarp(u)
	_, high := logWarp(1 - u)
	return 1 + b.low*(low-1) + b.high*(high-1)
}

// parameterDerivatives are the derivatives of apply by the two arguments of newInputWarp.
func (b inputWarp) parameterDerivatives(u float64) (low, high float64) {
	l, _ := logWarp(u)
	h, _ := logWarp(1 - u)
	l, h = b.low*(l-u), b.high*(1-h-u)
	return l - b.low*(l+h), h - b.high*(l+h)
}

// warpFeatures fills in the place of features on the model's scales.
func (g *gaussianProcess) warpFeatures(x, at []float64) []float64 {
	for d, v := range x {
		at[d] = v
		if g.space[d].Choices == 0 {
			at[d] = g.warps[d].apply(v)
		}
	}
	return at
}
