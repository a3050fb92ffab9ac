package analysis

import (
	"math"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps/search"
	"swath/sweeps/spec"
)

// An adaptive search narrows all parameters together, so its good late trials share arbitrary values of parameters that have no effect.
// The summary therefore calls no value better after such a search. This file recognizes one among imported runs.

// convergedRange returns the value or range that most of the last third of the configurations have, and the trial from which the search
// concentrated on it. label is empty if the search did not settle. evidence is the log-likelihood ratio against a constant share.
func (c *Conclusion) convergedRange(name string, tried []*Configuration) (label string, fromTrial int64, evidence float64) {
	const minRecent, minShare, maxWidth = 10, 0.8, 0.25
	if len(tried) < 2*minRecent {
		return "", 0, 0
	}
	values := valuesOfParam(tried, name)
	recent := slices.SortedFunc(slices.Values(values[len(values)-max(minRecent, len(values)/3):]), results.CompareValues)
	// Find the narrowest window of sorted values that has most of them.
	position := c.rangeNormalizer(name, values)
	size := int(math.Ceil(minShare * float64(len(recent))))
	width := maxWidth
	var low, high any
	for i, first := range recent[:len(recent)-size+1] {
		last := recent[i+size-1]
		if results.CompareValues(first, last) == 0 {
			label = labelOf(first)
			low = first
			high = last
			break
		}
		if w := position(last) - position(first); w < width {
			label = rangeLabel(first, last)
			low = first
			high = last
			width = w
		}
	}
	if label == "" {
		return "", 0, 0
	}

	// Find the change point: the split after which values are inside the window more often, with the largest likelihood ratio.
	inside := func(v any) bool { return results.CompareValues(low, v) <= 0 && results.CompareValues(v, high) <= 0 }
	logLikelihood := func(hits, all int) float64 {
		if hits == 0 || hits == all {
			return 0
		}
		p := float64(hits) / float64(all)
		return float64(hits)*math.Log(p) + float64(all-hits)*math.Log(1-p)
	}
	n := len(values)
	all := count(values, inside)
	insideBefore := 0
	for i := 1; i <= n-minRecent; i++ {
		if inside(values[i-1]) {
			insideBefore++
		}
		insideAfter := all - insideBefore
		ratio := logLikelihood(insideBefore, i) + logLikelihood(insideAfter, n-i) - logLikelihood(all, n)
		shareRises := insideAfter*i > insideBefore*(n-i)
		if ratio > evidence && shareRises {
			fromTrial = tried[i].Trials[0]
			evidence = ratio
		}
	}
	if evidence == 0 { // the value was just as common from the start
		return "", 0, 0
	}
	return label, fromTrial, evidence
}

// looksAdaptive reports whether imported runs, whose search method is unknown, clearly settle on some value.
func (c *Conclusion) looksAdaptive(factors []*Factor, tried []*Configuration) bool {
	const decisive = 8
	return c.file.Trainer == spec.ImportedTrainer && slices.ContainsFunc(factors, func(f *Factor) bool {
		_, _, evidence := c.convergedRange(f.Name, tried)
		return !f.IsPaired() && evidence > decisive
	})
}

// rangeNormalizer returns a function that maps the smallest of the values to 0 and the largest to 1, on the scale on which the parameter is sampled.
// The function returns NaN for a value that is not a number.
func (c *Conclusion) rangeNormalizer(name string, values []any) func(any) float64 {
	low, high := math.Inf(1), math.Inf(-1)
	for _, v := range values {
		if x, ok := results.AsNumber(v); ok {
			low, high = min(low, x), max(high, x)
		}
	}
	transform := func(x float64) float64 { return x }
	if low > 0 && c.isLogScaled(name, low, high) {
		transform = math.Log
	} else if c.Adaptive && slices.ContainsFunc(c.file.Space.Parameters(), func(p spec.ParameterInfo) bool { return p.Name == name && p.Distribution == spec.Uniform }) {
		transform, _ = (&search.Dimension{Low: low, High: high}).Scale() // a search treats a wide plain range as logarithmic
	}
	return func(v any) float64 {
		x, ok := results.AsNumber(v)
		if !ok {
			return math.NaN()
		}
		return (transform(x) - transform(low)) / (transform(high) - transform(low))
	}
}

// isLogScaled reports whether a parameter with a positive range was probably sampled on a logarithmic scale.
func (c *Conclusion) isLogScaled(name string, low, high float64) bool {
	spansTwoDecades := high >= 100*low
	if c.isDefineByRunParam(name) {
		return spansTwoDecades
	}
	return slices.ContainsFunc(c.file.Space.Parameters(), func(p spec.ParameterInfo) bool {
		isWideList := p.Distribution == spec.Categorical && high >= 10*low
		isWideImport := c.file.Trainer == spec.ImportedTrainer && spansTwoDecades
		return p.Name == name && (strings.Contains(string(p.Distribution), "log") || isWideList || isWideImport)
	})
}

// isDefineByRunParam reports whether a parameter's range is missing from the sweep file, because the sweep is define-by-run.
func (c *Conclusion) isDefineByRunParam(name string) bool {
	return c.file.DefineByRun && !slices.ContainsFunc(c.file.Space.Parameters(), func(p spec.ParameterInfo) bool { return p.Name == name })
}
