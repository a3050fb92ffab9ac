package spec

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"swath/internal/suggest"
	"swath/sweeps"
)

// decodeMetric decodes the sweep's objective and the value to reach, and returns where the name stands. For a sweep that
// does not search, mistakes are only warnings, because W&B runs such a sweep.
func (d *decoder) decodeMetric(n *yaml.Node, isAdaptive bool) (o sweeps.Objective, targetValue *float64, at position) {
	o = sweeps.Objective{Goal: sweeps.Minimize}
	at = positionOf(n)
	if n.Kind == yaml.ScalarNode && !isAdaptive {
		o.Name, _ = d.decodeNonEmptyString(n, "metric")
		return o, targetValue, at
	}
	if n.Kind == yaml.SequenceNode && !isAdaptive {
		d.warnf(n, "metric is a list, so the sweep has no objective; hint: write metric: {name: loss, goal: minimize}")
		return o, targetValue, at
	}
	if n.Kind == yaml.ScalarNode {
		hint := GoalChoices(n.Value)
		if goal := cmp.Or(d.foreignGoal, sweeps.InferGoal(n.Value)); goal != "" {
			hint = fmt.Sprintf("write metric: {name: %s, goal: %s}", formatInline(n), goal)
		}
		d.errorf(n, "metric must have a name and a goal; hint: %s", hint)
		return o, targetValue, at
	}
	entries, ok := d.decodeMapping(n, "metric")
	if !ok {
		return o, targetValue, at
	}
	hasName := false
	for _, e := range entries {
		mistakes := len(d.errs)
		switch e.key {
		case "name":
			hasName = true
			if isNull(e.value) {
				d.warnf(e.at, "metric has no name, so the sweep has no objective")
				continue
			}
			o.Name, _ = d.decodeNonEmptyString(e.value, "the metric's name")
			at = positionOf(e.value)
			if !isAdaptive {
				d.downgradeToWarnings(mistakes, "the sweep has no objective: ")
			}
		case "goal":
			if !isNull(e.value) {
				o.Goal = d.decodeGoal(e.value)
			}
		case "impute", "impute_while_running":
			if text, _ := d.decodeString(e.value, "metric."+e.key); text != "worst" && text != "false" {
				d.warnf(e.at, "metric.%s has no effect: a failed trial counts as the worst result, and a running trial as the model's prediction", e.key)
			}
		case "target":
			if target, ok := d.decodeNumber(e.value, "metric.target"); ok {
				targetValue = &target.f
			}
			if !isAdaptive {
				d.downgradeToMistakes(mistakes, "the sweep has no target: ")
			}
		case "expr", "last", "mean": // see decodeObjectiveRule
		case "pattern":
			d.errorf(e.at, "pattern belongs in metrics, not in metric; hint: write metrics: [{name: %s, pattern: …}]", cmp.Or(o.Name, "loss"))
		default:
			if slices.Contains(goalKeys, e.key) && parseForeignGoal(e) != "" {
				name := cmp.Or(valueOf(entries, "name"), parseNode("NAME"))
				d.warnf(e.at, "metric.%s has no effect; hint: write metric: {name: %s, goal: %s}", e.key, formatInline(name), parseForeignGoal(e))
				continue
			}
			near := suggest.Closest(e.key, metricKeys)
			hasName = hasName || near == "name"
			if near == "" {
				d.warnf(e.at, "metric.%s has no effect; hint: the keys of metric are name, goal, target, last, mean and expr", e.key)
				continue
			}
			d.reportUnknownKey(e, "metric", metricKeys)
			if !isAdaptive && valueOf(entries, near) == nil {
				d.downgradeToMistakes(mistakes, "")
			} else if !isAdaptive {
				d.downgradeToWarnings(mistakes, "")
			}
		}
	}
	if !hasName && !isAdaptive {
		d.warnf(n, "metric has no name, so the sweep has no objective; hint: write metric: {name: loss, goal: %s}", o.Goal)
	} else if !hasName {
		d.errorf(n, "metric has no name; hint: specify the metric to optimize, as in metric: {name: loss, goal: minimize}")
	}
	return o, targetValue, at
}

