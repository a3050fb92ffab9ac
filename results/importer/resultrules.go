package importer

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"swath/sweeps"
	"swath/sweeps/spec"
)

// An export has each trial's results and its curves, but not the sweep file, which may say that a result is the mean of the
// last values of its curve. The rule is recovered from the data here, so that an imported sweep has the same results and the
// same ranking as the exported one.

// inferResultRules returns the rule of each metric of an export that does not count by its best value, and a warning for each
// metric that follows no rule.
func (t *table) inferResultRules(columns []column, goals []spec.RankingGoal) (rules map[string]sweeps.Aggregation, notes []string) {
	if !t.exported {
		return nil, nil
	}
	rules = map[string]sweeps.Aggregation{}
	for _, c := range columns {
		if c.role != roleMetric {
			continue
		}
		switch rule, ok := inferResultRule(t.exportedResults(columns, c, goals)); {
		case !ok:
			notes = append(notes, fmt.Sprintf("the exported results of %s differ from its curves, and the curves are used\n"+
				"hint: to keep the results without the curves, import the trials file alone", c.name))
		case !rule.UsesBestValue():
			rules[c.name] = rule
		}
	}
	return rules, notes
}

// exportedResult is a metric of a finished trial, as it was exported.
type exportedResult struct {
	goal       sweeps.Goal // empty if it is not known
	curve      []sweeps.Point
	last, best float64
	hasBest    bool // only objectives have a best value
}

func (t *table) exportedResults(columns []column, metric column, goals []spec.RankingGoal) (found []exportedResult) {
	var goal sweeps.Goal
	if i := slices.IndexFunc(goals, func(g spec.RankingGoal) bool { return g.Metric == metric.name }); i >= 0 {
		goal = goals[i].Goal
	}
	stateColumn := slices.IndexFunc(columns, func(c column) bool { return c.role == roleState })
	bestColumn := slices.IndexFunc(columns, func(c column) bool { return c.role == roleBest && c.name == metric.name })
	for i, row := range t.rows {
		r := exportedResult{goal: goal, curve: t.curve(i, metric.unprefixedName)}
		last, ok := asNumber(row[metric.index])
		isUnfinished := stateColumn >= 0 && textOf(row[stateColumn]) != string(sweeps.TrialFinished)
		if !ok || len(r.curve) == 0 || isUnfinished {
			continue
		}
		r.last = last
		if bestColumn >= 0 {
			r.best, r.hasBest = asNumber(row[bestColumn])
			r.hasBest = r.hasBest && !math.IsNaN(r.best) // that of an unranked trial says nothing about the rule
		}
		found = append(found, r)
	}
	return found
}

// inferResultRule returns the simplest rule that gives all the results.
func inferResultRule(results []exportedResult) (sweeps.Aggregation, bool) {
	explainsAll := func(rule sweeps.Aggregation) bool {
		return !slices.ContainsFunc(results, func(r exportedResult) bool { return !r.matchesRule(rule) })
	}
	if best := (sweeps.Aggregation{}); explainsAll(best) {
		return best, true
	}
	longest := 0
	for _, r := range results {
		longest = max(longest, len(r.curve))
	}
	excluded := make([]bool, longest+1)
	for _, r := range results {
		r.markMismatchedWindowSizes(excluded)
	}
	for last := 1; last <= longest; last++ {
		if excluded[last] {
			continue
		}
		rule := sweeps.Aggregation{Last: last}
		if last == longest && last > 1 {
			rule.Last = sweeps.AllValues
		}
		if explainsAll(rule) {
			return rule, true
		}
	}
	return sweeps.Aggregation{}, false
}

// markMismatchedWindowSizes marks each n for which the mean of the last n values is clearly not the result. It takes one pass, whereas
// applying every rule would take quadratic time in the length of the curve.
func (r exportedResult) markMismatchedWindowSizes(excluded []bool) {
	sum, size := 0.0, 0.0
	for n := 1; n < len(excluded); n++ {
		if n <= len(r.curve) {
			v := r.curve[len(r.curve)-n].Value
			sum += v
			size = max(size, math.Abs(v))
		}
		if math.Abs(sum/float64(min(n, len(r.curve)))-r.last) > 1e-9*size {
			excluded[n] = true
		}
	}
}

func (r exportedResult) matchesRule(rule sweeps.Aggregation) bool {
	same := func(a, b float64) bool { return cmp.Compare(a, b) == 0 } // NaN equals NaN
	s := sweeps.Summary{}.Add(r.curve[len(r.curve)-1])
	if rule.UsesBestValue() {
		s = sweeps.Summary{}
		for _, p := range r.curve {
			s = s.Add(p)
		}
	}
	s = rule.Apply(s, r.curve)
	// The last value of a curve that only gets worse is an extreme too, but not the best one.
	isBest := (r.goal != sweeps.Maximize && same(s.Min, r.best)) || (r.goal != sweeps.Minimize && same(s.Max, r.best))
	return same(s.Last, r.last) && (!r.hasBest || isBest)
}
