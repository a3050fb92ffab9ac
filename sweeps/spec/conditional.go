package spec

import (
	"bytes"
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"

	"swath/sweeps"
	"swath/sweeps/search"
)

// A parameter with a when exists only at the points where the condition is true. A condition that reads an absent
// parameter is false. In a grid, the points that differ only in absent parameters are one trial: all but the first are
// excluded. In a search, the condition decides where a dimension exists.

// compileConditions links and compiles the conditions of the parameters.
func (d *decoder) compileConditions(s *Spec) {
	space := s.Space
	for _, p := range space.params {
		d.rejectConditionalInputs(space, p.expr)
	}
	for _, c := range space.constraints {
		d.rejectConditionalInputs(space, c)
	}
	for i, p := range space.params {
		x := p.when
		if x == nil {
			continue
		}
		err := x.resolveInputs(space)
		if err == nil {
			err = x.compile(space, true)
		}
		if err != nil {
			d.reportExpressionError(x, space, err)
			continue
		}
		space.conditional = append(space.conditional, i)
		if p.zipRow != nil {
			d.errorAt(x.at, "%s: zip links the parameter to others, so it cannot be absent alone; hint: remove its when, or remove it from zip", x.subject)
		}
		if p.dist == Derived {
			p.expr.inputParams = append(p.expr.inputParams, x.inputParams...)
		}
	}
	if !d.linkNestedConditions(space) {
		return
	}

	// In a grid, each condition also becomes a constraint that leaves an absent parameter only its first value; see evaluator.run.
	if s.enumeratesGrid() {
		for _, i := range space.conditional {
			p := space.params[i]
			constraint := *p.when
			constraint.conditionalParam, constraint.tree = p, nil
			if p.gridSize() != 1 {
				constraint.inputParams = append(slices.Clone(constraint.inputParams), i)
			}
			space.constraints = append(space.constraints, &constraint)
		}
	}
}

// linkNestedConditions links each condition to the conditions of the parameters that it reads. It reports false if they form a cycle.
func (d *decoder) linkNestedConditions(space *Space) bool {
	ok := true
	inputs := map[int][]int{}
	for _, i := range space.conditional {
		x := space.params[i].when
		inputs[i] = space.transitiveInputs(x)
		if slices.Contains(inputs[i], i) {
			d.errorAt(x.at, "%s depends on the parameter itself; hint: write it in terms of other parameters", x.subject)
			ok = false
			continue
		}
		for _, k := range x.inputParams {
			parent := space.params[k]
			if parent.when == nil {
				continue
			}
			x.parentConditions = append(x.parentConditions, parent.when)
			if len(x.inputParams) > 1 && ast.Find(x.tree, isOr) != nil {
				d.errorAt(x.at, "%s would be false wherever %s is absent, even if the other side of its or is true; hint: use only parameters that always exist",
					x.subject, parent.name())
			}
		}
	}
	for _, i := range space.conditional {
		if x := space.params[i].when; ok && len(x.parentConditions) > 0 {
			x.inputParams = inputs[i]
			if formula := space.params[i].expr; formula != nil {
				formula.inputParams = append(formula.inputParams, x.inputParams...)
			}
		}
	}
	return ok
}

func isOr(n ast.Node) bool {
	b, ok := n.(*ast.BinaryNode)
	return ok && (b.Operator == "or" || b.Operator == "||")
}

// transitiveInputs returns the parameters that an expression reads, including those that their formulas and conditions read.
func (s *Space) transitiveInputs(x *expression) []int {
	list := slices.Clone(x.inputParams)
	for k := 0; k < len(list); k++ {
		for _, next := range []*expression{s.params[list[k]].when, s.params[list[k]].expr} {
			if next == nil {
				continue
			}
			for _, i := range next.inputParams {
				if !slices.Contains(list, i) {
					list = append(list, i)
				}
			}
		}
	}
	return list
}

