package search

import (
	"cmp"
	"math"
	"slices"
)

// imputeDiverged replaces the value of diverged training runs by the worst finite value. It returns false if no run has a
// value.
func imputeDiverged(results []Result) (values []float64, ok bool) {
	worst := math.Inf(-1)
	for _, r := range results {
		if isFinite(r.Value) {
			worst = max(worst, r.Value)
		}
	}
	values = make([]float64, len(results))
	for i, r := range results {
		values[i] = worst
		if isFinite(r.Value) {
			values[i] = r.Value
		}
	}
	return values, !math.IsInf(worst, -1)
}

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// normalQuantile is the inverse of the normal distribution function.
func normalQuantile(p float64) float64 { return math.Sqrt2 * math.Erfinv(2*p-1) }

// normalCDF is the normal distribution function.
func normalCDF(x float64) float64 { return 0.5 * math.Erfc(-x/math.Sqrt2) }

// compressOutliers prepares values for a Gaussian process, and scales them to mean 0 and deviation 1. The better half keeps its
// shape. The worse half becomes quantiles of a normal distribution as wide as the better half. So a loss of 1e8 does
// not hide the differences that matter.
func compressOutliers(values []float64) []float64 {
	n := len(values)
	sorted := slices.Sorted(slices.Values(values))
	median := sorted[n/2]
	var sum, below float64
	for _, v := range sorted {
		if v < median {
			sum += (v - median) * (v - median)
			below++
		}
	}
	spread := 1.0
	if sum > 0 {
		spread = math.Sqrt(sum / below)
	}
	out := slices.Clone(values)
	for i, v := range values {
		if v > median {
			first, _ := slices.BinarySearch(sorted, v)
			after, _ := slices.BinarySearchFunc(sorted, v, func(e, t float64) int {
				if e <= t {
					return -1
				}
				return 1
			})
			rank := float64(first+after) / 2 / float64(n)
			out[i] = median + spread*normalQuantile(min(rank, 1-0.5/float64(n)))
		}
	}
	standardize(out)
	return out
}

func standardize(values []float64) {
	var mean, square float64
	for _, v := range values {
		mean += v / float64(len(values))
	}
	for _, v := range values {
		square += (v - mean) * (v - mean) / float64(len(values))
	}
	deviation := math.Sqrt(square)
	if deviation < 1e-12 {
		deviation = 1
	}
	for i := range values {
		values[i] = (values[i] - mean) / deviation
	}
}

// sortedIndices returns the indices of the values, that of the smallest first. Equal values keep their order.
func sortedIndices(values []float64) []int {
	order := make([]int, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(values[a], values[b]) })
	return order
}
