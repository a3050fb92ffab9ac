package analysis

import (
	"math"
	"slices"
	"strings"
	"time"

	"swath/results"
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

// Intervals returns groups with the intervals of the answer, in place of those that each group would have on its own.
func (c *Conclusion) Intervals(t sweeps.TrialGroups) sweeps.TrialGroups {
	at := slices.Index(t.Aggregates, "ci("+results.BestName(c.Metric)+")")
	groups := c.By(t.By)
	if at < 0 || groups == nil || c.Goal == "" {
		return t
	}
	place := groups.place()
	t.Groups = slices.Clone(t.Groups)
	for i, g := range t.Groups {
		if s := place[g.By.Setting()]; s != nil {
			t.Groups[i].Aggregates = slices.Clone(g.Aggregates)
			t.Groups[i].Aggregates[at] = float64(s.CI)
		}
	}
	return t
}

// place returns the settings by their parameters.
func (c *Conclusion) place() map[string]*Setting {
	place := map[string]*Setting{}
	for _, s := range c.Settings {
		place[s.Params.Setting()] = s
	}
	return place
}

// Complete gives a table of groups the intervals of the answer, and marks the groups that may be the best. chosen says that the user chose the
// columns: then they stay, and only the marks are added. Without intervals in the answer, the table stays as it is.
func (c *Conclusion) Complete(t sweeps.TrialGroups, chosen bool) sweeps.TrialGroups {
	groups := c.By(t.By)
	if groups == nil || !slices.ContainsFunc(groups.Settings, func(s *Setting) bool { return s.CI > 0 }) {
		return t
	}
	place := groups.place()
	out := sweeps.TrialGroups{By: t.By, Groups: make([]sweeps.TrialGroup, len(t.Groups))}
	add := func(name string, of func(g sweeps.TrialGroup, s *Setting) float64) {
		out.Aggregates = append(out.Aggregates, name)
		for i, g := range t.Groups {
			v := math.NaN()
			if s := place[g.By.Setting()]; s != nil {
				v = of(g, s)
			}
			out.Groups[i] = sweeps.TrialGroup{By: g.By, Aggregates: append(out.Groups[i].Aggregates, v)}
		}
	}
	count := -1
	for at, name := range t.Aggregates {
		function, of, _ := strings.Cut(name, "(")
		recorded := func(g sweeps.TrialGroup, _ *Setting) float64 { return g.Aggregates[at] }
		if function == "mean" && slices.Contains([]string{c.Metric, results.MetricName(c.Metric), results.BestName(c.Metric)}, strings.TrimSuffix(of, ")")) {
			add(results.LeadingPrefix+of, func(_ sweeps.TrialGroup, s *Setting) float64 {
				if s == groups.Settings[0] || s.Rival {
					return 1
				}
				return 0
			})
		}
		if chosen || function == "mean" {
			add(name, recorded)
		}
		if !chosen && function == "mean" {
			add("ci("+of, func(_ sweeps.TrialGroup, s *Setting) float64 { return float64(s.CI) })
		}
		if function == "count" {
			count = at
		}
	}
	if !chosen && count >= 0 {
		add("trials", func(g sweeps.TrialGroup, _ *Setting) float64 { return g.Aggregates[count] })
	}
	return out
}
