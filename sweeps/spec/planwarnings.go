package spec

import (
	"errors"
	"math"
	"slices"

	"swath/sweeps"
)

// This file warns of keys that do less than they appear to. Their behavior cannot change, because stored sweeps recompute their trials.

// Warnings returns the warnings that need the plan. The others are in [Spec.Warnings].
func (p *Plan) Warnings() FileErrors {
	list := FileErrors{p.duplicateDrawsWarning(), p.uniqueWarning()}
	for i, q := range p.spec.Space.params {
		list = append(list, p.probabilitiesWarning(q), p.quantizationWarning(q), p.conditionWarning(q))
		list = append(list, p.excludeWarnings(i)...)
	}
	for _, item := range p.subplans {
		list = append(list, p.includeWarning(item))
	}
	list = slices.DeleteFunc(list, func(w *FileError) bool { return w == nil })
	SortByPosition(list)
	return slices.CompactFunc(list, func(a, b *FileError) bool { return *a == *b }) // the members of a group share its when
}

// probabilitiesWarning warns of probabilities in an adaptive search.
func (p *Plan) probabilitiesWarning(q *param) *FileError {
	if q.dist != Weighted || !p.spec.sampler().IsAdaptive() {
		return nil
	}
	key := "method"
	if p.spec.Budget != nil {
		key = "budget.sampler"
	}
	return p.spec.errorAt(q.at, "probabilities of parameter %q has no effect with method %s, which may choose any of the values; hint: remove probabilities, or set %s to random",
		q.name(), p.spec.Method, key)
}

// quantizationWarning warns of a range with q that omits its maximum, or is rounded to values beyond its bounds.
func (p *Plan) quantizationWarning(q *param) *FileError {
	if q.dist != QUniform && q.dist != roundedPrefix+LogUniform {
		return nil
	}
	if p.enumerates(q) {
		stepsToMax := (q.hi - q.lo) / q.q.f
		if math.Abs(stepsToMax-float64(q.gridSize())) > stepsToMax*sweeps.RoundingError {
			return nil
		}
		return p.spec.errorAt(q.at, "q_uniform omits the max of parameter %q, %.12g; hint: to include it, replace distribution and q with step: %s", q.name(), q.hi, q.q.text)
	}
	for _, x := range []float64{minProbability, 1 - minProbability} {
		v := asNumber(q.quantile(x))
		if bounded := min(max(v, q.lo), q.hi); v != bounded && !sweeps.NearlyEqual(v, bounded) {
			return p.spec.errorAt(q.at, "parameter %q can be %.12g, outside its min and max, because it is rounded to a multiple of q (%s); hint: make both bounds multiples of q, or replace distribution and q with step",
				q.name(), v, q.q.text)
		}
	}
	return nil
}

// conditionWarning warns of a when that is provably never true.
func (p *Plan) conditionWarning(q *param) *FileError {
	if q.when == nil || q.when.source == placeholderCondition || p.spec.IncludeParams != nil {
		return nil
	}
	for _, i := range p.spec.Space.transitiveInputs(q.when) {
		if p.spec.Space.params[i].dist == Constant { // pinning an input, as --set does, turns a parameter off on purpose
			return nil
		}
	}
	if !p.NeverHas(q.name()) {
		return nil
	}
	return p.spec.errorAt(q.when.at, "%s is never true, so the parameter is left out; hint: check %s against the values of the parameters that it reads", q.when.subject, q.when.source)
}

// excludeWarnings warns of the items of exclude that miss a computed or quantized parameter. decodeExclude checks listed values.
func (p *Plan) excludeWarnings(index int) (list FileErrors) {
	q := p.spec.Space.params[index]
	if len(q.excludeValues) == 0 {
		return nil
	}
	var values []any
	isComplete := p.visitCombinations(&expression{inputParams: []int{index}}, func(e *evaluator) {
		if !q.isComputed() || e.derive(index) == nil {
			values = append(values, e.values[index])
		}
	})
	if !isComplete {
		return nil
	}
	for _, given := range q.excludeValues {
		at, text := positionOf(given.node), shorten(sweeps.FormatValue(given.value))
		isMatch := func(v any) bool { return equalValues(v, given.value) }
		isNearMiss := func(v any) bool { return sweeps.NearlyEqual(asNumber(v), asNumber(given.value)) && !isMatch(v) }
		if i := slices.IndexFunc(values, isNearMiss); i >= 0 {
			list = append(list, p.spec.errorAt(at, "exclude: %s = %s does not match the computed value %v; hint: use constraints, which ignore rounding errors", q.name(), text, values[i]))
		} else if !slices.ContainsFunc(values, isMatch) {
			list = append(list, p.spec.errorAt(at, unmatchedExclude, q.name(), text))
		}
	}
	return list
}

// includeWarning warns of an item of include that a grid mistakes for a duplicate.
func (p *Plan) includeWarning(item *Plan) *FileError {
	if p.isSampled || len(p.spec.Space.derivedParams) == 0 {
		return nil
	}
	for i := range min(item.size, max(1, maxCounted/int64(len(p.subplans)))) {
		if _, err := p.includedTrialAt(item.shift + i); errors.Is(err, errOnlyDerivedDiffers) {
			return p.spec.errorAt(item.spec.positions.keys["include"], "include skips a configuration that differs from an earlier one only in a derived value; hint: replace the expr with values and zip, or run the configuration as a separate sweep")
		}
	}
	return nil
}
