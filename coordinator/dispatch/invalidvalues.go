package dispatch

import (
	"slices"
	"time"

	"swath/sweeps"
)

// A grid runs all trials with one value of a parameter in a row, so a value that the script rejects looks like a broken script. The
// pause for repeated failures is therefore postponed while one parameter explains them. If the script is broken, the first values of every
// parameter explain its failures too, so that has limits. It also ends at maxRepeatedFailures.
const (
	maxInvalidValues     = 2
	maxInvalidValuesTime = 30 * time.Minute // the total run time of the failed trials
)

// MaxGridSize is how many values a parameter of [Policy.GridSizes] may have. It bounds the memory for those of finished trials.
const MaxGridSize = 1000

// paramValue is a parameter with one of its values, as text.
type paramValue struct{ name, value string }

func paramValueOf(t *sweeps.Trial, name string) paramValue {
	v, _ := t.Params.Get(name)
	return paramValue{name, sweeps.FormatValue(v)}
}

// recordValidValues remembers the values of a finished trial, which can then explain no failures.
func (sw *sweep) recordValidValues(t *sweeps.Trial) {
	if sw.validValues == nil {
		sw.validValues = map[paramValue]bool{}
	}
	for name := range sw.policy.GridSizes {
		sw.validValues[paramValueOf(t, name)] = true
	}
}

// parameterExplains reports whether a parameter may be the cause of failures. It is if they share a value that the last good trial does not
// have. The script is then known to work, so unlike [sweep.mayHaveInvalidValues], this has no limits and holds for every method.
func (sw *sweep) parameterExplains(failed []*sweeps.Trial) bool {
	good := sw.failures.lastGoodParams
	for name, v := range failed[0].Params {
		value := sweeps.FormatValue(v)
		hasOtherValue := func(t *sweeps.Trial) bool { return sweeps.FormatValue(t.Params[name]) != value }
		if good != nil && sweeps.FormatValue(good[name]) != value && !slices.ContainsFunc(failed, hasOtherValue) {
			return true
		}
	}
	return sw.mayHaveInvalidValues(failed)
}

// mayHaveInvalidValues reports whether a grid should continue despite these failed trials, because one parameter explains them.
func (sw *sweep) mayHaveInvalidValues(failed []*sweeps.Trial) bool {
	var runTime time.Duration
	for _, t := range failed {
		if len(t.Metrics) > 0 { // the script accepted its values
			return false
		}
		if !t.Started.IsZero() {
			runTime += t.Ended.Sub(t.Started)
		}
	}
	if len(failed) >= maxRepeatedFailures || runTime >= maxInvalidValuesTime {
		return false
	}
	for name, size := range sw.policy.GridSizes {
		values, hasValidValue := map[paramValue]bool{}, false
		for _, t := range failed {
			v := paramValueOf(t, name)
			values[v] = true
			hasValidValue = hasValidValue || sw.validValues[v]
		}
		gridHasMore := int64(len(values)) < size
		if len(values) <= maxInvalidValues && !hasValidValue && gridHasMore {
			return true
		}
	}
	return false
}