var (
	objectiveRuleKeys = []string{"last", "mean", "expr"}
	metricKeys        = append([]string{"name", "goal", "target"}, objectiveRuleKeys...)
)

// decodeObjectiveRule adds the keys under metric that say which value counts to the file's metrics, as if they were an entry there.
func (d *decoder) decodeObjectiveRule(s *Spec, n *yaml.Node) {
	if n.Kind != yaml.MappingNode || s.Objective.Name == "" {
		return
	}
	mistakes, warnings := len(d.errs), len(d.warnings)
	entries, _ := d.decodeMapping(n, "metric")
	d.errs, d.warnings = d.errs[:mistakes], d.warnings[:warnings] // decodeMetric has reported them
	entries = slices.DeleteFunc(entries, func(e entry) bool { return e.key != "name" && !slices.Contains(objectiveRuleKeys, e.key) })
	if len(entries) < 2 { // only the name
		return
	}
	rule := d.decodeRuleEntries(n, entries)
	i := slices.IndexFunc(s.Metrics, func(r sweeps.MetricRule) bool { return r.Name == rule.Name })
	if i < 0 {
		s.Metrics = append(slices.Clip(s.Metrics), rule)
		return
	}

	// The objective is also listed under metrics, so the two entries are merged. An expr under metric has just added the last derived metric.
	earlierDerived := d.derivedMetrics[:max(len(d.derivedMetrics)-1, 0)]
	isDefined := s.Metrics[i].Pattern != "" || slices.ContainsFunc(earlierDerived, func(m *derivedMetric) bool { return m.name == rule.Name })
	isDefinedTwice := isDefined && valueOf(entries, "expr") != nil
	isAggregatedTwice := !s.Metrics[i].Aggregation().UsesBestValue() && !rule.Aggregation().UsesBestValue() && !(rule.Mean && s.Metrics[i].Mean)
	switch {
	case isDefinedTwice || isAggregatedTwice:
		d.errorf(n, "metric %q has a rule under both metric and metrics; hint: keep one", rule.Name)
	case !rule.Aggregation().UsesBestValue():
		s.Metrics[i].Last, s.Metrics[i].Mean, s.Metrics[i].Window = rule.Last, rule.Mean, rule.Window
	case rule.Confirmed:
		s.Metrics[i].Confirmed = true
	}
}

// defaultGoal returns the goal to write for a metric whose goal is missing.
func defaultGoal(metric string) sweeps.Goal { return cmp.Or(sweeps.InferGoal(metric), sweeps.Minimize) }

func (d *decoder) decodeGoal(n *yaml.Node) sweeps.Goal {
	name, ok := d.decodeString(n, "goal")
	if !ok {
		return sweeps.Minimize
	}
	g := cmp.Or(nearestGoal(name), sweeps.Minimize)
	if !strings.EqualFold(name, string(g)) {
		d.warnf(n, "goal %q is read as %s; hint: write minimize or maximize", shorten(name), g)
	}
	return g
}

var everyMetric = []sweeps.MetricRule{{Name: sweeps.EveryMetric}}

// decodeMetrics decodes the rules for reading metrics off a program's output.
func (d *decoder) decodeMetrics(n *yaml.Node) []sweeps.MetricRule {
	if n.Kind == yaml.ScalarNode && n.Value == "all" {
		return everyMetric
	}
	if n.Kind != yaml.SequenceNode {
		d.errorf(n, "metrics must be all, or a list of names, or of {name: …, pattern: …}, not %s", describeNode(n))
		return nil
	}
	var out []sweeps.MetricRule
	for _, item := range n.Content {
		item = resolveAlias(item)
		rule := sweeps.MetricRule{}
		if item.Kind == yaml.ScalarNode {
			rule.Name, _ = d.decodeNonEmptyString(item, "a metric's name")
			if rule.Name == "all" {
				rule.Name = sweeps.EveryMetric
			}
		} else {
			rule = d.decodeMetricRule(item)
		}
		for _, other := range out {
			if other.Name == rule.Name && rule.Name != "" {
				d.errorf(item, "metric %q is listed twice; hint: keep one", rule.Name)
			}
		}
		out = append(out, rule)
	}
	return out
}

