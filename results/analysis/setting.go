package analysis

import (
	"cmp"
	"math"
	"slices"
	"time"

	"swath/results"
	"swath/sweeps"
)

// Setting is a configuration with the results of its trials, which differ only in averaged parameters such as the seed.
type Setting struct {
	Name   string        `json:"name"`   // the values of the parameters that vary: "lr 0.1, width 64"
	Params sweeps.Params `json:"params"` // without the averaged parameters
	Trials []int64       `json:"trials"` // the indices of its trials
	// Count is the number of trials in the mean. The others are running, were stopped early, diverged or failed.
	Count    int `json:"count"`
	Stopped  int `json:"stopped,omitempty"`
	Diverged int `json:"diverged,omitempty"`
	Failed   int `json:"failed,omitempty"`
	// Mean is the mean over seeds, and CI half of its 95% confidence interval. The leader's interval allows for its selection.
	// There is no interval if some seeds diverged or were stopped early, because the mean of the others is biased.
	Mean NullFloat `json:"mean"`
	CI   NullFloat `json:"ci"`
	// Behind is the gap to the leader, and BehindCI half of its interval, corrected for the number of configurations. Both are NaN for
	// the leader. Rival is true if the gap is not significant. With separate parameters, each of their values has its own leader.
	Behind   NullFloat `json:"behind"`
	BehindCI NullFloat `json:"behind_ci"`
	Rival    bool      `json:"rival"`
	Over     int       `json:"over,omitempty"` // trials that violate a metric constraint
	Baseline bool      `json:"baseline,omitempty"`
	// Goals has the mean of each objective of a multi-objective sweep.
	Goals map[string]NullFloat `json:"goals,omitempty"`
	Time  time.Duration        `json:"-"` // the mean duration of the trials in the mean

	values    []float64            // of the trials in the mean
	seeds     []int                // for each value, the index of its combination of averaged parameters
	last      float64              // the mean of the trials' last values
	goals     map[string][]float64 // the values of each metric in Goals
	parts     []*Setting           // the configurations of a group, unless they are a random sample
	violation float64
	leader    bool
	survivors bool // the mean lacks seeds that did badly

	noise            *noise
	squares, freedom float64 // of the errors
}

// Values returns the numbers behind the mean: those of the trials, or the means of the configurations in a group.
func (s *Setting) Values() []float64 { return s.values }

// Leading reports whether the configuration is the best, or not significantly worse.
func (s *Setting) Leading() bool { return s.leader || s.Rival }

// NullFloat is a float that is NaN if it is unknown, and then encodes as null in JSON.
type NullFloat float64

// MarshalJSON returns the number, or null for NaN and infinities.
func (f NullFloat) MarshalJSON() ([]byte, error) {
	if !isFinite(float64(f)) {
		return []byte("null"), nil
	}
	return sweeps.AppendFloat(nil, float64(f)), nil
}

func isFinite(f float64) bool { return !math.IsNaN(f) && !math.IsInf(f, 0) }

// settings groups the trials by configuration, ranks the configurations, and fits the noise.
func (c *Conclusion) settings(rows []results.Row) (list []*Setting) {
	place, seeds := make(map[string]*Setting, len(rows)), map[string]int{}
	for i := range rows {
		r := &rows[i]
		key := c.roles.key(r.Params)
		s := place[key]
		if s == nil {
			s = &Setting{Params: r.Params.Without(c.roles.average...), goals: map[string][]float64{}}
			place[key], list = s, append(list, s)
		}
		s.Trials = append(s.Trials, r.Index)
		v, ok := c.value(r)
		switch {
		case r.Diverged(c.Metric) || r.Class == sweeps.ClassDiverged:
			s.Diverged, s.survivors = s.Diverged+1, true
			continue
		case r.State == sweeps.TrialFailed:
			s.Failed++
			continue
		case r.Stopped():
			if s.Stopped++; !c.Short {
				s.survivors = true
				continue
			}
		}
		if !ok || c.Unpromoted(r) {
			continue
		}
		seed := pointKey(r.Params, c.roles.average...)
		if _, known := seeds[seed]; !known {
			seeds[seed] = len(seeds)
		}
		s.values, s.seeds, s.Count = append(s.values, v), append(s.seeds, seeds[seed]), s.Count+1
		if last, has := r.Metrics[c.Metric]; has && c.at == nil {
			c.peaks, v = c.peaks || last != v, last
		}
		s.last += v
		if r.Violation > 0 {
			s.Over++
			s.violation = max(s.violation, r.Violation)
		}
		s.Time += r.Duration
		for _, goal := range c.Goals {
			if v, has := r.Best[goal.Name]; has && isFinite(v) {
				s.goals[goal.Name] = append(s.goals[goal.Name], v)
			}
		}
	}
	for _, s := range list {
		s.finish()
	}
	c.order(list)
	if valued := withResult(list); len(valued) > 0 {
		if c.noise = fitNoise(valued, len(seeds)); c.noise.blocks != nil {
			c.order(list)
		}
	}
	return list
}

