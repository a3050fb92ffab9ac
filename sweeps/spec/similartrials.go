package spec

import (
	"math"
	"slices"

	"swath/sweeps"
)

// CoversParams reports whether a trial of another sweep could be one of this file, judging each parameter separately: it has the same
// parameters, and each has one of the file's values or a number between them. So the trials of the file take about as long.
func (s *Spec) CoversParams(trial sweeps.Params) bool {
	matchedCount := 0
	for _, p := range s.Space.params {
		if p.zipMembers != nil {
			continue
		}
		v, has := trial.Get(p.name())
		if has {
			matchedCount++
		}
		isOutOfRange := has && !p.isComputed() && !p.coversValue(v)
		isMissing := !has && p.when == nil && p.absentRows == nil
		if isOutOfRange || isMissing {
			return false
		}
	}
	if trial[seedParameter] != nil && s.Space.lacksParameter(seedParameter) {
		matchedCount++
	}
	return matchedCount == countLeaves(trial)
}

func countLeaves(params map[string]any) (n int) {
	for _, v := range params {
		if group, ok := v.(map[string]any); ok {
			n += countLeaves(group)
		} else {
			n++
		}
	}
	return n
}

// coversValue reports whether a value is one of the parameter's, or a number between them.
func (p *param) coversValue(v any) bool {
	if p.rungs > 0 { // trials of all lengths belong to the sweep
		return true
	}
	values := slices.Concat(p.values, p.distinct, p.includeValues)
	if slices.ContainsFunc(values, func(own any) bool { return equalValues(own, v) }) {
		return true
	}
	n := asNumber(v)
	if math.IsNaN(n) {
		return false
	}
	lo, hi := p.lo, p.hi
	if p.dist == IntUniform {
		lo, hi = float64(p.intLo), float64(p.intHi)
	}
	if len(values) > 0 {
		lo, hi = math.Inf(1), math.Inf(-1)
		for _, own := range values {
			if m := asNumber(own); !math.IsNaN(m) {
				lo = min(lo, m)
				hi = max(hi, m)
			}
		}
	}
	isUnbounded := lo == hi && len(values) == 0
	return isUnbounded || (lo <= n && n <= hi)
}
