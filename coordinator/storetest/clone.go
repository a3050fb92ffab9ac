package storetest

import (
	"maps"
	"slices"

	"swath/sweeps"
)

// cloneSweep returns a deep copy of s. It copies even the slices that callers must never change.
func cloneSweep(s *sweeps.Sweep) *sweeps.Sweep {
	c := *s
	c.Source = slices.Clone(s.Source)
	c.Best = slices.Clone(s.Best)
	c.Warnings = slices.Clone(s.Warnings)
	c.CodeVersions = slices.Clone(s.CodeVersions)
	c.Versions = slices.Clone(s.Versions)
	for i := range c.Versions {
		c.Versions[i].Source = slices.Clone(c.Versions[i].Source)
	}
	return &c
}

// cloneTrial returns a deep copy of t.
func cloneTrial(t *sweeps.Trial) *sweeps.Trial {
	c := *t
	c.Metrics = maps.Clone(t.Metrics)
	c.Checkpoints = slices.Clone(t.Checkpoints)
	c.Past = slices.Clone(t.Past)
	if t.Params != nil {
		c.Params = cloneValue(map[string]any(t.Params)).(map[string]any)
	}
	return &c
}

// cloneValue copies a parameter's value.
func cloneValue(v any) any {
	switch v := v.(type) {
	case map[string]any:
		c := make(map[string]any, len(v))
		for k, x := range v {
			c[k] = cloneValue(x)
		}
		return c
	case []any:
		c := make([]any, len(v))
		for i, x := range v {
			c[i] = cloneValue(x)
		}
		return c
	default:
		return v
	}
}