// finish computes the means, once all trials are known.
func (s *Setting) finish() {
	slices.Sort(s.Trials) // rows may be in any order
	mean, _, _ := results.Interval(s.values)
	s.Mean, s.CI, s.Behind, s.BehindCI = NullFloat(mean), NullFloat(math.NaN()), NullFloat(math.NaN()), NullFloat(math.NaN())
	s.last /= float64(len(s.values))
	s.Time /= time.Duration(max(s.Count, 1))
	for name, values := range s.goals {
		if s.Goals == nil {
			s.Goals = map[string]NullFloat{}
		}
		mean, _, _ := results.Interval(values)
		s.Goals[name] = NullFloat(mean)
	}
}

// order puts the best configurations first.
func (c *Conclusion) order(list []*Setting) {
	// Sorting keys with their position is several times as fast as a stable sort of pointers.
	type key struct {
		setting         *Setting
		empty, at       int
		violation, cost float64
	}
	keys := make([]key, len(list))
	for i, s := range list {
		keys[i] = key{setting: s, empty: 1 - min(s.Count, 1), at: i}
		if s.Count > 0 && c.Goal != "" {
			keys[i].violation, keys[i].cost = s.violation, c.Goal.Cost(float64(s.Mean))
		}
	}
	slices.SortFunc(keys, func(a, b key) int {
		return cmp.Or(a.empty-b.empty, cmp.Compare(a.violation, b.violation), cmp.Compare(a.cost, b.cost), a.at-b.at)
	})
	for i, k := range keys {
		list[i] = k.setting
	}
}

// rank orders two configurations that have a result, the better one first.
func (c *Conclusion) rank(a, b *Setting) int {
	return cmp.Or(cmp.Compare(a.violation, b.violation), cmp.Compare(c.Goal.Cost(float64(a.Mean)), c.Goal.Cost(float64(b.Mean))))
}

// compare computes the intervals of ranked configurations, and their gaps to the first one. The gaps are corrected for so many comparisons.
// One for each gap ensures that the true best configuration is called worse in at most 5% of sweeps, and one for each pair that no
// equal configuration is. pruned is the number of further configurations that early stopping eliminated.
func compare(list []*Setting, goal sweeps.Goal, comparisons, pruned int) {
	leader, candidates := list[0], 1+pruned
	leader.leader = true
	for _, s := range list[1:] {
		s.Behind = NullFloat(goal.Cost(float64(s.Mean)) - goal.Cost(float64(leader.Mean)))
		// A mean of survivors is too good. It can show that a configuration is worse, but not that it is better.
		if !leader.survivors {
			s.BehindCI = NullFloat(gap(s, leader).Half(comparisons))
		}
		if s.Rival = !(s.Behind > s.BehindCI); s.Rival {
			candidates++
		}
		s.CI = s.interval(1)
	}
	// The leader was selected for its mean (the winner's curse), so its interval must hold together with those of its rivals.
	leader.CI = leader.interval(candidates)
}

// interval returns half the width of the confidence interval of the mean, which is one of several.
func (s *Setting) interval(among int) NullFloat {
	switch {
	case s.survivors:
		return NullFloat(math.NaN())
	case s.noise.identical() || len(s.parts) > 0 && s.parts[0].noise.identical():
		return 0
	}
	return NullFloat(sum(term{s, 1}).Half(among))
}
