package analysis

import (
	"math"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps"
)

// Factor is a parameter whose levels are compared. A level is a value, or a range if the parameter has many numeric values.
type Factor struct {
	Name   string
	Labels []string // of the levels, in ascending order
	Low    []any    // the smallest value of each level

	high   []any              // the largest value of each level
	levels [][]*Configuration // the configurations of each level
	// pairs has the configurations that agree in all other parameters, by level, with nil for a missing one.
	// It is nil if too few configurations have such a partner.
	pairs      [][]*Configuration
	conclusion *Conclusion
	tunedParts []*Conclusion // the part of each level, if the levels are compared by their tuned results
	byLast     bool          // the last values of the tuned configurations count
}

// maxPairedLevels is the maximum number of distinct values of a parameter for which configurations are compared in pairs.
const maxPairedLevels = 64

// Factor returns the levels of a parameter among the configurations with a result. With exact, values are never joined into ranges.
// derived names parameters that follow from the others, in case the sweep's file does not say so, as after an import.
func (c *Conclusion) Factor(name string, exact bool, derived ...string) *Factor {
	return c.newFactor(name, withResult(c.Configurations), exact, derived...)
}

func (c *Conclusion) newFactor(name string, list []*Configuration, exact bool, derived ...string) *Factor {
	f := &Factor{Name: name, conclusion: c}
	values := valuesOfParam(list, name)
	sorted := slices.SortedFunc(slices.Values(values), results.CompareValues)
	f.Low = slices.CompactFunc(slices.Clone(sorted), func(a, b any) bool { return results.CompareValues(a, b) == 0 })
	f.high = f.Low
	if len(f.Low) <= max(maxGridValues, min(maxPairedLevels, len(list)/2)) {
		f.findPairs(list, values, c.independentParams(list, derived))
	}
	if f.pairs == nil && len(f.Low) > maxGridValues && !exact {
		f.binIntoRanges(sorted)
	}
	for i, low := range f.Low {
		label := labelOf(c.namer.shortenValue(low))
		if results.CompareValues(low, f.high[i]) != 0 { // the borders are arbitrary, so three digits are enough
			label = rangeLabel(low, f.high[i])
		}
		f.Labels = append(f.Labels, label)
	}
	f.levels = make([][]*Configuration, len(f.Low))
	for i, s := range list {
		if level := f.Level(values[i]); level >= 0 {
			f.levels[level] = append(f.levels[level], s)
		}
	}
	return f
}

// Level returns the index of the level that has a value, or -1.
func (f *Factor) Level(v any) int {
	i, _ := slices.BinarySearchFunc(f.high, v, results.CompareValues)
	if i == len(f.high) || results.CompareValues(f.Low[i], v) > 0 {
		return -1
	}
	return i
}

// IsPaired reports whether the levels are compared on configurations that agree in all other parameters.
func (f *Factor) IsPaired() bool { return f.pairs != nil }

// independentParams returns the varying parameters without the derived ones. If some configurations differ only in those, they are not derived
// in this sweep, and it returns all.
func (c *Conclusion) independentParams(list []*Configuration, derived []string) []string {
	names := slices.DeleteFunc(slices.Clone(c.VaryingParams), func(name string) bool { return slices.Contains(derived, name) })
	if len(names) < len(c.VaryingParams) && len(groupBy(list, func(s *Configuration) string { return paramValuesKey(s.Params, names...) })) < len(list) {
		return c.VaryingParams
	}
	return names
}

// findPairs finds the configurations that differ only in this parameter, among those in names. Outside a grid, half of all configurations must
// have a partner.
func (f *Factor) findPairs(list []*Configuration, values []any, names []string) {
	others := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == f.Name || strings.HasPrefix(name, f.Name+".") })
	indices := make([]int, len(list))
	for i := range indices {
		indices[i] = i
	}
	partners := 0
	for _, same := range groupBy(indices, func(i int) string { return paramValuesKey(list[i].Params, others...) }) {
		if len(same) < 2 {
			continue
		}
		row := make([]*Configuration, len(f.Low))
		for _, i := range same {
			row[f.Level(values[i])] = list[i]
		}
		f.pairs = append(f.pairs, row)
		partners += len(same)
	}
	if 2*partners < len(list) && !f.conclusion.isGrid {
		f.pairs = nil
	}
}

// minPerLevel is how many configurations each of many levels needs for a comparison.
const minPerLevel = 20

// binIntoRanges replaces many numbers by three ranges with about the same number of configurations. sorted has the values of all configurations.
// A few other values, such as null, keep their own levels. Many strings have no order that could join them, and get no levels
// unless there are many configurations for each.
func (f *Factor) binIntoRanges(sorted []any) {
	const parts = 3
	isOther := func(v any) bool { _, ok := results.AsNumber(v); return !ok }
	numbers := slices.DeleteFunc(sorted, isOther)
	distinct := f.Low
	others := count(distinct, isOther)
	hasManyStrings := isOther(distinct[0]) || others > maxGridValues
	if hasManyStrings && len(distinct) <= maxPairedLevels && len(sorted) >= minPerLevel*len(distinct) {
		return
	}
	f.Low, f.high = nil, nil
	if hasManyStrings {
		return
	}
	from := 0
	for part := 1; part <= parts; part++ {
		to := len(distinct) - others
		if part < parts {
			to, _ = slices.BinarySearchFunc(distinct, numbers[part*len(numbers)/parts], results.CompareValues)
		}
		if from < to {
			f.Low = append(f.Low, distinct[from])
			f.high = append(f.high, distinct[to-1])
			from = to
		}
	}
	f.Low = append(f.Low, distinct[from:]...)
	f.high = append(f.high, distinct[from:]...)
}

