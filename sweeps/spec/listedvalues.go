package spec

import "slices"

// ListedValues returns the values that the file lists for a parameter, followed by those that include adds.
func (s *Space) ListedValues(name string) []any {
	for _, p := range s.params {
		if p.name() == name {
			return slices.Concat(p.values, p.includeValues)
		}
	}
	return nil
}

// Overrides reports whether the baseline names another value than v for a parameter. b may be nil.
func (b *Baseline) Overrides(name string, v any) bool {
	if b == nil {
		return false
	}
	own, isNamed := b.values[name]
	return isNamed && !equalValues(own, v)
}

// IsConstrained reports whether a constraint reads a parameter.
func (s *Space) IsConstrained(name string) bool {
	return slices.ContainsFunc(s.constraints, func(x *expression) bool {
		return slices.ContainsFunc(x.inputParams, func(i int) bool { return s.params[i].name() == name })
	})
}
