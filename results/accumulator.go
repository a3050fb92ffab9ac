package results

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// accumulator has what the aggregates need to know about the numbers of a group. Its size does not grow with the
// group, unless the median or a quartile is needed.
type accumulator struct {
	count        int
	trials       int // of which the numbers are means; 0 if each number is a trial's
	first        float64
	sum, squares float64 // of the differences from the first, so that equal numbers have no deviation
	low, high    float64
	all          []float64 // for the median and the quartiles
}

// add adds a finite number. keep says that the median or a quartile is needed.
func (t *accumulator) add(v float64, keep bool) {
	if t.count == 0 {
		t.first, t.low, t.high = v, v, v
	}
	t.count++
	if v < t.low { // min and max are slower, because they handle NaN
		t.low = v
	}
	if v > t.high {
		t.high = v
	}
	d := v - t.first
	t.sum += d
	t.squares += d * d
	if keep {
		t.all = append(t.all, v)
	}
}

func (t *accumulator) mean() float64 { return t.first + t.sum/float64(t.count) }

// sd returns the sample standard deviation.
func (t *accumulator) sd() float64 {
	if t.count < 2 {
		return math.NaN()
	}
	n := float64(t.count)
	return math.Sqrt(max(0, t.squares-t.sum/n*t.sum) / (n - 1))
}

// ofAll are the aggregates that need all numbers of a group.
var ofAll = map[string]float64{"q1": 0.25, "median": 0.5, "q3": 0.75}

// aggregates compute a number from the numbers of a group, which has at least one. The result is NaN if there
// are too few numbers.
var aggregates = map[string]func(*accumulator) float64{
	"count":  func(t *accumulator) float64 { return float64(cmp.Or(t.trials, t.count)) },
	"mean":   (*accumulator).mean,
	"sd":     (*accumulator).sd,
	"ci":     func(t *accumulator) float64 { return halfOf(t.sd(), t.count) },
	"min":    func(t *accumulator) float64 { return t.low },
	"max":    func(t *accumulator) float64 { return t.high },
	"q1":     func(t *accumulator) float64 { return Quantile(t.all, ofAll["q1"]) },
	"median": func(t *accumulator) float64 { return Quantile(t.all, ofAll["median"]) },
	"q3":     func(t *accumulator) float64 { return Quantile(t.all, ofAll["q3"]) },
}

// Aggregates lists the functions of --agg.
func Aggregates() []string { return slices.Sorted(maps.Keys(aggregates)) }

// halfOf returns half the width of the 95 % confidence interval of the mean, by Student's t: the interval is
// mean ± ci. It assumes that the numbers are independent and about normally distributed.
func halfOf(sd float64, count int) float64 {
	return CriticalT(float64(count-1), 1) * sd / math.Sqrt(float64(count))
}

// Quantile returns the number below which a part of the numbers lies: 0.5 is the median, 0.25 the first quartile. Between two numbers it
// interpolates, as NumPy and R do. There must be at least one number.
func Quantile(numbers []float64, part float64) float64 {
	sorted := slices.Sorted(slices.Values(numbers))
	at := part * float64(len(sorted)-1)
	low := int(at)
	if beyond := at - float64(low); beyond > 0 { // an infinite number must not be multiplied by 0
		return sorted[low]*(1-beyond) + sorted[low+1]*beyond
	}
	return sorted[low]
}
