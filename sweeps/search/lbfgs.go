package search

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"
)

// minimizeLBFGS minimises f from x, in place, by the L-BFGS method. f fills in its gradient. Steps are at most 2 long,
// because the parameters are logarithms or lie in the unit interval. Beyond that the quadratic model of f means
// nothing.
func minimizeLBFGS(f func(x, gradient []float64) float64, x []float64, iterations int) float64 {
	const memory, longest = 8, 2.0
	n := len(x)
	gradient, direction := make([]float64, n), make([]float64, n)
	next, nextGradient := make([]float64, n), make([]float64, n)
	value := f(x, gradient)
	var steps, gradientChanges [][]float64 // of x, and of the gradient
	for range iterations {
		copy(direction, gradient)
		applyInverseHessian(direction, steps, gradientChanges)
		slope := floats.Dot(gradient, direction)
		if slope <= 0 { // no descent: discard the curvature
			copy(direction, gradient)
			slope = floats.Dot(gradient, gradient)
			steps, gradientChanges = nil, nil
		}
		length := floats.Norm(direction, 2)
		if length < 1e-7 {
			break
		}
		stepSize := 1.0
		if len(steps) == 0 {
			stepSize = min(1, 0.5/length)
		} else if length > longest {
			stepSize = longest / length
		}

		// Backtracking line search: shorten the step until the value falls enough (Armijo's condition).
		nextValue, found := 0.0, false
		for range 12 {
			floats.AddScaledTo(next, x, -stepSize, direction)
			nextValue = f(next, nextGradient)
			found = nextValue <= value-1e-4*stepSize*slope
			if found {
				break
			}
			stepSize *= 0.4
		}
		if !found {
			break
		}

		// Remember the step only if its curvature is positive, which keeps the inverse Hessian positive definite.
		step, change := slices.Clone(next), slices.Clone(nextGradient)
		floats.Sub(step, x)
		floats.Sub(change, gradient)
		if floats.Dot(step, change) > 1e-10 {
			steps = append(steps, step)
			gradientChanges = append(gradientChanges, change)
			if len(steps) > memory {
				steps, gradientChanges = steps[1:], gradientChanges[1:]
			}
		}
		gain := value - nextValue
		copy(x, next)
		copy(gradient, nextGradient)
		value = nextValue
		if gain < 1e-5*(1+math.Abs(value)) {
			break
		}
	}
	return value
}

// applyInverseHessian multiplies a gradient by the approximate inverse Hessian that the last steps give.
func applyInverseHessian(direction []float64, steps, changes [][]float64) {
	if len(steps) == 0 {
		return
	}
	share := make([]float64, len(steps))
	for i := len(steps) - 1; i >= 0; i-- {
		share[i] = floats.Dot(steps[i], direction) / floats.Dot(steps[i], changes[i])
		floats.AddScaled(direction, -share[i], changes[i])
	}
	last := len(steps) - 1
	floats.Scale(floats.Dot(steps[last], changes[last])/floats.Dot(changes[last], changes[last]), direction)
	for i := range steps {
		back := floats.Dot(changes[i], direction) / floats.Dot(steps[i], changes[i])
		floats.AddScaled(direction, share[i]-back, steps[i])
	}
}