func (d *decoder) decodeMetricRule(n *yaml.Node) (rule sweeps.MetricRule) {
	entries, ok := d.decodeMapping(n, "a metric")
	if !ok {
		return rule
	}
	return d.decodeRuleEntries(n, entries)
}

// decodeRuleEntries decodes the entries of the mapping n.
func (d *decoder) decodeRuleEntries(n *yaml.Node, entries []entry) (rule sweeps.MetricRule) {
	named := false
	var formula *yaml.Node
	for _, e := range entries {
		switch e.key {
		case "name":
			named = true
			rule.Name, _ = d.decodeNonEmptyString(e.value, "a metric's name")
		case "pattern", "read":
			if rule.Pattern != "" {
				d.errorf(e.at, "metric %q has both read and pattern; hint: keep one", rule.Name)
			}
			decode := d.decodePattern
			if e.key == "read" {
				decode = d.decodeReadTemplate
			}
			rule.Pattern = decode(e.value)
		case "expr":
			formula = e.value
		case "last":
			d.decodeLast(e.value, &rule)
		case "mean":
			rule.Mean = d.decodeBool(e.value, "mean")
		case "goal":
			if !isNull(e.value) {
				rule.Goal = d.decodeGoal(e.value)
			}
		case "threshold":
			d.warnf(e.at, "the metric's threshold has no effect: any trial can be among the best")
		default:
			if slices.Contains(goalKeys, e.key) && parseForeignGoal(e) != "" {
				d.errorf(e.at, "unknown key %q in a metric; hint: replace it with goal: %s", e.key, parseForeignGoal(e))
				continue
			}
			d.reportUnknownKey(e, "a metric", []string{"name", "read", "pattern", "expr", "last", "mean", "goal"})
		}
	}
	if (rule.Last || rule.Window > 0) && rule.Mean {
		d.errorf(n, "metric %q has both last and mean; hint: keep one", rule.Name)
	}
	if !named {
		d.errorf(n, "the metric has no name; hint: write {name: loss, pattern: '…'}")
	}
	switch {
	case formula == nil || rule.Name == "": // not derived, or already reported
	case rule.Pattern != "":
		d.errorf(n, "metric %q is both read and computed; hint: give the input another name, in an entry of its own", rule.Name)
	default:
		if x := d.decodeExpression(formula, fmt.Sprintf("metric %q", rule.Name)); x != nil {
			d.derivedMetrics = append(d.derivedMetrics, &derivedMetric{expression: x, name: rule.Name})
		}
	}
	return rule
}

// decodeReadTemplate decodes a printed line with {} in place of the value.
func (d *decoder) decodeReadTemplate(n *yaml.Node) string {
	s, ok := d.decodeString(n, "read")
	if ok && strings.Count(s, "{}") != 1 {
		d.errorf(n, "read must be a line of the output with {} in place of the value, and # in place of any other number, as in 'loss of # images: {}'")
		ok = false
	}
	if !ok {
		return ""
	}
	return sweeps.ReadTemplateToPattern(s)
}

func (d *decoder) decodePattern(n *yaml.Node) string {
	s, ok := d.decodeString(n, "pattern")
	if !ok {
		return ""
	}
	re, err := regexp.Compile(s)
	switch {
	case err != nil:
		d.errorf(n, "pattern is not a regular expression (RE2): %s", strings.TrimPrefix(err.Error(), "error parsing regexp: "))
	case re.NumSubexp() == 0:
		d.errorf(n, "pattern has no group for the number; hint: put the number in parentheses, as in 'loss is ([-+.0-9eE]+)'")
	}
	return s
}
