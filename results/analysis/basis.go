package analysis

import (
	"cmp"
	"math"
	"slices"

	"gonum.org/v1/gonum/floats"

	"swath/results"
	"swath/sweeps"
)

// basisFunction is one way in which the objective can depend on parameters, such as a slope or a parabola.
type basisFunction struct {
	values []float64 // for each trial
	weight float64   // the prior variance of its coefficient, relative to the other basis functions of its component
}

const (
	maxDegree     = 10 // of the polynomials of a number
	maxCategories = 32 // that get a basis function; rarer ones share one mean
	maxPairShapes = 16
)

// maxGridValues is how many numbers a grid usually has for one parameter.
const maxGridValues = 8

// basisOf returns the basis functions of a parameter: indicators of its categories, and polynomials of its numbers. Over the trials, they have
// mean 0 and variance 1, and are uncorrelated.
//
// A conditional parameter has no effect in the trials that lack it, so that the parameter on which it depends gets the credit for
// the difference between the two groups.
func basisOf(trials []trialCost, name string) []basisFunction {
	n := len(trials)
	present, numeric, numbers := make([]float64, n), make([]float64, n), make([]float64, n)
	var categories [][]int
	categoryIndex := map[string]int{}
	for i, t := range trials {
		v, has := t.row.Params.Get(name)
		if !has {
			continue
		}
		present[i] = 1
		if x, is := results.AsNumber(v); is && isFinite(x) {
			numeric[i] = 1
			numbers[i] = x
			continue
		}
		key := string(sweeps.AppendNormalizedJSON(nil, v))
		if _, known := categoryIndex[key]; !known {
			categoryIndex[key] = len(categories)
			categories = append(categories, nil)
		}
		categories[categoryIndex[key]] = append(categories[categoryIndex[key]], i)
	}

	var list []basisFunction
	// addOrthogonal appends what is orthogonal to the list so far (Gram-Schmidt), and reports whether anything was left.
	addOrthogonal := func(values []float64, weight float64) bool {
		for _, s := range list {
			floats.AddScaled(values, -floats.Dot(values, s.values)/float64(n), s.values)
		}
		variance := floats.Dot(values, values) / float64(n)
		if variance < 1e-12 {
			return false
		}
		floats.Scale(1/math.Sqrt(variance), values)
		list = append(list, basisFunction{values, weight})
		return true
	}
	// The constant and the presence come first, so that the others are uncorrelated with them.
	addOrthogonal(slices.Repeat([]float64{1}, n), 0)
	addOrthogonal(present, 1)
	omitted := len(list)
	slices.SortStableFunc(categories, func(a, b []int) int { return len(b) - len(a) })
	for _, members := range categories[:min(len(categories), maxCategories)] {
		indicator := make([]float64, n)
		for _, i := range members {
			indicator[i] = 1
		}
		addOrthogonal(indicator, 1)
	}
	position := normalizedPositions(numbers, numeric)
	power := numeric
	for degree := 1; degree <= maxDegree; degree++ {
		// A slope and a parabola are equally likely, and higher degrees ever less.
		power = floats.MulTo(make([]float64, n), power, position)
		if !addOrthogonal(power, math.Pow(float64(max(degree-1, 1)), -2)) {
			break
		}
	}
	if len(list) == omitted { // the parameter has one value, so only its presence can matter
		return list[1:]
	}
	return list[omitted:]
}

// normalizedPositions maps the numbers of the trials whose mask is 1 to the range from -1 to 1. A few distinct numbers are evenly spaced. Otherwise,
// a position is halfway between a number's rank, which resolves the region on which a search concentrated, and its place on a linear or
// logarithmic scale, on which the objective is smoother.
func normalizedPositions(numbers, mask []float64) []float64 {
	var sorted []float64
	for i, x := range numbers {
		if mask[i] == 1 {
			sorted = append(sorted, x)
		}
	}
	slices.Sort(sorted)
	out := make([]float64, len(numbers))
	sorted = slices.Compact(sorted)
	if len(sorted) < 2 {
		return out
	}
	low := sorted[0]
	middle := sorted[len(sorted)/2]
	high := sorted[len(sorted)-1]
	place := func(x float64) float64 { return (x/2 - low/2) / (high/2 - low/2) }
	logPlace := func(x float64) float64 { return (math.Log(x) - math.Log(low)) / (math.Log(high) - math.Log(low)) }
	if low > 0 && math.Abs(logPlace(middle)-0.5) < math.Abs(place(middle)-0.5) {
		place = logPlace
	}
	for i, x := range numbers {
		if mask[i] == 0 {
			continue
		}
		rank, _ := slices.BinarySearch(sorted, x)
		at := float64(rank) / float64(len(sorted)-1)
		if len(sorted) > maxGridValues {
			at = (at + place(x)) / 2
		}
		out[i] = 2*at - 1
	}
	return out
}

// interactionBasis returns the basis functions of an interaction: the most likely products of a basis function of each parameter.
func interactionBasis(a, b []basisFunction) []basisFunction {
	var pairs [][2]int
	for i := range a {
		for j := range b {
			pairs = append(pairs, [2]int{i, j})
		}
	}
	weight := func(p [2]int) float64 { return a[p[0]].weight * b[p[1]].weight }
	slices.SortStableFunc(pairs, func(p, q [2]int) int { return cmp.Or(cmp.Compare(weight(q), weight(p)), p[0]+p[1]-q[0]-q[1]) })
	list := make([]basisFunction, min(len(pairs), maxPairShapes))
	for k := range list {
		x, y := a[pairs[k][0]].values, b[pairs[k][1]].values
		values := floats.MulTo(make([]float64, len(x)), x, y)
		floats.AddConst(-floats.Sum(values)/float64(len(values)), values)
		list[k] = basisFunction{values, weight(pairs[k])}
	}
	return list
}
