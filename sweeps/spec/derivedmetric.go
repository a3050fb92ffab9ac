package spec

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/types"
	"github.com/expr-lang/expr/vm"

	"swath/sweeps"
)

// This file decodes derived metrics, the entries of metrics that have an expr. derivedseries.go computes their values.

// paramsGroup is the optional prefix of parameters, as in queries.
const paramsGroup = "params"

// derivedMetric is a metric that is computed from other metrics and from parameters.
type derivedMetric struct {
	*expression
	name string
	// inputs and params are the names that the expression reads, in its order. The program knows them as variableName(group, index).
	inputs, params []string
}

func variableName(group string, i int) string { return "$" + group + strconv.Itoa(i) }

// DerivedMetrics returns the names of the derived metrics, in the order of the file.
func (s *Spec) DerivedMetrics() (names []string) {
	for _, m := range s.derivedMetrics {
		names = append(names, m.name)
	}
	return names
}

// IsDerived reports whether the file computes a metric. A series of that name that a script reports is ignored.
func (s *Spec) IsDerived(metric string) bool { return s.findDerivedMetric(metric) != nil }

func (s *Spec) findDerivedMetric(name string) *derivedMetric {
	for _, m := range s.derivedMetrics {
		if m.name == name {
			return m
		}
	}
	return nil
}

// MetricInputs returns the metrics of the script that a metric is computed from: the metric itself, unless it is derived.
func (s *Spec) MetricInputs(metric string) []string {
	return slices.DeleteFunc(s.appendDependencies(nil, metric), s.IsDerived)
}

// appendDependencies adds a metric to a list, and all metrics that it depends on.
func (s *Spec) appendDependencies(list []string, metric string) []string {
	if slices.Contains(list, metric) {
		return list
	}
	list = append(list, metric)
	if m := s.findDerivedMetric(metric); m != nil {
		for _, input := range m.inputs {
			list = s.appendDependencies(list, input)
		}
	}
	return list
}

// WorkerObjective returns the metric that workers follow as the objective, because they compute no derived metrics: the objective, or its
// first input. A measured input comes last, because it has no value while a trial runs.
func (s *Spec) WorkerObjective() string {
	inputs := s.MetricInputs(s.Objective.Name)
	reported := slices.DeleteFunc(slices.Clone(inputs), sweeps.IsMeasurable)
	return cmp.Or(slices.Concat(reported, inputs)...)
}

// MeasuredMetrics returns the metrics that swath measures, unless the script reports them.
func (s *Spec) MeasuredMetrics() []string { return sweeps.MeasuredMetrics(s.OutputRules()) }

// IsMeasured reports whether a metric is one of [Spec.MeasuredMetrics].
func (s *Spec) IsMeasured(metric string) bool {
	return sweeps.IsMeasurable(metric) && slices.Contains(s.MeasuredMetrics(), metric)
}

// OutputRules returns the rules by which a script's output is read: [Spec.MetricRules] without the derived metrics, and with that of
// [Spec.WorkerObjective] first.
func (s *Spec) OutputRules() []sweeps.MetricRule {
	rules := slices.DeleteFunc(s.MetricRules(), func(r sweeps.MetricRule) bool { return s.IsDerived(r.Name) })
	objective := s.WorkerObjective()
	if i := slices.IndexFunc(rules, func(r sweeps.MetricRule) bool { return r.Name == objective }); i > 0 {
		return slices.Concat(rules[i:i+1], rules[:i], rules[i+1:])
	}
	return rules
}

// withInputRules adds rules for the inputs of derived metrics that the file does not list.
func (s *Spec) withInputRules(rules []sweeps.MetricRule) []sweeps.MetricRule {
	for _, m := range s.derivedMetrics {
		for _, input := range m.inputs {
			if !slices.ContainsFunc(rules, func(r sweeps.MetricRule) bool { return r.Name == input }) {
				rules = append(rules, sweeps.MetricRule{Name: input})
			}
		}
	}
	return rules
}

// metricExpressions returns the expressions that some metrics depend on, by the names of their metrics.
func (s *Spec) metricExpressions(metrics ...string) map[string]string {
	found := map[string]string{}
	for _, metric := range metrics {
		for _, name := range s.appendDependencies(nil, metric) {
			if m := s.findDerivedMetric(name); m != nil {
				found[name] = m.source
			}
		}
	}
	return found
}

