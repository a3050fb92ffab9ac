package analysis

import (
	"fmt"
	"slices"
	"strings"

	"swath/results"
	"swath/sweeps/spec"
)

// The tuned result of a compared value, such as optimizer=lion, is the result of its best configuration (methodcomparison.go).
// An ordinary Factor averages over the other parameters instead.

// TunedFactor returns a factor whose levels are the tuned results of a compared parameter, as in the summary's table. It is nil for
// other parameters, and if the trials have only one value. The trials must agree in all other separate and compared parameters.
// With feasible, the values that cannot meet the metric constraints are left out.
func (c *Conclusion) TunedFactor(name string, feasible bool) *Factor {
	if c.file.RoleOf(name).Role != spec.Compared {
		return nil
	}
	whole := ConcludeFor(c.Metric, c.file, c.rows)
	if whole.Table == nil {
		return nil
	}
	f := &Factor{Name: name, conclusion: c, tunedParts: slices.DeleteFunc(whole.Parts, func(p *Conclusion) bool {
		return p.tunedResult.configuration == nil || (feasible && p.tunedResult.verdict == PartInfeasible)
	})}
	slices.SortFunc(f.tunedParts, func(a, b *Conclusion) int { return compareParams(a.rows[0].Params, b.rows[0].Params, []string{name}) })
	for _, part := range f.tunedParts {
		v, _ := part.rows[0].Params.Get(name)
		f.Low = append(f.Low, v)
		f.Labels = append(f.Labels, labelOf(c.namer.shortenValue(v)))
		f.levels = append(f.levels, []*Configuration{part.tunedResult.configuration})
	}
	f.high = f.Low
	if len(slices.CompactFunc(slices.Clone(f.Low), func(a, b any) bool { return results.CompareValues(a, b) == 0 })) < len(f.Low) {
		return nil // the parameter follows a compared one, and does not identify its values
	}
	return f
}

// IsTuned reports whether the levels are tuned results.
func (f *Factor) IsTuned() bool { return f.tunedParts != nil }

// ByLastValues returns a tuned factor with the same winners, measured by the last values of their trials.
func (f *Factor) ByLastValues() *Factor {
	out := *f
	out.byLast = true
	return &out
}

// Caveats returns sentences about the levels that may do better with more tuning, or that lack results.
func (f *Factor) Caveats() (sentences []string) {
	for _, part := range f.tunedParts {
		var tuning, missing []string
		for _, c := range part.tunedResult.caveats {
			if c.Kind == CaveatMissing {
				missing = append(missing, c.Text)
			} else {
				tuning = append(tuning, c.Text)
			}
		}
		if tuning != nil {
			sentences = append(sentences, fmt.Sprintf("More tuning may improve %s (%s)", part.Label, strings.Join(tuning, ", ")))
		}
		if missing != nil {
			sentences = append(sentences, fmt.Sprintf("Results of %s are missing (%s)", part.Label, strings.Join(missing, ", ")))
		}
	}
	return sentences
}

// weightedSumOfWinners estimates a sum of the tuned results, with a weight for each level.
func (f *Factor) weightedSumOfLevels(weight func(level int) float64) Estimate {
	var parts []weightedPart
	for i, part := range f.tunedParts {
		if w := weight(i); w != 0 {
			parts = append(parts, weightedPart{part, w})
		}
	}
	e := weightedSumOfWinners(parts...)
	if f.byLast {
		e.Value = e.lastValue
	}
	return e
}

func (f *Factor) tunedDifference(a, b int) Estimate {
	return f.weightedSumOfLevels(func(level int) float64 { return map[int]float64{a: 1, b: -1}[level] })
}

// tunedSlope is the least-squares slope over the n levels, times the n-1 steps from the first to the last.
func (f *Factor) tunedSlope() Estimate {
	n := float64(len(f.tunedParts))
	return f.weightedSumOfLevels(func(level int) float64 { return (float64(level) - (n-1)/2) * 12 / (n * (n + 1)) })
}
