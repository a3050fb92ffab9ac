package results

import (
	"math"
	"slices"
	"time"

	"swath/sweeps"
)

// By returns the answer for groups of settings, which share the values of the named parameters. Each setting of a group counts once. It is nil if
// one of these parameters is unknown.
func (c *Conclusion) By(names []string) *Conclusion {
	if slices.ContainsFunc(names, func(name string) bool {
		return !slices.ContainsFunc(c.Settings, func(s *Setting) bool { _, has := s.Params.Get(name); return has })
	}) {
		return nil
	}
	g := *c
	g.Names, g.Settings = names, nil
	place := map[string]*Setting{}
	single := true
	values := make([]any, len(names))
	var key []byte
	for _, s := range c.Settings {
		for i, name := range names {
			values[i], _ = s.Params.Get(name) // null is a missing value
		}
		key = sweeps.AppendPoint(key[:0], values)
		group := place[string(key)]
		if group == nil {
			group = &Setting{Params: make(sweeps.Params, len(names)), violation: math.Inf(1), goals: map[string][]float64{}}
			for i, name := range names {
				group.Params[name] = values[i]
			}
			place[string(key)], g.Settings = group, append(g.Settings, group)
		}
		group.join(s)
		single = single && len(group.parts) < 2
	}
	// A grid has the same settings in each group, and only their seeds are chance. Otherwise the settings are a sample, too.
	sampled := !single && !(c.grid && c.noise.freedom > 0)
	for _, group := range g.Settings {
		if len(group.parts) == 1 {
			group.values = group.parts[0].values
		}
		if sampled {
			group.parts = nil
		}
		group.finish()
	}
	g.order(g.Settings)
	valued := withResult(g.Settings)
	if sampled {
		g.noise = noiseOf(valued)
	}
	if c.Goal != "" && len(valued) > 0 {
		g.noise.compare(valued, c.Goal)
	}
	return &g
}

// join adds a setting to a group.
func (s *Setting) join(part *Setting) {
	s.Trials = append(s.Trials, part.Trials...)
	s.Stopped, s.Diverged, s.Failed, s.Over = s.Stopped+part.Stopped, s.Diverged+part.Diverged, s.Failed+part.Failed, s.Over+part.Over
	if part.Count == 0 {
		return
	}
	s.Count += part.Count
	s.Time += part.Time * time.Duration(part.Count)
	s.violation = min(s.violation, part.violation)
	for name, v := range part.Goals {
		s.goals[name] = append(s.goals[name], float64(v))
	}
	s.parts, s.values = append(s.parts, part), append(s.values, float64(part.Mean))
}
