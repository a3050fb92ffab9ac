package analysis

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"gonum.org/v1/gonum/stat/distuv"

	"swath/results"
	"swath/sweeps"
)

// Setting is one combination of parameters with the results of its trials, which differ in nothing but the seed.
type Setting struct {
	Name   string        `json:"name"`   // by the parameters in which settings differ: "lr 0.1, width 64"
	Params sweeps.Params `json:"params"` // without the seed
	Trials []int64       `json:"trials"` // the indices of all its trials
	// Count is the number of trials whose value counts. The others run, were stopped early, diverged or failed.
	Count    int `json:"count"`
	Stopped  int `json:"stopped,omitempty"`
	Diverged int `json:"diverged,omitempty"`
	Failed   int `json:"failed,omitempty"`
	// Mean is that of the values that count, and CI half of its 95 % confidence interval.
	Mean NullFloat `json:"mean"`
	CI   NullFloat `json:"ci"`
	// Behind says by how much the best setting is better, and BehindCI is half the interval of this difference. All such intervals
	// hold together in 95 % of cases. Rival says that the setting may be as good as the best one.
	Behind   NullFloat `json:"behind"`
	BehindCI NullFloat `json:"behind_ci"`
	Rival    bool      `json:"rival"`
	Over     int       `json:"over,omitempty"` // trials that break a limit on results
	// Goals has the mean of each metric with a goal, if the sweep has several.
	Goals map[string]NullFloat `json:"goals,omitempty"`
	Time  time.Duration        `json:"-"` // the mean duration of the trials that count

	values    []float64            // whose mean counts
	goals     map[string][]float64 // the values of each metric in Goals
	parts     []*Setting           // of a group, if only their seeds are chance
	violation float64
}

// Values are the numbers whose mean counts: of the trials, or of the settings in a group.
func (s *Setting) Values() []float64 { return s.values }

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

