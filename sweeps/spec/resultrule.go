package spec

import (
	"math"

	"go.yaml.in/yaml/v3"

	"swath/sweeps"
)

// Aggregation returns which values of a metric make a trial's result. The summaries in the records of ended trials already follow
// this rule; their series do not.
func (s *Spec) Aggregation(metric string) sweeps.Aggregation { return s.Aggregations()[metric] }

// Aggregations returns the rules of the metrics of which not the best value counts, by name.
func (s *Spec) Aggregations() (rules map[string]sweeps.Aggregation) {
	for _, r := range s.Metrics {
		if c := r.Aggregation(); !c.UsesBestValue() {
			if rules == nil {
				rules = map[string]sweeps.Aggregation{}
			}
			rules[r.Name] = c
		}
	}
	return rules
}

// ResultRule returns the rule that selects a trial's result from its series.
func (s *Spec) ResultRule() sweeps.ResultRule {
	return sweeps.ResultRule{Goals: s.Objectives(), MetricConstraints: s.MetricConstraints, Aggregations: s.Aggregations()}
}

// TargetForRunningTrials returns the sweep's target if a single value of a running trial reaches it, provided that the trial ends with a result.
// It is nil if only the ranking can decide, when a configuration's trials have ended.
func (s *Spec) TargetForRunningTrials() *float64 {
	if s.Target == nil {
		return nil
	}
	ranksTrials := s.Repeat <= 1 && s.GridSize(Average) == 1 && s.GridSize(Separate) == 1 && s.GridSize(Compared) == 1
	onlyObjectiveCounts := len(s.MetricConstraints) == 0 && len(s.Objectives()) <= 1 && s.Budget == nil
	// A derived value may change when a late input arrives.
	anyValueCounts := s.Aggregation(s.Objective.Name).UsesBestValue() && !s.IsDerived(s.Objective.Name)
	if ranksTrials && onlyObjectiveCounts && anyValueCounts {
		return s.Target
	}
	return nil
}

// GridSize returns how many combinations the parameters of a role have, without repeat. It is 0 if one of them is continuous.
func (s *Spec) GridSize(role Role) int64 {
	size := int64(1)
	if s.Space == nil {
		return size
	}
	for _, p := range s.Space.Parameters() {
		if r := s.RoleOf(p.Name); r.Role == role && r.Follows == "" {
			size *= p.Size
		}
	}
	return size
}

// decodeLast decodes the key last of a metric: a boolean, or the number of final values whose mean counts.
func (d *decoder) decodeLast(n *yaml.Node, rule *sweeps.MetricRule) {
	var v any
	if n.Kind == yaml.ScalarNode {
		v, _ = parseScalar(n)
	}
	switch v := sweeps.IntIfIntegral(v).(type) {
	case bool:
		rule.Last, rule.Confirmed = v, !v
	case int64:
		window, _ := d.decodeInt(n, "last", 1, math.MaxInt32)
		rule.Window = int(window)
	default:
		d.errorf(n, "last must be true, false or the number of final values to average, not %s", describeNode(n))
	}
}
