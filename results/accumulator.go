package results

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// accumulator keeps running statistics of the numbers in a group. It uses constant memory unless a median or quartile is needed.
type accumulator struct {
	count        int
	trials       int // the number of trials behind the numbers if they are means; 0 if each number is one trial
	first        float64
	sum, squares float64 // of the differences from first, so that equal numbers have a deviation of exactly 0
	total        float64 // of the numbers themselves
	low, high    float64
	values       []float64 // kept only for the median and the quartiles
}

// add adds a finite number. If keep is set, the number is stored for the median and the quartiles.
func (a *accumulator) add(v float64, keep bool) {
	if a.count == 0 {
		a.first, a.low, a.high = v, v, v
	}
	a.count++
	a.total += v
	if v < a.low { // min and max are slower, because they handle NaN
		a.low = v
	}
	if v > a.high {
		a.high = v
	}
	d := v - a.first
	a.sum += d
	a.squares += d * d
	if keep {
		a.values = append(a.values, v)
	}
}

func (a *accumulator) mean() float64 { return a.first + a.sum/float64(a.count) }

// sd returns the sample standard deviation.
func (a *accumulator) sd() float64 {
	if a.count < 2 {
		return math.NaN()
	}
	n := float64(a.count)
	return math.Sqrt(max(0, a.squares-a.sum/n*a.sum) / (n - 1))
}

// quantileAggregates are the aggregates that need all numbers of a group.
var quantileAggregates = map[string]float64{"q1": 0.25, "median": 0.5, "q3": 0.75}

// aggregates compute a number from the numbers of a group, which has at least one. The result is NaN if there
// are too few numbers.
var aggregates = map[string]func(*accumulator) float64{
	"count":  func(a *accumulator) float64 { return float64(cmp.Or(a.trials, a.count)) },
	"sum":    func(a *accumulator) float64 { return a.total },
	"mean":   (*accumulator).mean,
	"sd":     (*accumulator).sd,
	"ci":     func(a *accumulator) float64 { return intervalHalfWidth(a.sd(), a.count) },
	"min":    func(a *accumulator) float64 { return a.low },
	"max":    func(a *accumulator) float64 { return a.high },
	"q1":     func(a *accumulator) float64 { return Quantile(a.values, quantileAggregates["q1"]) },
	"median": func(a *accumulator) float64 { return Quantile(a.values, quantileAggregates["median"]) },
	"q3":     func(a *accumulator) float64 { return Quantile(a.values, quantileAggregates["q3"]) },
}

// Aggregates lists the functions of --agg.
func Aggregates() []string { return slices.Sorted(maps.Keys(aggregates)) }

// intervalHalfWidth returns half the width of the 95 % confidence interval of the mean, by Student's t: the interval is
// mean ± ci. It assumes that the numbers are independent and about normally distributed.
func intervalHalfWidth(sd float64, count int) float64 {
	return CriticalT(float64(count-1), 1) * sd / math.Sqrt(float64(count))
}

// Quantile returns the number below which a fraction of the numbers lies: 0.5 is the median, 0.25 the first quartile. Between two numbers it
// interpolates, as NumPy and R do. There must be at least one number.
func Quantile(numbers []float64, fraction float64) float64 {
	sorted := slices.Sorted(slices.Values(numbers))
	at := fraction * float64(len(sorted)-1)
	low := int(at)
	if beyond := at - float64(low); beyond > 0 { // an infinite number must not be multiplied by 0
		return sorted[low]*(1-beyond) + sorted[low+1]*beyond
	}
	return sorted[low]
}