// Difference estimates by how much the objective is larger at level a than at level b, on average over the other parameters,
// unless these are tuned for each level.
func (f *Factor) Difference(a, b int) Estimate {
	if f.IsTuned() {
		return f.tunedDifference(a, b)
	}
	n := f.conclusion.ranking.noise
	if f.pairs == nil { // Welch's test, in which a configuration counts once
		signedMean := func(list []*Configuration, sign float64) Estimate {
			means := make([]float64, len(list))
			last := 0.0
			for i, s := range list {
				means[i] = sign * float64(s.Mean)
				last += sign * s.lastMean / float64(len(list))
			}
			e := sampleMean(means, "configuration", n.minVariance)
			e.lastValue = last
			return e
		}
		return signedMean(f.levels[a], 1).plus(signedMean(f.levels[b], -1))
	}
	var differences []float64
	var terms []term
	for _, row := range f.pairs {
		if row[a] != nil && row[b] != nil {
			differences = append(differences, float64(row[a].Mean-row[b].Mean))
			terms = append(terms, term{row[a], 1}, term{row[b], -1})
		}
	}
	for i := range terms {
		terms[i].weight /= float64(len(differences))
	}
	e := weightedSum(terms...)
	if len(differences) > 0 && !f.usesSeedNoise(len(differences)-1) {
		last := e.lastValue
		e = sampleMean(differences, "pair", 2*n.minVariance)
		e.lastValue = last
	}
	return e
}

// usesSeedNoise reports whether repeated seeds tell more about the noise than the scatter of configurations, which has so many degrees of freedom.
func (f *Factor) usesSeedNoise(freedom int) bool {
	ranking := f.conclusion.ranking
	lacksInterval := func(s *Configuration) bool { return !ranking.noise.givesInterval(s) }
	return ranking.noise.freedom >= float64(max(freedom, 1)) && !slices.ContainsFunc(ranking.feasible, lacksInterval)
}

// Pair is the difference between two configurations that differ in one parameter.
type Pair struct {
	Estimate
	A, B *Configuration
}

// Pairs returns the differences between levels a and b for each combination of the other parameters.
func (f *Factor) Pairs(a, b int) (list []Pair) {
	for _, row := range f.pairs {
		if row[a] != nil && row[b] != nil {
			list = append(list, Pair{meanDifference(row[a], row[b]), row[a], row[b]})
		}
	}
	return list
}

// DifferenceOfBest returns the difference between levels a and b if the other parameters are tuned for each. candidates is the number of
// configurations from which the two were selected.
func (f *Factor) DifferenceOfBest(a, b int) (p Pair, candidates int) {
	x, y := f.bestAtLevel(a), f.bestAtLevel(b)
	return Pair{meanDifference(x, y), x, y}, len(f.levels[a]) + len(f.levels[b]) - 1
}

// bestAtLevel returns the best configuration of a level.
func (f *Factor) bestAtLevel(level int) *Configuration {
	return slices.MinFunc(f.levels[level], f.conclusion.ranking.compareMeans)
}

// Slope estimates how the objective changes from the first level to the last, by linear regression on the index of the level.
// Each combination of the other parameters has its own intercept.
func (f *Factor) Slope() Estimate {
	if f.IsTuned() {
		return f.tunedSlope()
	}
	rows := f.pairs
	if rows == nil {
		rows = [][]*Configuration{slices.Concat(f.levels...)}
	}
	var terms []term // with the centered index as weight
	var centered []float64
	for _, row := range rows {
		from := len(terms)
		var levelSum, meanSum float64
		for _, s := range row {
			if s != nil {
				v, _ := s.Params.Get(f.Name)
				terms = append(terms, term{s, float64(f.Level(v))})
				levelSum += terms[len(terms)-1].weight
				meanSum += float64(s.Mean)
			}
		}
		n := float64(len(terms) - from)
		for i := from; i < len(terms); i++ {
			terms[i].weight -= levelSum / n
			centered = append(centered, float64(terms[i].Mean)-meanSum/n)
		}
	}
	var xx, xy, yy float64
	for i, t := range terms {
		xx += t.weight * t.weight
		xy += t.weight * centered[i]
		yy += centered[i] * centered[i]
	}
	steps := float64(len(f.Low) - 1)
	freedom := len(terms) - len(rows) - 1
	if f.pairs == nil || !f.usesSeedNoise(freedom) {
		variance := math.Max((yy-xy*xy/xx)/float64(freedom), f.conclusion.ranking.noise.minVariance)
		return Estimate{Value: steps * xy / xx, N: len(terms), Unit: "configuration", variance: steps * steps * variance / xx, freedom: float64(freedom)}
	}
	for i := range terms {
		terms[i].weight *= steps / xx
	}
	return weightedSum(terms...)
}

// labelOf formats a value for a sentence. Configurations without the parameter count as having null.
func labelOf(v any) string {
	if v == nil {
		return "null"
	}
	if _, is := v.(float64); is {
		return sweeps.ValueText(v)
	}
	return formatValue(v)
}

// rangeLabel formats a range of numbers with three digits.
func rangeLabel(low, high any) string {
	x, _ := results.AsNumber(low)
	y, _ := results.AsNumber(high)
	return results.FormatDigits(x, 3) + " to " + results.FormatDigits(y, 3)
}

// valuesOfParam returns each configuration's value of a parameter.
func valuesOfParam(list []*Configuration, name string) []any {
	values := make([]any, len(list))
	for i, s := range list {
		values[i], _ = s.Params.Get(name)
	}
	return values
}
