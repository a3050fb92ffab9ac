package spec

import (
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"
)

// This file estimates an expression at many points at once, by interval arithmetic: parameters are ranges of numbers.
// So a constraint can exclude a whole block of a grid. An estimate may be too wide, but never too narrow. An
// expression that the estimate does not understand can have any result.

// span is a range of numbers, both ends included. The lower end of an unknown span is NaN.
type span struct {
	lo, hi float64
	whole  bool // whether expressions see integers
}

var unknown = span{lo: math.NaN()}

func (s span) known() bool { return s.lo <= s.hi }

// exact reports whether the ends are exact: integers above 2^53 were rounded.
func (s span) exact() bool { return !s.whole || (s.lo >= -maxExact && s.hi <= maxExact) }

const maxExact = 1 << 53

// between returns the span of the results at the corners of other spans. Rounding keeps the order of results, so the
// corners bound everything between them.
func between(whole bool, corners ...float64) span {
	s := span{slices.Min(corners), slices.Max(corners), whole} // NaN if a corner is NaN
	if math.IsInf(s.lo, 0) || math.IsInf(s.hi, 0) || !s.exact() {
		return unknown // the expression may fail there
	}
	return s
}

// verdict says which results a condition can have at the points of a block.
type verdict struct{ yes, no, fails bool }

var anything = verdict{true, true, true}

// excludes reports whether the condition is false at every point.
func (v verdict) excludes() bool { return !v.yes && !v.fails }

// branch returns the possible results of v ? ifTrue : ifFalse.
func (v verdict) branch(ifTrue, ifFalse verdict) verdict {
	return verdict{
		yes:   (v.yes && ifTrue.yes) || (v.no && ifFalse.yes),
		no:    (v.yes && ifTrue.no) || (v.no && ifFalse.no),
		fails: v.fails || (v.yes && ifTrue.fails) || (v.no && ifFalse.fails),
	}
}

// block is the part of a grid for which an estimate is made. spans has the span of each parameter, by its index in
// Space.params. The spans of derived parameters are estimated on demand.
type block struct {
	space *Space
	spans []span
}

func (b *block) of(i int) span {
	p := b.space.params[i]
	s := b.spans[i]
	if p.dist == Derived {
		s = b.number(p.expr.tree)
	}
	switch p.kind {
	case kindInt:
		if !s.whole {
			return unknown
		}
	case kindFloat:
		s.whole = false
	default:
		return unknown
	}
	return s
}

// number estimates an expression whose result is a number.
func (b *block) number(n ast.Node) span {
	switch n := n.(type) {
	case *ast.IntegerNode:
		return between(true, float64(n.Value))
	case *ast.FloatNode:
		return between(false, n.Value)
	case *ast.IdentifierNode, *ast.MemberNode:
		if i, ok := b.space.named[n]; ok {
			return b.of(i)
		}
	case *ast.UnaryNode:
		x := b.number(n.Node)
		switch n.Operator {
		case "-":
			return span{-x.hi, -x.lo, x.whole}
		case "+":
			return x
		}
	case *ast.BinaryNode:
		if x, y := b.number(n.Left), b.number(n.Right); x.known() && y.known() && x.exact() && y.exact() {
			return arithmetic(n.Operator, x, y)
		}
	case *ast.ConditionalNode:
		switch c := b.condition(n.Cond); {
		case c.fails:
		case !c.no:
			return b.number(n.Exp1)
		case !c.yes:
			return b.number(n.Exp2)
		}
	case *ast.BuiltinNode:
		if len(n.Arguments) == 1 {
			return rounded(n.Name, b.number(n.Arguments[0]))
		}
	}
	return unknown
}

