package claims

import (
	"fmt"
	"math"

	"swath/results"
)

// estimate is a measured number with its uncertainty.
type estimate struct {
	value float64
	// deviation is the standard error of the value, and freedom its degrees of freedom; NaN if they are unknown.
	deviation, freedom float64
	n                  int
	of                 string // what n counts, such as trials
}

// sure is for values that were measured once: a difference counts if it exceeds the noise between seeds by this factor.
const sure = 5

// half returns half the width of the confidence interval. All intervals together have an error of 5 %.
func (e estimate) half(intervals int) float64 {
	if e.deviation == 0 {
		return 0
	}
	return results.CriticalT(e.freedom, intervals) * e.deviation
}

// single reports whether the value was measured only once, so its uncertainty is unknown.
func (e estimate) single() bool { return e.n > 0 && math.IsNaN(e.half(1)) }

// mean estimates the mean of a sample.
func mean(sample []float64, of string) estimate {
	m, sd, _ := results.Interval(sample)
	n := float64(len(sample))
	return estimate{value: m, deviation: sd / math.Sqrt(n), freedom: n - 1, n: len(sample), of: of}
}

// apart estimates the difference between the means of two independent samples, by Welch's method.
func apart(a, b []float64, of string) estimate {
	x, y := mean(a, ""), mean(b, "")
	u, v := x.deviation*x.deviation, y.deviation*y.deviation
	e := estimate{value: x.value - y.value, deviation: math.Sqrt(u + v), n: x.n + y.n, of: of}
	e.freedom = (u + v) * (u + v) / (u*u/x.freedom + v*v/y.freedom)
	return e
}

// told formats the estimate, rounded to two digits of its uncertainty. A difference has a sign.
func (e estimate) told(difference bool) string {
	if e.n == 0 {
		return "not measured"
	}
	half := e.half(1)
	decimals, ok := results.Decimals(half)
	if !ok {
		decimals, _ = results.Decimals(math.Abs(e.value) / 100)
	}
	number := func(v float64) string {
		if difference {
			return fmt.Sprintf("%+.*f", decimals, v)
		}
		return fmt.Sprintf("%.*f", decimals, v)
	}
	count := fmt.Sprintf("%d %ss", e.n, e.of)
	if e.n == 1 {
		count = "1 " + e.of
	}
	if math.IsNaN(half) {
		return fmt.Sprintf("%s (%s)", number(e.value), count)
	}
	return fmt.Sprintf("%s (95 %% interval %s to %s, %s)", number(e.value), number(e.value-half), number(e.value+half), count)
}
