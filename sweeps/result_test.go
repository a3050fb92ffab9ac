package sweeps

import "testing"

func TestResultComesFromOneStep(t *testing.T) {
	acc, recall := Objective{"acc", Maximize}, Objective{"recall", Maximize}
	sparse := MetricConstraints{{Metric: "sparsity", Least: true, Bound: 0.9}}
	type curves map[string]map[int64]float64 // values by step
	for name, c := range map[string]struct {
		rule   ResultRule
		series curves
		value  float64
		step   int64
	}{
		"the best step": {ResultRule{Goals: []Objective{acc}}, curves{"acc": {1: 5, 2: 9, 3: 6}}, 9, 2},
		"the best feasible step": {
			ResultRule{Goals: []Objective{acc}, MetricConstraints: sparse}, curves{"acc": {1: 9, 2: 7, 3: 6}, "sparsity": {1: 0.1, 2: 0.9, 3: 0.9}}, 7, 2,
		},
		"a constraint keeps its value until the next one": {
			ResultRule{Goals: []Objective{acc}, MetricConstraints: sparse}, curves{"acc": {1: 9, 3: 8, 5: 6}, "sparsity": {2: 0.9, 5: 0.95}}, 8, 3,
		},
		"the constraint is met after the last value": {
			ResultRule{Goals: []Objective{acc}, MetricConstraints: sparse}, curves{"acc": {1: 9, 2: 6}, "sparsity": {1: 0.1, 3: 0.9}}, 6, 2,
		},
		"a value that is reported once applies to all steps": {
			ResultRule{Goals: []Objective{acc}, MetricConstraints: sparse}, curves{"acc": {1: 9, 2: 6}, "sparsity": {2: 0.9}}, 9, 1,
		},
		"an infeasible trial keeps its best value": {
			ResultRule{Goals: []Objective{acc}, MetricConstraints: sparse}, curves{"acc": {1: 7, 2: 9, 3: 6}, "sparsity": {1: 0.9, 2: 0.1, 3: 0.1}}, 9, 2,
		},
		"a stated rule decides": {
			ResultRule{Goals: []Objective{acc}, MetricConstraints: sparse, Aggregations: map[string]Aggregation{"acc": {2}}},
			curves{"acc": {1: 9, 2: 8, 3: 6}, "sparsity": {1: 0.9, 2: 0.1, 3: 0.9}}, 7, 3,
		},
		"two curves":          {ResultRule{Goals: []Objective{acc, recall}}, curves{"acc": {1: 9, 2: 6}, "recall": {1: 1, 2: 5}}, 6, 2},
		"a curve and a value": {ResultRule{Goals: []Objective{acc, recall}}, curves{"acc": {1: 9, 2: 6}, "recall": {2: 5}}, 9, 1},
	} {
		metrics, points := map[string]Summary{}, map[string][]Point{}
		for metric, values := range c.series {
			for step := range int64(6) {
				if v, has := values[step]; has {
					p := Point{Metric: metric, Step: step, Value: v}
					metrics[metric], points[metric] = metrics[metric].Add(p), append(points[metric], p)
				}
			}
		}
		err := c.rule.Apply(metrics, func(metric string) ([]Point, error) { return points[metric], nil })
		if value, step := metrics["acc"].Best(Maximize); err != nil || value != c.value || step != c.step {
			t.Errorf("%s: the result is %v at step %d, %v; want %v at step %d", name, value, step, err, c.value, c.step)
		}
	}
}
