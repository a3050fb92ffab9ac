package sweeps

import "math"

// RoundingError is how much two numbers may differ, relative to the smaller one, and still be equal in a filter or a constraint. The steps
// of a distribution give 0.30000000000000004, which every table shows as 0.3.
const RoundingError = 4e-15

// NearlyEqual reports whether two numbers differ only by rounding errors. Integers have none.
func NearlyEqual(x, y float64) bool {
	return math.Abs(x-y) <= RoundingError*min(math.Abs(x), math.Abs(y)) && (x != math.Trunc(x) || y != math.Trunc(y))
}
