package results

import (
	"math"
	"slices"

	"swath/sweeps/columns"
)

// ParamValues has the values of a parameter in the trials of a sweep.
type ParamValues struct {
	distinct    []value // in order; at most maxDistinctValues
	isTruncated bool    // there are more than maxDistinctValues
	low, high   float64 // of the numbers
	trials      int     // that have the parameter
}

// maxDistinctValues limits how many distinct values of a parameter are kept.
const maxDistinctValues = 64

// CollectParamValues adds the values of all parameters in a batch of trials.
func CollectParamValues(to map[string]*ParamValues, b *columns.Batch) error {
	var c *columns.Column
	for _, h := range b.Heads() {
		if h.Space != columns.Param {
			continue
		}
		var err error
		if c, err = b.Column(h.Key, c); err != nil {
			return err
		}
		s := to[h.Name]
		if s == nil {
			s = &ParamValues{low: math.Inf(1), high: math.Inf(-1)}
			to[h.Name] = s
		}
		for i := range c.Rows() {
			if c.Has(i) {
				s.trials++
			}
		}
		if c.HasDictionary() {
			for _, v := range c.Dictionary {
				s.add(valueOf(v))
			}
			continue
		}
		for i := range c.Rows() {
			if c.Has(i) {
				s.add(valueOf(c.Value(i)))
			}
		}
	}
	return nil
}

func (s *ParamValues) add(v value) {
	if v.kind.isNumber() {
		s.low, s.high = min(s.low, v.float()), max(s.high, v.float())
	}
	if s.isTruncated {
		return
	}
	at, known := slices.BinarySearchFunc(s.distinct, v, func(a, b value) int { return compareSortValues(a, b, false) })
	if known {
		return
	}
	s.isTruncated = len(s.distinct) == maxDistinctValues
	if !s.isTruncated {
		s.distinct = slices.Insert(s.distinct, at, v)
	}
}

// Varies reports whether the trials of a sweep, of which there are so many, differ in the parameter or in whether they have it.
func (s *ParamValues) Varies(trials int) bool {
	return s != nil && (len(s.distinct) > 1 || s.trials < trials)
}

// Summary returns the only value, a list of a few values, or the least and the greatest of many numbers.
func (s *ParamValues) Summary() any {
	const few = 12
	switch {
	case s == nil || len(s.distinct) == 0:
		return nil
	case len(s.distinct) == 1:
		return toParamValue(s.distinct[0])
	case len(s.distinct) > few && s.low <= s.high:
		return map[string]any{"min": s.low, "max": s.high}
	}
	var list []any
	for i, v := range s.distinct {
		if i == few {
			return append(list, "…")
		}
		list = append(list, toParamValue(v))
	}
	return list
}