// settings groups the trials by their setting, the best first.
func (c *Conclusion) settings(rows []results.Row) (list []*Setting) {
	place := make(map[string]*Setting, len(rows))
	for i := range rows {
		r := &rows[i]
		key := r.Params.Setting()
		s := place[key]
		if s == nil {
			s = &Setting{Params: r.Params.WithoutSeed(), goals: map[string][]float64{}}
			place[key], list = s, append(list, s)
		}
		s.Trials = append(s.Trials, r.Index)
		v, ok := c.value(r)
		switch {
		case r.Diverged(c.Metric) || r.Class == sweeps.ClassDiverged:
			s.Diverged++
			continue
		case r.State == sweeps.TrialFailed:
			s.Failed++
			continue
		case r.Stopped():
			s.Stopped++
			if !c.Short {
				continue
			}
		}
		if !ok {
			continue
		}
		s.values, s.Count = append(s.values, v), s.Count+1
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
	return list
}

// finish computes the means, once all trials are known.
func (s *Setting) finish() {
	slices.Sort(s.Trials) // rows may be in any order
	mean, _, _ := results.Interval(s.values)
	s.Mean, s.CI, s.Behind, s.BehindCI = NullFloat(mean), NullFloat(math.NaN()), NullFloat(math.NaN()), NullFloat(math.NaN())
	s.Time /= time.Duration(max(s.Count, 1))
	for name, values := range s.goals {
		if s.Goals == nil {
			s.Goals = map[string]NullFloat{}
		}
		mean, _, _ := results.Interval(values)
		s.Goals[name] = NullFloat(mean)
	}
}

// order puts the best settings first.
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

// noise is how much the seeds of a setting differ. It is estimated from all settings together, unless they clearly differ in
// it: then each setting has its own.
type noise struct {
	deviation, freedom float64
	own                bool
	// least is the deviation that rounding alone gives. Two rounded numbers are often equal by chance, which does not make them certain.
	least float64
}

func noiseOf(list []*Setting) (n noise) {
	squares := 0.0
	for _, s := range list {
		if more := float64(len(s.values) - 1); more > 0 {
			_, sd, _ := results.Interval(s.values)
			squares += sd * sd * more
			n.freedom += more
		}
	}
	n.deviation = math.Sqrt(squares / n.freedom)
	n.own = levene(list) < chance
	n.least = rounded(list)
	return n
}

// rounded returns the standard deviation of the error of numbers with as many decimals as the values have.
func rounded(list []*Setting) float64 {
	places := 0
	for _, s := range list {
		for _, v := range s.values {
			_, decimals, _ := strings.Cut(strconv.FormatFloat(v, 'f', -1, 64), ".")
			places = max(places, len(decimals))
		}
	}
	return math.Pow10(-places) / math.Sqrt(12)
}

// levene returns how probable it is by chance that the settings differ so much in their deviation: Levene's test, with medians.
func levene(list []*Setting) float64 {
	var all, groups []float64 // the distances from the medians, and their mean in each setting
	within, between := 0.0, 0.0
	for _, s := range list {
		if len(s.values) < 3 { // two values are equally far from their median, which says nothing about chance
			continue
		}
		var distances []float64
		median := results.Quantile(s.values, 0.5)
		for _, v := range s.values {
			distances = append(distances, math.Abs(v-median))
		}
		mean, sd, _ := results.Interval(distances)
		within += sd * sd * float64(len(distances)-1)
		all, groups = append(all, distances...), append(groups, mean)
		between += mean * mean * float64(len(distances))
	}
	mean, _, _ := results.Interval(all)
	between -= mean * mean * float64(len(all))
	k, n := float64(len(groups)), float64(len(all))
	if k < 2 || !(within > 0) {
		return 1
	}
	return distuv.F{D1: k - 1, D2: n - k}.Survival(max(0, between) / (k - 1) / within * (n - k))
}

// weighed is a setting's mean in a sum of means.
type weighed struct {
	*Setting
	weight float64
}

// half returns half the width of the 95 % confidence interval of a sum of means; NaN if no setting has several seeds. Several intervals
// hold together, as those of [results.CriticalT].
func (n noise) half(intervals int, sum ...weighed) float64 {
	var errs, freedoms []float64
	for i := 0; i < len(sum); i++ {
		s := sum[i]
		for _, part := range s.parts {
			sum = append(sum, weighed{part, s.weight / float64(len(s.parts))})
		}
		if s.parts != nil {
			continue
		}
		deviation, freedom := n.deviation, n.freedom
		if n.own {
			_, deviation, _ = results.Interval(s.values)
			freedom = float64(len(s.values) - 1)
		}
		if deviation < n.least {
			deviation = n.least
		}
		errs, freedoms = append(errs, s.weight*s.weight*deviation*deviation/float64(len(s.values))), append(freedoms, freedom)
	}
	if n.own {
		return welch(intervals, errs, freedoms)
	}
	all := 0.0
	for _, v := range errs {
		all += v
	}
	return results.CriticalT(n.freedom, intervals) * math.Sqrt(all)
}

// welch returns half the width of the confidence interval of a sum, whose parts have these squared standard errors and degrees of freedom.
func welch(intervals int, errs, freedoms []float64) float64 {
	all, rest := 0.0, 0.0
	for i, v := range errs {
		all += v
		if v > 0 || !(freedoms[i] > 0) {
			rest += v * v / freedoms[i]
		}
	}
	if all == 0 && rest == 0 {
		return 0
	}
	return results.CriticalT(all*all/rest, intervals) * math.Sqrt(all)
}

// compare compares the settings with the best one. Intervals are as wide as makes all comparisons hold together. So the setting that is
// truly the best is called worse in less than 5 % of sweeps, however many settings there are.
func (n noise) compare(list []*Setting, goal sweeps.Goal) {
	measured := n
	measured.least = 0 // the mean of equal numbers is shown as it is
	for i, s := range list {
		s.CI = NullFloat(measured.half(1, weighed{s, 1}))
		if i > 0 {
			s.Behind = NullFloat(goal.Cost(float64(s.Mean)) - goal.Cost(float64(list[0].Mean)))
			s.BehindCI = NullFloat(n.half(len(list)-1, weighed{s, 1}, weighed{list[0], -1}))
			s.Rival = !(s.Behind > s.BehindCI)
		}
	}
}
