package analysis

import (
	"math"
	"slices"

	"swath/results"
)

// Estimate is a measured mean or difference with its sampling error. Every interval of the summary, of groups and of claims comes from one.
type Estimate struct {
	Value float64
	N     int    // the number of observations; 0 if nothing was measured
	Unit  string // what N counts: "trial", "pair" or "configuration"

	variance, freedom  float64 // of Value; freedom is 0 if the error is unknown
	seedShiftHalfWidth float64 // the half-width that is due to seeds that shift all configurations alike; 0 for a difference
	lastValue          float64 // Value, computed from the last values of the trials instead of their best values
}

// HalfWidth returns half the width of the 95% confidence interval, or NaN if the error is unknown. If the estimate is one of several, or was
// selected from several, the Bonferroni correction for that many intervals applies.
func (e Estimate) HalfWidth(intervals int) float64 {
	if !(e.freedom > 0) {
		return math.NaN()
	}
	// Whole degrees of freedom are slightly conservative, and let many configurations share a cached quantile.
	freedom := max(math.Floor(e.freedom+1e-9), 1)
	return math.Hypot(results.CriticalT(freedom, intervals)*math.Sqrt(e.variance), e.seedShiftHalfWidth)
}

// isSignificant reports whether the interval excludes zero.
func (e Estimate) isSignificant(intervals int) bool {
	return math.Abs(e.Value) > e.HalfWidth(intervals)
}

// isOnlyInBestValues reports whether less than half of a difference remains if the last values of the trials count instead of their best values.
func (e Estimate) isOnlyInBestValues() bool { return e.lastValue/e.Value < 0.5 }

// MeanOf estimates the mean of independent observations.
func MeanOf(sample []float64, unit string) Estimate { return sampleMean(sample, unit, 0) }

// sampleMean is [MeanOf] with a lower bound on the variance of an observation.
func sampleMean(sample []float64, unit string, floor float64) Estimate {
	mean, sd, _ := results.MeanWithInterval(sample)
	n := float64(len(sample))
	return Estimate{Value: mean, N: len(sample), Unit: unit, variance: math.Max(sd*sd, floor) / n, freedom: math.Max(n-1, 0)}
}

// plus adds an independent estimate. The degrees of freedom follow the Welch-Satterthwaite equation.
func (e Estimate) plus(o Estimate) Estimate {
	out := Estimate{Value: e.Value + o.Value, N: e.N + o.N, Unit: e.Unit, variance: e.variance + o.variance, seedShiftHalfWidth: e.seedShiftHalfWidth + o.seedShiftHalfWidth, lastValue: e.lastValue + o.lastValue}
	if e.freedom > 0 && o.freedom > 0 {
		out.freedom = out.variance * out.variance / (e.variance*e.variance/e.freedom + o.variance*o.variance/o.freedom)
	}
	return out
}

// minus subtracts an independent estimate.
func (e Estimate) minus(o Estimate) Estimate {
	o.Value = -o.Value
	return e.plus(o)
}

// term is the mean of a configuration in a weighted sum.
type term struct {
	*Configuration
	weight float64
}

// meanDifference estimates the difference between the means of two configurations or groups.
func meanDifference(a, b *Configuration) Estimate { return weightedSum(term{a, 1}, term{b, -1}) }

// weightedSum estimates a weighted sum of means. The configurations are fixed, and only their seeds are random.
func weightedSum(terms ...term) (total Estimate) {
	if len(terms) > 0 && !slices.ContainsFunc(terms, func(t term) bool { return t.members != nil || t.noise != terms[0].noise }) {
		return terms[0].noise.weightedSum(terms)
	}
	for i := 0; i < len(terms); i++ { // a group stands for its configurations
		for _, part := range terms[i].members {
			terms = append(terms, term{part, terms[i].weight / float64(len(terms[i].members))})
		}
	}
	terms = slices.DeleteFunc(terms, func(t term) bool { return t.members != nil })
	for first := true; len(terms) > 0; first = false { // each dataset has its own noise
		n := terms[0].noise
		e := n.weightedSum(terms)
		if first {
			total = e
		} else {
			total = total.plus(e)
		}
		terms = slices.DeleteFunc(terms, func(t term) bool { return t.noise == n })
	}
	return total
}

// weightedSum estimates the sum of the terms that have this noise.
func (n *noiseModel) weightedSum(terms []term) Estimate {
	e := Estimate{Unit: "trial", freedom: n.freedom}
	var weights, leverage, welch float64
	hasInterval := true
	for _, t := range terms {
		if t.noise != n {
			continue
		}
		hasInterval = hasInterval && n.givesInterval(t.Configuration)
		variance, freedom := n.varianceOf(t.Configuration)
		share := t.weight * t.weight / float64(len(t.values))
		e.Value += t.weight * float64(t.Mean)
		e.lastValue += t.weight * t.lastMean
		e.N += t.Count
		e.variance += share * variance
		welch += share * variance * share * variance / freedom
		weights += t.weight
		leverage += share
	}
	if n.moderated {
		e.freedom = min(n.freedom, e.variance*e.variance/welch)
	}
	if !hasInterval {
		e.freedom = 0
	}
	if b := n.seedShifts; b != nil {
		e.variance *= 1 + b.leverage(n, terms)/leverage
		e.seedShiftHalfWidth = math.Abs(weights) * b.halfWidth
	}
	return e
}
