package sweeps

import (
	"fmt"
	"math"
	"strings"
)

// MetricConstraint bounds a metric of a trial's results, as in latency_ms <= 10. Its last value counts.
type MetricConstraint struct {
	Metric string
	Least  bool // the bound is the least allowed value, not the greatest
	Strict bool // the bound itself is not allowed
	Bound  float64
}

// String returns the constraint in the syntax of a filter.
func (l MetricConstraint) String() string {
	sign := "<"
	if l.Least {
		sign = ">"
	}
	if !l.Strict {
		sign += "="
	}
	return fmt.Sprintf("%s %s %s", l.Metric, sign, FormatValue(IntIfIntegral(l.Bound)))
}

// RelativeExcess says how far a value lies beyond the limit, as a share of the bound: 0.2 for 12 where 10 is allowed. A value that
// satisfies the constraint has 0 or less. NaN lies beyond every limit, and so does the value of a metric that was not reported.
func (l MetricConstraint) RelativeExcess(v float64) float64 {
	share := (v - l.Bound) / max(math.Abs(l.Bound), math.SmallestNonzeroFloat64)
	if l.Bound == 0 {
		share = v
	}
	if l.Least {
		share = -share
	}
	switch {
	case math.IsNaN(v):
		return math.Inf(1)
	case share == 0 && l.Strict:
		return math.SmallestNonzeroFloat64
	}
	return share
}

// MetricConstraints are the constraints that a trial's results must satisfy. A trial that violates one is never the best trial.
type MetricConstraints []MetricConstraint

// Violation says how far a trial violates the constraints: 0 if it satisfies them, and infinity if it has not reported a metric. Trials
// with a smaller violation rank first. value returns the last value of a metric, or NaN.
func (list MetricConstraints) Violation(value func(metric string) float64) (sum float64) {
	for i := range list {
		sum += max(0, list[i].RelativeExcess(value(list[i].Metric)))
	}
	return sum
}

// DescribeViolations names the constraints that a trial violates. A metric that was not reported counts once the trial has ended.
func (list MetricConstraints) DescribeViolations(value func(metric string) float64, ended bool) (names []string) {
	for _, l := range list {
		switch v := value(l.Metric); {
		case math.IsNaN(v) && ended:
			names = append(names, l.Metric+" is missing")
		case !math.IsNaN(v) && l.RelativeExcess(v) > 0:
			names = append(names, l.String())
		}
	}
	return names
}

// String lists the constraints.
func (list MetricConstraints) String() string {
	texts := make([]string, len(list))
	for i, l := range list {
		texts[i] = l.String()
	}
	return strings.Join(texts, ", ")
}

// LastValue returns the last value of a trial's metric; NaN if the trial has not reported it.
func (t *Trial) LastValue(metric string) float64 {
	if s := t.Metrics[metric]; s.Count > 0 {
		return s.Last
	}
	return math.NaN()
}
