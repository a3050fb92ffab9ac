package sweeps

import "fmt"

// Aggregation says which values of a metric's series make a trial's result. The zero value selects the best one.
type Aggregation struct {
	// Last is the number of final values whose mean counts: 1 for the last value alone, and AllValues for the whole series.
	Last int
}

// AllValues is the Aggregation.Last of a mean over the whole series.
const AllValues = -1

// UsesBestValue reports whether the best value counts.
func (c Aggregation) UsesBestValue() bool { return c.Last == 0 }

// String names the rule: "best value", "last value", "mean of the last 10 values" or "mean of all values".
func (c Aggregation) String() string {
	switch c.Last {
	case 0:
		return "best value"
	case 1:
		return "last value"
	case AllValues:
		return "mean of all values"
	}
	return fmt.Sprintf("mean of the last %d values", c.Last)
}

// Aggregation returns which values of the rule's metric count.
func (r MetricRule) Aggregation() Aggregation {
	switch {
	case r.Mean:
		return Aggregation{AllValues}
	case r.Last:
		return Aggregation{1}
	}
	return Aggregation{r.Window}
}

// Apply returns the summary in which the value that counts is the last, the minimum and the maximum, so that everything that
// ranks trials uses it. Queries read the curve's extremes from its points.
//
// points is the series that s summarizes; it may be nil if only the last value counts. A result that the
// script returned explicitly is kept. Readings of an unfinished progress bar count only if the series has nothing else.
func (c Aggregation) Apply(s Summary, points []Point) Summary {
	if c.UsesBestValue() || s.Count == 0 {
		return s
	}
	if n := len(points); c.Last != 1 && n > 0 && !points[n-1].Result {
		mean, count := 0.0, 0
		for i := n - 1; i >= 0 && count != c.Last; i-- {
			if !points[i].Partial {
				count++
				mean += (points[i].Value - mean) / float64(count) // exact for equal values, unlike a sum
			}
		}
		if count > 0 {
			s.Last = mean
		}
	}
	s.Min = s.Last
	s.MinStep = s.LastStep
	s.Max = s.Last
	s.MaxStep = s.LastStep
	return s
}