// SameObjective reports whether the values of two files' objectives mean the same, whatever their goals.
func (s *Spec) SameObjective(other *Spec) bool {
	name := s.Objective.Name
	return name == other.Objective.Name && maps.Equal(s.metricExpressions(name), other.metricExpressions(name))
}

// SameDerivedMetrics reports whether two files define the same derived metrics.
func (s *Spec) SameDerivedMetrics(other *Spec) bool {
	return maps.Equal(s.metricExpressions(s.DerivedMetrics()...), other.metricExpressions(other.DerivedMetrics()...))
}

// SameResults reports whether two files give a trial the same results for any recorded series.
func (s *Spec) SameResults(other *Spec) bool {
	return s.ResultRule().Equal(other.ResultRule()) && s.SameDerivedMetrics(other)
}

// compileDerivedMetrics compiles the derived metrics. The parameters must be known, because every other name is a metric.
func (d *decoder) compileDerivedMetrics(s *Spec) {
	s.derivedMetrics = d.derivedMetrics
	mistakes := len(d.errs)
	for _, m := range s.derivedMetrics {
		if err := m.parseAndCompile(s); err != nil {
			d.reportDerivedMetricError(m, err)
		}
	}
	if len(d.errs) > mistakes {
		return
	}
	for _, m := range s.derivedMetrics {
		if slices.ContainsFunc(m.inputs, func(input string) bool { return slices.Contains(s.appendDependencies(nil, input), m.name) }) {
			d.errorAt(m.at, "%s depends on itself; hint: give the derived metric a name that none of its inputs has", m.subject)
			return
		}
	}
}

func (d *decoder) reportDerivedMetricError(m *derivedMetric, err error) {
	at, message := m.locateError(err)
	if message == "unexpected token EOF" {
		message = "the expression is incomplete; hint: quote it if it has a colon or a comma in it"
	}
	d.errorAt(at, "%s: %s%s", m.subject, message, operatorHint(m.source, message))
}

// parseAndCompile finds the names that the expression reads, and compiles it.
func (m *derivedMetric) parseAndCompile(s *Spec) error {
	tree, err := catchPanic(func() (*parser.Tree, error) { return parser.Parse(m.source) })
	if err != nil {
		return err
	}
	found := &references{paths: pathCollector{}, local: map[string]bool{}}
	ast.Walk(&tree.Node, found)
	if found.unknownCall != "" {
		return fmt.Errorf("unknown function %q", found.unknownCall)
	}

	// Give each metric and parameter a variable: in loss + lr, loss becomes $metrics0, and the parameter lr becomes $params0.
	env := types.Map{}
	names := renamer{}
	isMetric := map[ast.Node]bool{}
	inOrder := func(a, b ast.Node) int { return a.Location().From - b.Location().From }
	for _, n := range slices.SortedFunc(maps.Keys(found.paths), inOrder) {
		if found.local[found.paths[n][0]] {
			continue
		}
		name, group, err := s.resolveMetricOrParameter(found.paths[n])
		if err != nil {
			return err
		}
		list, kind := &m.params, types.Type(types.Any) // an edit may change the kind, and ended trials keep their values
		isMetric[n] = group == metricsGroup
		if isMetric[n] {
			list, kind = &m.inputs, types.Float64
		}
		if !slices.Contains(*list, name) {
			*list = append(*list, name)
		}
		v := variableName(group, slices.Index(*list, name))
		env[v], names[n.Location()] = kind, v
	}
	for _, n := range found.divisions {
		// Metrics are often named like val/loss. The quotient of two other numbers that are printed would be wrong without a sign.
		a, b := found.paths[n.Left], found.paths[n.Right]
		if word := strings.Join(a, ".") + "/" + strings.Join(b, "."); isMetric[n.Left] && isMetric[n.Right] && strings.Contains(m.source, word) {
			return fmt.Errorf("%s is ambiguous; hint: write %s[%q] for the metric of that name, or %s to divide", word, metricsGroup, word, strings.ReplaceAll(word, "/", " / "))
		}
	}
	for _, n := range found.nullable {
		// A default would also apply to a misspelled name, and to a trial that was stopped before it reported the input.
		if input := ast.Find(n, func(n ast.Node) bool { return isMetric[n] }); input != nil {
			name, _, _ := s.resolveMetricOrParameter(found.paths[input]) // it had no error above
			return fmt.Errorf("the metric %q cannot have a default, because the expression is not evaluated while an input is missing; "+
				"hint: remove the ?? or the comparison with nil, and let the script print the default", name)
		}
	}
	if len(m.inputs) == 0 {
		return fmt.Errorf("the expression uses no metric; hint: a parameter hides a metric of the same name, so write %s.NAME, or move the expression to parameters", metricsGroup)
	}
	options := append(checkedArithmetic(), expr.Env(env), expr.Patch(names))
	for name := range nondeterministic {
		options = append(options, expr.DisableBuiltin(name))
	}
	if m.program, err = catchPanic(func() (*vm.Program, error) { return expr.Compile(m.source, options...) }); err != nil {
		return err
	}
	if t := m.program.Node().Type(); t != nil && !slices.Contains([]reflect.Kind{reflect.Int, reflect.Float64, reflect.Interface}, t.Kind()) {
		return fmt.Errorf("the expression must give a number, not a value of type %s", t)
	}
	return nil
}