func arithmetic(operator string, x, y span) span {
	whole := x.whole && y.whole
	switch operator {
	case "+":
		return between(whole, x.lo+y.lo, x.hi+y.hi)
	case "-":
		return between(whole, x.lo-y.hi, x.hi-y.lo)
	case "*":
		return between(whole, x.lo*y.lo, x.lo*y.hi, x.hi*y.lo, x.hi*y.hi)
	case "/":
		if y.lo > 0 || y.hi < 0 {
			return between(false, x.lo/y.lo, x.lo/y.hi, x.hi/y.lo, x.hi/y.hi)
		}
	case "%":
		if !whole || x.lo < 0 || y.lo <= 0 {
			return unknown
		}
		if x.hi < y.lo {
			return x
		}
		if m := y.lo; m == y.hi && math.Floor(x.lo/m) == math.Floor(x.hi/m) {
			return between(true, math.Mod(x.lo, m), math.Mod(x.hi, m))
		}
		return between(true, 0, min(x.hi, y.hi-1))
	case "**", "^":
		if x.lo > 0 {
			s := between(false, math.Pow(x.lo, y.lo), math.Pow(x.lo, y.hi), math.Pow(x.hi, y.lo), math.Pow(x.hi, y.hi))
			const slack = 1e-12 // a power may be off by its last digits
			return span{s.lo - slack*math.Abs(s.lo), s.hi + slack*math.Abs(s.hi), false}
		}
	}
	return unknown
}

// rounded estimates the functions that convert or round a number.
func rounded(function string, x span) span {
	if !x.known() || !x.exact() {
		return unknown
	}
	switch function {
	case "int":
		return between(true, math.Trunc(x.lo), math.Trunc(x.hi))
	case "float":
		return between(false, x.lo, x.hi)
	case "floor":
		return between(false, math.Floor(x.lo), math.Floor(x.hi))
	case "ceil":
		return between(false, math.Ceil(x.lo), math.Ceil(x.hi))
	case "round":
		return between(false, math.Round(x.lo), math.Round(x.hi))
	}
	return unknown
}

// condition estimates an expression whose result is true or false.
func (b *block) condition(n ast.Node) verdict {
	switch n := n.(type) {
	case *ast.BoolNode:
		return verdict{yes: n.Value, no: !n.Value}
	case *ast.UnaryNode:
		if n.Operator == "not" || n.Operator == "!" {
			v := b.condition(n.Node)
			return verdict{v.no, v.yes, v.fails}
		}
	case *ast.BinaryNode:
		switch n.Operator {
		case "and", "&&":
			x, y := b.condition(n.Left), b.condition(n.Right)
			return x.branch(y, verdict{no: true})
		case "or", "||":
			x, y := b.condition(n.Left), b.condition(n.Right)
			return x.branch(verdict{yes: true}, y)
		case "in":
			return b.member(b.number(n.Left), n.Right)
		}
		x, y := b.number(n.Left), b.number(n.Right)
		if !b.space.exact && !(x.whole && y.whole) {
			x = x.widened()
		}
		return compare(n.Operator, x, y)
	case *ast.ConditionalNode:
		return b.condition(n.Cond).branch(b.condition(n.Exp1), b.condition(n.Exp2))
	}
	return anything
}

func compare(operator string, x, y span) verdict {
	if !x.known() || !y.known() {
		return anything
	}
	below, above := x.hi < y.lo, x.lo > y.hi
	exact := x.exact() && y.exact()
	switch operator {
	case "<":
		return verdict{yes: !above && !(exact && x.lo >= y.hi), no: !below}
	case "<=":
		return verdict{yes: !above, no: !below && !(exact && x.hi <= y.lo)}
	case ">":
		return compare("<", y, x)
	case ">=":
		return compare("<=", y, x)
	case "==":
		return verdict{yes: !below && !above, no: !(exact && x.lo == x.hi && y.lo == y.hi && x.lo == y.lo)}
	case "!=":
		v := compare("==", x, y)
		return verdict{yes: v.no, no: v.yes}
	}
	return anything
}

// member estimates whether a number is one of a list, or in a range such as 1..5.
func (b *block) member(x span, list ast.Node) verdict {
	var ends []ast.Node
	switch list := list.(type) {
	case *ast.ArrayNode:
		ends = list.Nodes
	case *ast.BinaryNode:
		if list.Operator != ".." {
			return anything
		}
		from, to := b.number(list.Left), b.number(list.Right)
		if x.known() && from.known() && to.known() && (x.hi < from.lo || x.lo > to.hi) {
			return verdict{no: true}
		}
		return anything
	default:
		return anything
	}
	for _, end := range ends {
		if v := compare("==", x, b.number(end)); v.yes {
			return anything
		}
	}
	return verdict{no: true}
}
