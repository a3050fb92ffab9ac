package results

import (
	"cmp"
	"strconv"
	"strings"

	"swath/sweeps"
)

// paretoFront finds the Pareto front: the trials that no other trial dominates. A trial dominates another one if it
// is as good in all keys and better in one.
type paretoFront struct {
	keys            []sortKey
	rankedFront     map[int64]bool // the trials of the front, if a ranking of configurations has determined it
	costs           [][]float64
	incompleteCount int // trials without a number for each key
	infeasibleCount int // trials that violate a metric constraint
}

// parseParetoFront parses the names in Question.Pareto. A metric counts by its stated goal, or else by the one that its name implies.
// Other numbers are minimized. A minus in front of a name always maximizes it.
func parseParetoFront(names string, a *Answer) (*paretoFront, error) {
	if strings.TrimSpace(names) == Goals {
		var goals []sweeps.Objective
		for _, name := range a.Fields.best.list {
			goals = append(goals, sweeps.Objective{Name: name, Goal: a.objectives.Goals[name]})
		}
		if len(goals) < 2 {
			return nil, invalidf("--pareto: fewer than two metrics have a goal in the sweep file\nhint: specify the columns to compare, as in --pareto=loss,duration_s")
		}
		return newParetoFront(goals), nil
	}
	f := &paretoFront{}
	order, err := ParseOrder(names, a.Fields)
	if err != nil {
		return nil, invalidf("--pareto: %w", err)
	}
	var directions []string
	for _, k := range order.keys {
		if !k.field.kind.isComparableTo(float) {
			return nil, invalidf("--pareto: %s is %s, not a number%s", k.field.name, k.field.kind, k.field.typeErrorNote)
		}
		metric := k.field.metricName()
		goal := a.objectives.Goals[metric]
		if isDeviation := strings.Contains(metric, "std"); !isDeviation {
			goal = cmp.Or(goal, sweeps.InferGoal(metric))
		}
		if k.descending {
			goal = sweeps.Maximize
		}
		k.descending = goal == sweeps.Maximize
		direction := string(cmp.Or(goal, sweeps.Minimize)) + "s " + k.field.name
		if goal == "" && metric != "" {
			direction += " (write -" + k.field.name + " to maximize it)"
		}
		directions = append(directions, direction)
		f.keys = append(f.keys, k)
	}
	if len(f.keys) < 2 {
		return nil, invalidf("--pareto: a Pareto front needs at least two columns, as in --pareto=loss,duration_s")
	}
	a.Hints = append(a.Hints, order.Hints()...)
	a.Hints = append(a.Hints, "the Pareto front "+strings.Join(directions, ", "))
	return f, nil
}

// newParetoFront finds the front of the best values of metrics.
func newParetoFront(goals []sweeps.Objective) *paretoFront {
	f := &paretoFront{}
	for _, o := range goals {
		f.keys = append(f.keys, ObjectiveOrder(o).keys...)
	}
	return f
}

// addIfEligible adds a trial that has all numbers and satisfies the constraints, unless it failed or was cancelled. It reports whether
// it added the trial.
func (f *paretoFront) addIfEligible(c Cursor) bool {
	if c.isFailedOrCancelled() {
		return false
	}
	if c.objectives.MetricConstraints.Violation(c.lastValue) > 0 {
		if len(c.violatedConstraints()) > 0 {
			f.infeasibleCount++
		}
		return false
	}
	costs := make([]float64, len(f.keys))
	for i, k := range f.keys {
		v := k.field.get(c)
		if !v.kind.isNumber() || v.isNaN() {
			f.incompleteCount++
			return false
		}
		costs[i] = v.float()
		if k.descending {
			costs[i] = -costs[i]
		}
	}
	if f.rankedFront != nil {
		costs = nil // equal costs put all of them on the front
		if !f.rankedFront[c.Index] {
			return false
		}
	}
	f.costs = append(f.costs, costs)
	return true
}

// nonDominatedPositions returns the trials on the front, by their position among the trials that were added.
func (f *paretoFront) nonDominatedPositions() []int {
	fronts := sweeps.ParetoFronts(f.costs, 1)
	f.costs = nil
	if len(fronts) == 0 {
		return nil
	}
	return fronts[0]
}

// hints mentions trials that cannot be compared.
func (f *paretoFront) hints() (notes []string) {
	if f == nil {
		return nil
	}
	if f.infeasibleCount > 0 {
		notes = append(notes, strconv.Itoa(f.infeasibleCount)+" trials violate a metric constraint, and were not compared")
	}
	if f.incompleteCount == 0 {
		return notes
	}
	var names []string
	for _, k := range f.keys {
		names = append(names, k.field.name)
	}
	return append(notes, strconv.Itoa(f.incompleteCount)+" trials have no value of "+strings.Join(names, " or ")+", and were not compared")
}

func setOf(indices []int64) map[int64]bool {
	set := make(map[int64]bool, len(indices))
	for _, i := range indices {
		set[i] = true
	}
	return set
}
