package search

import "math"

// bend is the scale on which the model measures distances along a number. It is a mix of three scales of the unit
// interval: the even one, one that spreads the values near 0 as a logarithm does, and one that spreads the values near
// 1. The results decide the shares. So the model finds out whether differences or ratios matter.
type bend struct{ low, high float64 } // the shares of the last two

const (
	bendStart     = 0.02 // nearer to its end than this, a logarithm spreads no further
	bendDeviation = 1.0  // of the prior of the shares, before newBend
)

// bendCentre is the centre of the prior of the shares, before newBend. A range that is declared as logarithmic mostly is.
func (d *Dimension) bendCentre() float64 {
	if d.Log {
		return -2
	}
	return -1
}

// newBend makes shares of any two numbers.
func newBend(low, high float64) bend {
	l, h := math.Exp(low), math.Exp(high)
	return bend{l / (1 + l + h), h / (1 + l + h)}
}

// spread is the scale that spreads the values near 0, and its slope.
func spread(u float64) (at, slope float64) {
	whole := math.Log1p(1 / bendStart)
	return math.Log1p(u/bendStart) / whole, 1 / (u + bendStart) / whole
}

// at returns the place of a coordinate on the scale.
func (b bend) at(u float64) float64 {
	if b == (bend{}) {
		return u
	}
	low, _ := spread(u)
	high, _ := spread(1 - u)
	return u + b.low*(low-u) + b.high*(1-high-u)
}

// slope is the derivative of at.
func (b bend) slope(u float64) float64 {
	_, low := spread(u)
	_, high := spread(1 - u)
	return 1 + b.low*(low-1) + b.high*(high-1)
}

// slopes are the derivatives of at by the two arguments of newBend.
func (b bend) slopes(u float64) (low, high float64) {
	l, _ := spread(u)
	h, _ := spread(1 - u)
	l, h = b.low*(l-u), b.high*(1-h-u)
	return l - b.low*(l+h), h - b.high*(l+h)
}

// scaled fills in the place of features on the model's scales.
func (g *process) scaled(x, at []float64) []float64 {
	for d, v := range x {
		at[d] = v
		if g.space[d].Choices == 0 {
			at[d] = g.bends[d].at(v)
		}
	}
	return at
}