// resolveMetricOrParameter returns the parameter or metric that a path in a derived metric names, and which of the two groups it is in.
func (s *Spec) resolveMetricOrParameter(path []string) (name, group string, err error) {
	if path[0] == "$env" && len(path) > 1 {
		path = path[1:]
	}
	isParameter := func(top string) bool {
		isRepeatSeed := top == seedParameter && s.Repeat > 0
		return isRepeatSeed || slices.ContainsFunc(s.Space.params, func(p *param) bool { return p.path[0] == top })
	}
	switch {
	case isParameter(path[0]): // a parameter hides a metric of the same name
	case path[0] != metricsGroup && path[0] != paramsGroup && path[0] != "$env":
		return strings.Join(path, "."), metricsGroup, nil
	case len(path) == 1:
		return "", "", fmt.Errorf(`%s needs a constant name, as in %[1]s["val/loss"]`, path[0])
	case path[0] == metricsGroup:
		return strings.Join(path[1:], "."), metricsGroup, nil
	default:
		path = path[1:]
	}
	name = strings.Join(path, ".")
	related := func(p string) bool { return strings.HasPrefix(name+".", p+".") || strings.HasPrefix(p, name+".") }
	if names := s.Space.names(); !slices.ContainsFunc(names, related) && (name != seedParameter || s.Repeat == 0) {
		return "", "", fmt.Errorf("unknown parameter %q; hint: the parameters are %s", name, strings.Join(names, ", "))
	}
	return name, paramsGroup, nil
}

// references is an ast.Visitor that collects what decides the meaning of the names in an expression.
type references struct {
	paths       pathCollector
	local       map[string]bool // the variables that let declares
	divisions   []*ast.BinaryNode
	nullable    []ast.Node // the operands that are tested for nil
	unknownCall string
}

// Visit implements ast.Visitor.
func (r *references) Visit(node *ast.Node) {
	r.paths.Visit(node)
	switch n := (*node).(type) {
	case *ast.VariableDeclaratorNode:
		r.local[n.Name] = true
	case *ast.CallNode: // built-in functions have another type
		r.unknownCall = n.Callee.String()
	case *ast.BinaryNode:
		if _, ok := n.Right.(*ast.NilNode); ok || n.Operator == "??" {
			r.nullable = append(r.nullable, n.Left)
		}
		if _, ok := n.Left.(*ast.NilNode); ok && n.Operator != "??" {
			r.nullable = append(r.nullable, n.Right)
		}
		if n.Operator == "/" {
			left := n.Left
			if product, ok := left.(*ast.BinaryNode); ok { // 2 * val/loss is parsed as (2 * val) / loss
				left = product.Right
			}
			if sign, ok := left.(*ast.UnaryNode); ok {
				left = sign.Node
			}
			r.divisions = append(r.divisions, &ast.BinaryNode{Left: left, Right: n.Right})
		}
	}
}

// renamer is an ast.Visitor that replaces the names at some locations with variables. A metric's name may have any characters, and
// may begin with another name.
type renamer map[file.Location]string

// Visit implements ast.Visitor.
func (r renamer) Visit(node *ast.Node) {
	switch (*node).(type) {
	case *ast.IdentifierNode, *ast.MemberNode:
		if name, ok := r[(*node).Location()]; ok {
			ast.Patch(node, &ast.IdentifierNode{Value: name})
		}
	}
}
