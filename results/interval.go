package results

import (
	"math"

	"gonum.org/v1/gonum/stat/distuv"

	"swath/internal/memo"
)

// MeanWithInterval returns the mean of the numbers, the sample standard deviation, and half the width of the 95 %
// confidence interval of the mean by Student's t. A result is NaN if there are too few numbers for it.
func MeanWithInterval(numbers []float64) (mean, sd, half float64) {
	var a accumulator
	for _, v := range numbers {
		a.add(v, false)
	}
	return a.mean(), a.sd(), intervalHalfWidth(a.sd(), a.count)
}

// CriticalT returns the two-sided 95% critical value of Student's t distribution, or NaN without degrees of freedom.
// If intervals is greater than 1, it applies the Bonferroni correction for that many simultaneous confidence intervals.
func CriticalT(freedom float64, intervals int) float64 {
	if !(freedom > 0) {
		return math.NaN()
	}
	key := [2]float64{freedom, float64(max(intervals, 1))}
	return criticalValues.GetOrCompute(key, func() float64 { return distuv.StudentsT{Sigma: 1, Nu: freedom}.Quantile(1 - 0.025/key[1]) })
}

// criticalValues caches CriticalT: the quantile is found by iteration, and every configuration of a sweep needs the same few.
var criticalValues memo.Cache[[2]float64, float64]

// Decimals returns how many decimals show two digits of an uncertainty, such as half of an interval. The
// uncertain number needs no more decimals. ok is false if the uncertainty is 0 or unknown.
func Decimals(uncertainty float64) (n int, ok bool) {
	if !(uncertainty > 0) || math.IsInf(uncertainty, 0) {
		return 0, false
	}
	return min(max(1-int(math.Floor(math.Log10(uncertainty))), 0), 12), true
}
