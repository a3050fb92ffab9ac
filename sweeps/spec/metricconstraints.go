package spec

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
	"go.yaml.in/yaml/v3"

	"swath/internal/lazyregexp"
	"swath/sweeps"
)

// This file decodes metric constraints: constraints that name a metric, and W&B's metric_constraints.

// metricsGroup is the name under which a constraint reaches every metric, as in metrics.latency_ms <= 10. Filters of results
// spell metrics in the same way.
const metricsGroup = "metrics"

// extractMetricConstraints takes the metric constraints out of a list of constraints, and returns the constraints on points. A name is a
// metric if the file lists it, if swath measures it, or if it stands behind metrics. A name of a parameter is always the parameter.
func (d *decoder) extractMetricConstraints(s *Spec, list []*expression) (onParameters []*expression) {
	for _, x := range list {
		tree, err := catchPanic(func() (*parser.Tree, error) { return parser.Parse(x.source) })
		if err != nil { // compileExpressions reports it
			onParameters = append(onParameters, x)
			continue
		}
		names := pathCollector{}
		ast.Walk(&tree.Node, names)
		metrics := map[ast.Node]string{}
		for node, path := range names {
			if name, isMetric := s.metricNamedByPath(path); isMetric {
				metrics[node] = name
			}
		}
		if len(metrics) == 0 {
			onParameters = append(onParameters, x)
			continue
		}
		found, ok := parseMetricComparisons(tree.Node, metrics)
		if !ok {
			d.errorAt(x.at, "%s is a metric constraint, so it must compare one metric with a number, as in latency_ms <= 10", x.subject)
			continue
		}
		s.metricConstraintSources = append(s.metricConstraintSources, x.source)
		d.addMetricConstraints(s, x.at, found)
	}
	return onParameters
}

// metricNamedByPath returns the metric that a path in an expression names.
func (s *Spec) metricNamedByPath(path []string) (name string, ok bool) {
	if path[0] == "$env" {
		path = path[1:]
	}
	if len(path) == 0 || slices.ContainsFunc(s.Space.params, func(p *param) bool { return p.path[0] == path[0] }) {
		return "", false
	}
	if path[0] == metricsGroup && len(path) > 1 {
		return strings.Join(path[1:], "."), true
	}
	name = strings.Join(path, ".")
	return name, s.NamesMetric(name) || sweeps.IsMeasurable(name)
}

// parseMetricComparisons reads comparisons of metrics with numbers, joined by "and".
func parseMetricComparisons(n ast.Node, metrics map[ast.Node]string) (list sweeps.MetricConstraints, ok bool) {
	binary, isBinary := n.(*ast.BinaryNode)
	if !isBinary {
		return nil, false
	}
	if binary.Operator == "and" || binary.Operator == "&&" {
		left, ok := parseMetricComparisons(binary.Left, metrics)
		right, rightOK := parseMetricComparisons(binary.Right, metrics)
		return append(left, right...), ok && rightOK
	}
	metric := binary.Left
	bound := binary.Right
	operator := binary.Operator
	if metrics[metric] == "" { // 10 >= latency means latency <= 10
		metric, bound = bound, metric
		operator = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<="}[operator]
	}
	constraint := sweeps.MetricConstraint{Metric: metrics[metric], Least: strings.HasPrefix(operator, ">"), Strict: !strings.HasSuffix(operator, "=")}
	value, err := catchPanic(func() (any, error) { return expr.Eval(bound.String(), map[string]any{}) })
	switch v := value.(type) {
	case int:
		constraint.Bound = float64(v)
	case float64:
		constraint.Bound = v
	default:
		return nil, false
	}
	known := slices.Contains([]string{"<", "<=", ">", ">="}, operator)
	return sweeps.MetricConstraints{constraint}, err == nil && known && constraint.Metric != "" && !math.IsNaN(constraint.Bound) && !math.IsInf(constraint.Bound, 0)
}

const measuredUnitsHint = "give a positive number without a unit: seconds for a time, and GiB for memory"

// addMetricConstraints adds limits to the spec, unless no result could keep them all.
func (d *decoder) addMetricConstraints(s *Spec, at position, list sweeps.MetricConstraints) {
	for _, l := range list {
		if sweeps.IsMeasurable(l.Metric) && !l.Least && l.Bound <= 0 { // a stored sweep may have it, and must stay readable
			d.submitErrors = append(d.submitErrors, newFileError(d.file, at, "no result can satisfy %s; hint: %s", l, measuredUnitsHint))
		}
		for _, other := range s.MetricConstraints {
			if other.Metric == l.Metric && other.Least != l.Least && other.RelativeExcess(l.Bound) > 0 {
				d.errorAt(at, "no result can satisfy both %s and %s; hint: change one of these constraints", other, l)
				return
			}
		}
		if s.Target != nil && l.Metric == s.Objective.Name && l.RelativeExcess(*s.Target) > 0 {
			d.errorAt(at, "a trial that reaches the target, %s %g, violates the constraint %s; hint: change the target or the constraint", l.Metric, *s.Target, l)
			return
		}
		s.MetricConstraints = append(s.MetricConstraints, l)
	}
}

// decodeMetricConstraints decodes W&B's metric constraints, such as "latency <= 100". W&B runs a sweep whatever they are, so mistakes
// are only warnings.
func (d *decoder) decodeMetricConstraints(s *Spec, n *yaml.Node) {
	for _, item := range itemsOf(n) {
		mistakes := len(d.errs)
		text, _ := d.decodeString(item, "an item of metric_constraints")
		at := strings.LastIndexAny(text, "<>") // a quoted name may have these signs
		if at > 0 {
			metric := constrainedMetric(text[:at])
			rest := text[at+1:]
			rest, isInclusive := strings.CutPrefix(rest, "=")
			bound, err := strconv.ParseFloat(strings.TrimSpace(rest), 64)
			if name, hasPrefix := strings.CutPrefix(metric, metricsGroup+"."); hasPrefix && sweeps.IsMeasurable(name) {
				d.warnf(item, "under metric_constraints, %s is a name that the script must report; hint: for swath's measurement, write %s", metric, name)
			}
			if err != nil && sweeps.IsMeasurable(metric) {
				d.errorf(item, "%q does not compare %s with a number; hint: %s", shorten(text), metric, measuredUnitsHint)
			}
			if err == nil && metric != "" && !math.IsNaN(bound) && !math.IsInf(bound, 0) {
				d.addMetricConstraints(s, positionOf(item), sweeps.MetricConstraints{{Metric: metric, Least: text[at] == '>', Strict: !isInclusive, Bound: bound}})
				d.downgradeToWarnings(mistakes, "the constraint has no effect: ")
				continue
			}
		}
		if len(d.errs) == mistakes {
			d.errorf(item, "%q does not compare a metric with a number, as in latency <= 100", shorten(text))
		}
		d.downgradeToWarnings(mistakes, "the constraint has no effect: ")
	}
}

// constrainedMetric returns the metric on the left side of a constraint. That is its literal name, or metrics["NAME"] as in other
// expressions. It is empty if the side has another comparison.
func constrainedMetric(side string) string {
	side = strings.TrimSpace(side)
	if m := indexedMetric().FindStringSubmatch(side); m != nil {
		doubleQuoted, singleQuoted := m[1], m[2]
		return doubleQuoted + singleQuoted // one is empty
	}
	if strings.ContainsAny(side, "<>") {
		return ""
	}
	return side
}

var indexedMetric = lazyregexp.New(`^metrics\[\s*(?:"([^"]*)"|'([^']*)')\s*\]$`)
