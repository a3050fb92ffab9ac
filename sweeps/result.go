package sweeps

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// ResultRule says which values of a trial's series are its result. They all come from one step, so that they describe a model that existed.
type ResultRule struct {
	Goals             []Objective
	MetricConstraints MetricConstraints
	Aggregations      map[string]Aggregation // the rules that the sweep file states, by metric
}

// Equal reports whether two rules give the same summaries for all series.
func (r ResultRule) Equal(other ResultRule) bool {
	goalsMatter := len(r.MetricConstraints) > 0 || max(len(r.Goals), len(other.Goals)) > 1
	return maps.Equal(r.Aggregations, other.Aggregations) && slices.Equal(r.MetricConstraints, other.MetricConstraints) &&
		(slices.Equal(r.Goals, other.Goals) || !goalsMatter)
}

// Apply changes the summaries of an ended attempt so that the best value of each objective is its result:
//
//   - A stated rule decides for its metric.
//   - If several objectives are curves, their last values count.
//   - If one is a curve, its best step that satisfies the constraints counts. The last values decide whether the trial is feasible at all.
//
// read returns the points of a metric. It is called only if the summaries are not enough.
func (r ResultRule) Apply(metrics map[string]Summary, read func(metric string) ([]Point, error)) error {
	for name, rule := range r.Aggregations {
		summary, has := metrics[name]
		if !has {
			continue
		}
		var points []Point
		if rule.Last != 1 && summary.Count > 1 {
			var err error
			if points, err = read(name); err != nil {
				return err
			}
		}
		metrics[name] = rule.Apply(summary, points)
	}
	// Resource usage is sampled on a clock of its own, so its steps are not those of training.
	isCurve := func(metric string) bool { return metrics[metric].Count > 1 && !IsUsage(metric) }
	curveGoals := slices.DeleteFunc(slices.Clone(r.Goals), func(o Objective) bool { return !isCurve(o.Name) })
	if len(curveGoals) > 1 {
		for _, o := range curveGoals {
			metrics[o.Name] = Aggregation{Last: 1}.Apply(metrics[o.Name], nil)
		}
		return nil
	}

	// At most one objective is a curve. Its best step changes only if a constrained metric is a curve, too, and the trial ends feasible.
	curveConstraints := slices.DeleteFunc(slices.Clone(r.MetricConstraints), func(l MetricConstraint) bool { return !isCurve(l.Metric) || !r.Aggregations[l.Metric].UsesBestValue() })
	if len(curveGoals) == 0 || len(curveConstraints) == 0 || r.MetricConstraints.Violation((&Trial{Metrics: metrics}).LastValue) > 0 {
		return nil
	}
	objective, summary := curveGoals[0], metrics[curveGoals[0].Name]
	if summary.Min == summary.Max || math.IsNaN(summary.Min) { // a stated rule or the script has chosen the value
		return nil
	}
	var points []Point
	names := []string{objective.Name}
	for _, l := range curveConstraints {
		names = append(names, l.Metric)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		series, err := read(name)
		if err != nil {
			return err
		}
		for _, p := range series {
			p.Metric = name
			points = append(points, p)
		}
	}
	value, step := bestFeasible(objective, curveConstraints, points)
	if !objective.Goal.Better(value, summary.Last) && value != summary.Last { // the last values are known to be feasible
		value, step = summary.Last, summary.LastStep
	}
	if objective.Goal == Maximize {
		summary.Max, summary.MaxStep = value, step
	} else {
		summary.Min, summary.MinStep = value, step
	}
	metrics[objective.Name] = summary
	return nil
}

// bestFeasible returns the objective's best value at a step that satisfies the constraints; NaN if there is none. At each step, a
// constrained metric has its latest value at or before it. Only the objective's own steps count, because an older value of it may be of a
// model that violated the constraints.
func bestFeasible(objective Objective, limits MetricConstraints, points []Point) (best float64, step int64) {
	slices.SortStableFunc(points, func(a, b Point) int { return cmp.Compare(a.Step, b.Step) })
	latest := map[string]float64{}
	value := func(metric string) float64 {
		if v, has := latest[metric]; has {
			return v
		}
		return math.NaN()
	}
	best = math.NaN()
	for i, p := range points {
		if !p.Partial {
			latest[p.Metric] = p.Value
		}
		if i+1 < len(points) && points[i+1].Step == p.Step {
			continue
		}
		if limits.Violation(value) == 0 && objective.Goal.Better(value(objective.Name), best) {
			best = value(objective.Name)
			step = p.Step
		}
		delete(latest, objective.Name)
	}
	return best, step
}
