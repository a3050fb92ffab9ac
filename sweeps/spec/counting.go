package spec

import (
	"math"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// Counting returns which values of a metric make a trial's result. The summaries in the records of ended trials already follow
// this rule; their series do not.
func (s *Spec) Counting(metric string) sweeps.Counting { return s.Countings()[metric] }

// Countings returns the rules of the metrics of which not the best value counts, by name.
func (s *Spec) Countings() (rules map[string]sweeps.Counting) {
	for _, r := range s.Metrics {
		if c := r.Counting(); !c.Best() {
			if rules == nil {
				rules = map[string]sweeps.Counting{}
			}
			rules[r.Name] = c
		}
	}
	return rules
}

// last decodes the key last of a metric: a boolean, or the number of final values whose mean counts.
func (d *decoder) last(n *yaml.Node, rule *sweeps.MetricRule) {
	var v any
	if n.Kind == yaml.ScalarNode {
		v, _ = scalar(n)
	}
	switch v := sweeps.Whole(v).(type) {
	case bool:
		rule.Last = v
	case int64:
		window, _ := d.whole(n, "last", 1, math.MaxInt32)
		rule.Window = int(window)
	default:
		d.errorf(n, "last must be true, false or the number of final values to average, not %s", describe(n))
	}
}