// rejectConditionalInputs reports an error for a formula or a constraint that reads a conditional parameter.
func (d *decoder) rejectConditionalInputs(space *Space, x *expression) {
	if x == nil {
		return
	}
	for _, i := range x.inputParams {
		if p := space.params[i]; p.when != nil {
			d.errorAt(x.at, "%s reads the conditional parameter %s, which may be absent; hint: use only parameters that always exist", x.subject, p.name())
			return
		}
	}
}

// applyGroupCondition applies a group's condition to the parameters of the group.
func (d *decoder) applyGroupCondition(members []*param, x *expression) {
	for _, p := range members {
		if p.when != nil {
			d.errorAt(p.when.at, "%s: its group also has a when; hint: join both conditions here with and, and remove the group's", p.when.subject)
			return
		}
		own := *x
		p.when = &own
	}
}

// variableInputs returns the parameters that a condition reads, without constants.
func (s *Space) variableInputs(x *expression) (out []int) {
	for _, i := range x.inputParams {
		if s.params[i].dist != Constant {
			out = append(out, i)
		}
	}
	return out
}

// readsAtMostOneCategorical reports whether a condition reads at most one listed parameter, so that it is a list of that parameter's values.
func (s *Space) readsAtMostOneCategorical(x *expression) bool {
	inputs := s.variableInputs(x)
	readsOneList := len(inputs) == 1 && (s.params[inputs[0]].dist == Categorical || s.params[inputs[0]].dist == Weighted)
	return len(inputs) == 0 || readsOneList
}

// isAlwaysAbsent reports whether a search is known to have no point at which the parameter exists.
func (s *Space) isAlwaysAbsent(p *param) bool {
	if p.when == nil || !s.readsAtMostOneCategorical(p.when) {
		return false
	}
	var values []any
	if inputs := s.variableInputs(p.when); len(inputs) == 1 {
		values = s.params[inputs[0]].distinct
	}
	return len(s.satisfyingChoices(p.when, values)) == 0
}

// setCondition makes a dimension exist only where its parameter's condition is true.
func (s *Space) setCondition(d *search.Dimension, x *expression, axes []axis) {
	if len(s.variableInputs(x)) == 0 {
		return
	}
	inputs := s.transitiveInputs(x)
	var parents []int
	for k, a := range axes {
		if slices.Contains(inputs, a.param) {
			parents = append(parents, k)
			if len(parents) == 1 || a.values != nil {
				d.Parent = k
			}
		}
	}
	if s.readsAtMostOneCategorical(x) {
		d.When = s.satisfyingChoices(x, axes[d.Parent].values)
		return
	}
	e := newEvaluator(s)
	d.Exists = func(point search.Point) bool {
		e.invalidateDerived()
		for _, k := range parents {
			if a := axes[k]; !math.IsNaN(point[k]) {
				e.set(a.param, a.valueAt(s.params[a.param], point[k]))
			}
		}
		exists, err := e.holds(x)
		return exists || err != nil // the trial then reports the error
	}
}

// satisfyingChoices returns the positions of the deciding parameter's values for which the condition is true. Without such a
// parameter it returns one position if the condition is true.
func (s *Space) satisfyingChoices(x *expression, values []any) (out []int) {
	e := newEvaluator(s)
	inputs := s.variableInputs(x)
	for n := range max(len(values), 1) {
		if len(inputs) == 1 {
			e.set(inputs[0], values[n])
		}
		if exists, err := e.holds(x); exists && err == nil {
			out = append(out, n)
		}
	}
	return out
}

// identicalValues reports whether two values of a parameter are equal.
func identicalValues(a, b any) bool {
	switch a.(type) {
	case []any, map[string]any:
		return bytes.Equal(sweeps.AppendNormalizedJSON(nil, a), sweeps.AppendNormalizedJSON(nil, b))
	}
	return a == b
}

// equalValues is like identicalValues, but 4 equals 4.0.
func equalValues(a, b any) bool {
	return identicalValues(sweeps.IntIfIntegral(a), sweeps.IntIfIntegral(b))
}
