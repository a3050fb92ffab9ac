package spec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
	"go.yaml.in/yaml/v3"

	"swath/internal/bytesize"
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
		if err != nil { // expressions have no units, but they have strings
			tree, err = catchPanic(func() (*parser.Tree, error) { return parser.Parse(quantity().ReplaceAllString(x.source, `$1"$2"`)) })
		}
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
		found, err := parseMetricComparisons(tree.Node, metrics)
		if err != nil {
			d.errorAt(x.at, "%s %v", x.subject, err)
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

var errNoComparison = errors.New("is a metric constraint, so it must compare one metric with a number, as in latency_ms <= 10")

// parseMetricComparisons reads comparisons of metrics with numbers, joined by "and".
func parseMetricComparisons(n ast.Node, metrics map[ast.Node]string) (sweeps.MetricConstraints, error) {
	binary, isBinary := n.(*ast.BinaryNode)
	if !isBinary {
		return nil, errNoComparison
	}
	if binary.Operator == "and" || binary.Operator == "&&" {
		left, leftErr := parseMetricComparisons(binary.Left, metrics)
		right, rightErr := parseMetricComparisons(binary.Right, metrics)
		return append(left, right...), cmp.Or(leftErr, rightErr)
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
	if err != nil || constraint.Metric == "" || !slices.Contains([]string{"<", "<=", ">", ">="}, operator) {
		return nil, errNoComparison
	}
	switch v := value.(type) {
	case int:
		constraint.Bound = float64(v)
	case float64:
		constraint.Bound = v
	case string:
		constraint.Bound, err = parseQuantity(constraint.Metric, v)
	default:
		return nil, errNoComparison
	}
	if math.IsNaN(constraint.Bound) || math.IsInf(constraint.Bound, 0) {
		return nil, errNoComparison
	}
	return sweeps.MetricConstraints{constraint}, err
}

// quantity matches a number with a unit, as in 1h30m or 8 GiB. No unit starts with e or a, which leaves out 1e3 and "10 and".
var quantity = lazyregexp.New(`(^|[\s<>=(])([\d.]+ ?[b-df-zB-DF-Z][\w.]*)`)

// parseQuantity converts a bound with a unit to the unit of a measured metric: seconds or GiB.
func parseQuantity(metric, text string) (float64, error) {
	hint := "write a number, in the unit that the script reports; only measured time and memory take units"
	switch {
	case !quantity().MatchString(text):
		return 0, errNoComparison
	case metric == sweeps.MeasuredDuration:
		if d, err := time.ParseDuration(strings.ReplaceAll(text, " ", "")); err == nil {
			return d.Seconds(), nil
		}
		hint = "write a duration such as 90s, 2h or 1h30m"
	case sweeps.IsMeasurable(metric):
		if size, err := bytesize.Parse(text); err == nil {
			return strconv.ParseFloat(fmt.Sprintf("%.4g", float64(size)/(1<<30)), 64) // results show the bound
		}
		hint = "write a size such as 8GiB or 512MB"
	}
	return 0, fmt.Errorf("cannot compare %s with %s; hint: %s", metric, text, hint)
}

const measuredUnitsHint = "give a positive bound, such as 1h for a time or 8GiB for memory"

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

// decodeMetricConstraints decodes W&B's metric constraints, such as "latency <= 100". W&B runs a sweep whatever they are, so a
// stored sweep may have one that cannot be read.
func (d *decoder) decodeMetricConstraints(s *Spec, n *yaml.Node) {
	for _, item := range itemsOf(n) {
		mistakes := len(d.errs)
		text, _ := d.decodeString(item, "an item of metric_constraints")
		l, bound := splitConstraint(text)
		if name, hasPrefix := strings.CutPrefix(l.Metric, metricsGroup+"."); hasPrefix && sweeps.IsMeasurable(name) {
			d.warnf(item, "under metric_constraints, %s is a name that the script must report; hint: for swath's measurement, write %s", l.Metric, name)
		}
		var err error
		if l.Bound, err = strconv.ParseFloat(bound, 64); err != nil {
			l.Bound, err = parseQuantity(l.Metric, bound)
		}
		switch {
		case len(d.errs) > mistakes: // it is no string
		case l.Metric == "", errors.Is(err, errNoComparison), math.IsNaN(l.Bound), math.IsInf(l.Bound, 0):
			d.errorf(item, "%q does not compare a metric with a number, as in latency <= 100", shorten(text))
		case err == nil:
			d.addMetricConstraints(s, positionOf(item), sweeps.MetricConstraints{l})
			if strings.HasSuffix(l.Metric, "=") { // a stored sweep has taken the sign for a part of the name
				d.mistakef(item, "%q has no valid comparison; hint: write <= or >=", shorten(text))
			}
		default:
			d.errorf(item, "%q %v", shorten(text), err)
		}
		d.downgradeToMistakes(mistakes, "the constraint has no effect: ")
	}
}

// splitConstraint splits an item of metric_constraints into the comparison and the text of its bound. The metric is empty if it has none.
func splitConstraint(text string) (l sweeps.MetricConstraint, bound string) {
	at := strings.LastIndexAny(text, "<>") // a quoted name may have these signs
	if at < 0 {
		return l, ""
	}
	bound, isInclusive := strings.CutPrefix(text[at+1:], "=")
	return sweeps.MetricConstraint{Metric: constrainedMetric(text[:at]), Least: text[at] == '>', Strict: !isInclusive}, strings.TrimSpace(bound)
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
