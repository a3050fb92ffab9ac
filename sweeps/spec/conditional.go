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

// conditions links and compiles the conditions of the parameters.
func (d *decoder) conditions(s *Spec) {
	space := s.Space
	for _, p := range space.params {
		d.readsAbsent(space, p.expr)
	}
	for _, c := range space.constraints {
		d.readsAbsent(space, c)
	}
	for i, p := range space.params {
		x := p.when
		if x == nil {
			continue
		}
		err := x.link(space)
		if err == nil {
			err = x.compile(space, true)
		}
		if err != nil {
			d.explain(x, space, err)
			continue
		}
		space.conditional = append(space.conditional, i)
		if p.row != nil {
			d.errorAt(x.at, "%s: zip links the parameter to others, so it cannot be absent alone; hint: remove its when, or remove it from zip", x.owner)
		}
		if p.dist == Derived {
			p.expr.refers = append(p.expr.refers, x.refers...)
		}
	}
	if !d.nest(space) {
		return
	}
	if s.enumerates() {
		for _, i := range space.conditional {
			p := space.params[i]
			once := *p.when
			once.once, once.tree = p, nil
			if p.gridSize() != 1 {
				once.refers = append(slices.Clone(once.refers), i)
			}
			space.constraints = append(space.constraints, &once)
		}
	}
}

// nest links each condition to the conditions of the parameters that it reads. It reports false if they form a cycle.
func (d *decoder) nest(space *Space) bool {
	ok := true
	inputs := map[int][]int{}
	for _, i := range space.conditional {
		x := space.params[i].when
		inputs[i] = space.inputs(x)
		if slices.Contains(inputs[i], i) {
			d.errorAt(x.at, "%s depends on the parameter itself; hint: write it in terms of other parameters", x.owner)
			ok = false
			continue
		}
		for _, k := range x.refers {
			parent := space.params[k]
			if parent.when == nil {
				continue
			}
			x.needs = append(x.needs, parent.when)
			if len(x.refers) > 1 && ast.Find(x.tree, isOr) != nil {
				d.errorAt(x.at, "%s would be false wherever %s is absent, even if the other side of its or is true; hint: use only parameters that always exist",
					x.owner, parent.name())
			}
		}
	}
	for _, i := range space.conditional {
		if x := space.params[i].when; ok && len(x.needs) > 0 {
			x.refers = inputs[i]
			if formula := space.params[i].expr; formula != nil {
				formula.refers = append(formula.refers, x.refers...)
			}
		}
	}
	return ok
}

func isOr(n ast.Node) bool {
	b, is := n.(*ast.BinaryNode)
	return is && (b.Operator == "or" || b.Operator == "||")
}

// inputs returns the parameters that an expression reads, including those that their formulas and conditions read.
func (s *Space) inputs(x *expression) []int {
	list := slices.Clone(x.refers)
	for k := 0; k < len(list); k++ {
		for _, next := range []*expression{s.params[list[k]].when, s.params[list[k]].expr} {
			if next == nil {
				continue
			}
			for _, i := range next.refers {
				if !slices.Contains(list, i) {
					list = append(list, i)
				}
			}
		}
	}
	return list
}

// readsAbsent reports an error for a formula or a constraint that reads a conditional parameter.
func (d *decoder) readsAbsent(space *Space, x *expression) {
	if x == nil {
		return
	}
	for _, i := range x.refers {
		if p := space.params[i]; p.when != nil {
			d.errorAt(x.at, "%s reads the conditional parameter %s, which may be absent; hint: use only parameters that always exist", x.owner, p.name())
			return
		}
	}
}

// underCondition applies a group's condition to the parameters of the group.
func (d *decoder) underCondition(members []*param, x *expression) {
	for _, p := range members {
		if p.when != nil {
			d.errorAt(p.when.at, "%s: its group also has a when; hint: join both conditions here with and, and remove the group's", p.when.owner)
			return
		}
		own := *x
		p.when = &own
	}
}

// deciding returns the parameters that a condition reads, without constants.
func (s *Space) deciding(x *expression) (out []int) {
	for _, i := range x.refers {
		if s.params[i].dist != Constant {
			out = append(out, i)
		}
	}
	return out
}

// byChoice reports whether a condition reads at most one listed parameter, so that it is a list of that parameter's values.
func (s *Space) byChoice(x *expression) bool {
	by := s.deciding(x)
	readsOneList := len(by) == 1 && (s.params[by[0]].dist == Categorical || s.params[by[0]].dist == Weighted)
	return len(by) == 0 || readsOneList
}

// never reports whether a search is known to have no point at which the parameter exists.
func (s *Space) never(p *param) bool {
	if p.when == nil || !s.byChoice(p.when) {
		return false
	}
	var values []any
	if by := s.deciding(p.when); len(by) == 1 {
		values = s.params[by[0]].distinct
	}
	return len(s.choices(p.when, values)) == 0
}

// condition makes a dimension exist only where its parameter's condition is true.
func (s *Space) condition(d *search.Dimension, x *expression, axes []axis) {
	if len(s.deciding(x)) == 0 {
		return
	}
	inputs := s.inputs(x)
	var parents []int
	for k, a := range axes {
		if slices.Contains(inputs, a.param) {
			parents = append(parents, k)
			if len(parents) == 1 || a.values != nil {
				d.Parent = k
			}
		}
	}
	if s.byChoice(x) {
		d.When = s.choices(x, axes[d.Parent].values)
		return
	}
	e := newEvaluator(s)
	d.Exists = func(point search.Point) bool {
		e.invalidate()
		for _, k := range parents {
			if a := axes[k]; !math.IsNaN(point[k]) {
				e.set(a.param, a.value(s.params[a.param], point[k]))
			}
		}
		exists, err := e.holds(x)
		return exists || err != nil // the trial then reports the error
	}
}

// choices returns the positions of the deciding parameter's values for which the condition is true. Without such a
// parameter it returns one position if the condition is true.
func (s *Space) choices(x *expression, values []any) (out []int) {
	e := newEvaluator(s)
	by := s.deciding(x)
	for n := range max(len(values), 1) {
		if len(by) == 1 {
			e.set(by[0], values[n])
		}
		if exists, err := e.holds(x); exists && err == nil {
			out = append(out, n)
		}
	}
	return out
}

// same reports whether two values of a parameter are equal.
func same(a, b any) bool {
	switch a.(type) {
	case []any, map[string]any:
		return bytes.Equal(sweeps.AppendPoint(nil, a), sweeps.AppendPoint(nil, b))
	}
	return a == b
}

// equalValues is like same, but 4 equals 4.0.
func equalValues(a, b any) bool { return same(sweeps.Whole(a), sweeps.Whole(b)) }
